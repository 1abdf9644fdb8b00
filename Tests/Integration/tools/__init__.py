"""The command line, the container, the examples of the README, and the harness itself."""
