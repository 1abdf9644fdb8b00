"""Files, values and networks as people really have them."""
