"""The modules of tests/soak/run. The link `comparison` gives them the benchmark's cluster set-up."""
