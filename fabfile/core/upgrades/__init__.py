"""Migrations of the documents that earlier versions have written."""
