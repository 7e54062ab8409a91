"""Zones at DNS providers, which both the tool and the keeper on the nodes read and change."""
