"""The logs of services beyond the journal: their copies on other nodes, and the figures that they yield."""
