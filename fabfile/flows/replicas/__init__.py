"""Replicated data while nodes come and go: databases, and what volumes and Redis share."""
