"""The phases that convert running clusters."""
