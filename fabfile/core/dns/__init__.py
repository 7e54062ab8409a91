"""The files and the resource by which a cluster keeps its DNS records."""
