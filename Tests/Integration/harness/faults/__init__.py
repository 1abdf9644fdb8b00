"""Faults of disks, memory and networks."""
