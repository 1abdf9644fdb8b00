"""Configuration in znodes: documents, their history, and the commands that give it to programs."""
