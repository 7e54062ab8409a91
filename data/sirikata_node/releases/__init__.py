"""Releases of programs and the secrets of services, as the manifest on the Puppet master lists them."""
