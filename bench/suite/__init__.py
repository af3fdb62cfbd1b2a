"""The benchmarks of Crema: each row of the table is a module below rows/. Started by bench/run.sh; docs/explanation/performance.md explains them."""

import os

# The benchmarks use the production timeouts. tests/support/crema.py would multiply them.
os.environ["CREMA_TIMEOUT_FACTOR"] = "1"
