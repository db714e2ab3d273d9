"""The shell line that prints the configuration as commands and the status, once the cluster is idle."""

# Only the exports of single sections contain interventions, such as a ban.
EXPORTS = "; ".join(f"rota {part}config --output-format cmd" for part in ("", "resource ", "constraint ", "property "))
STATE = f"rota wait 60; {EXPORTS}; rota status; rota resource failcount"
