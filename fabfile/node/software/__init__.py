"""What the user wants on the nodes besides the cluster."""
