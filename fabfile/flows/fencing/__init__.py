"""Fencing: its setup, its status and its tests."""

lazy from . import stopped as stopped
lazy from . import views as views
