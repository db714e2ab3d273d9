"""The modules of tests/parity/run."""

from pathlib import Path

SUITE_DIR = Path(__file__).resolve().parents[1]
SOURCE_DIR = SUITE_DIR.parents[1]
