"""Thousands of subscribers of one document, in one process."""
