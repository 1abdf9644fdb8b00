"""An operator's work: setting up, members, backups, restores and monitoring."""
