"""Whether a cluster survives the loss of any one machine."""
