"""Releases of programs: their files, their history, and what the nodes are to have of them."""
