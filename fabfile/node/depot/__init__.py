"""Each node's own copy of the manifest, the proxy's bundle, the certificates and the archives.

Nodes serve their depots to each other, so they can deploy and catch up without the Puppet master.
"""
