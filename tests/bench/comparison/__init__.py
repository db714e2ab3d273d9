"""The modules of tests/bench/side-by-side. They import `lab` and `stacks` from tests/services."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "services"))
