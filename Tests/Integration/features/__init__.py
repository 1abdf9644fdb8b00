"""What clients use: events, locks, sessions, history, rollbacks, imports."""
