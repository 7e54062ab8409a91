"""How an alert reaches its receivers."""
