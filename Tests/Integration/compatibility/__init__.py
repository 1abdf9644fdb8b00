"""Programs and data of each release keep working. See CHANGELOG.md, "What stays compatible"."""
