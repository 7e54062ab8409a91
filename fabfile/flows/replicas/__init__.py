"""What the kinds of state share: their interface, archives, ports and places of backups."""
