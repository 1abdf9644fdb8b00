"""The section with slow disks, and with a network between the members."""
