"""`aviary proxy`."""
