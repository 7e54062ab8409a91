"""Programs by which the services of a Sirikata world find each other."""
