"""Thousands of subscribers and locks, in storms of new connections."""
