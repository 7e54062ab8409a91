"""Redis: the files of its servers and Sentinels, and their state."""
