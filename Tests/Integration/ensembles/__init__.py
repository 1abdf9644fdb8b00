"""Members together: elections, failures, consistency, ZooKeeper servers, upgrades."""
