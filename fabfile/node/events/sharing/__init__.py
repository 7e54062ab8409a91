"""How the monitors keep their state and their timeline equal, and agree on one sender."""
