"""What the Python suites share: the lab's client, its faults, the two stacks and polling.

Each suite's directory has a symbolic link to this package, so its scripts need no search path."""
