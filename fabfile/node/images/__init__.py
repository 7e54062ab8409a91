"""Images: one node pulls, imports or builds an image, and every node unpacks it as a release.

An image travels as blobs, each named by its checksum: the files of an OCI layout, and a description of ours.
"""
