"""The README's commands, on systems that have nothing else."""
