"""The modules of tests/bench/side-by-side."""
