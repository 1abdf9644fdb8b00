"""Damaged, full and lost disks, and how nodes come back."""
