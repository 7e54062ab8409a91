"""Runs the examples of the documentation as a reader would."""
