"""The seed of all random choices. It is fixed, unless `AVIARY_SEED` names another."""

import os

SEED = int(os.environ.get("AVIARY_SEED", "1"))
