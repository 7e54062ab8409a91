"""Running an unpacked image with Podman, inside the unit of its service.

Each run has a store, mounts and a network of its own, which end with its unit.  So neither a killed container
nor a power cut can leave anything behind that a later start would meet.
"""
