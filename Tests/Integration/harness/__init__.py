"""Real processes for the integration tests: Aviary's members, and the Java original beside them."""

# The reason for a skip begins with these words if no package can help. With AVIARY_REQUIRE_ALL,
# every other skip is a failure.
CANNOT = "this machine cannot"
