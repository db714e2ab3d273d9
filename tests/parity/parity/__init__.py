"""The modules of tests/parity/run. They import `lab`, `stacks` and `switch` from tests/services."""

import sys
from pathlib import Path

SUITE_DIR = Path(__file__).resolve().parents[1]
SOURCE_DIR = SUITE_DIR.parents[1]

sys.path.append(str(SOURCE_DIR / "tests/services"))
