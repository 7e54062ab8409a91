"""Turns the files of Compose into a cluster file.  Nothing after `fab init` knows of them."""
