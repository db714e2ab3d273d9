"""The modules of tests/soak/run. They use the benchmark's cluster set-up, and `lab` and `switch` of tests/services."""

import sys
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / name) for name in ["bench", "services"]]
