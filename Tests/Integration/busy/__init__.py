"""The procedures of the manual, while an application keeps writing."""
