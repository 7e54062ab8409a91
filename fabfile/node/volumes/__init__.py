"""Volumes: folders of one GlusterFS file system, which runs from static volume files, without glusterd."""
