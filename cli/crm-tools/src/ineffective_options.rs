//! The tools' options that are accepted, but have no effect.

use std::io::IsTerminal as _;

use super::args::Args;

/// The tools (empty for all), the options' keys, and the reason.
const INEFFECTIVE_OPTIONS: [(&str, &str, &str); 16] = [
    ("", "text-fancy fancy", "there is only one text layout"),
    ("cibadmin", "local node", "the local replica answers"),
    ("cibadmin", "sync-call", "every change waits for its commit"),
    ("corosync-cfgtool", "reload", "Rota does not read corosync.conf"),
    ("corosync-cmapctl", "binary", "there are no binary values"),
    ("corosync-quorumtool", "names address", "nodes are shown by name"),
    ("crm_diff", "stdin", "name '-' as a file to read standard input"),
    ("crm_mon", "no-curses", "the output is always plain text"),
    ("crm_mon crm_simulate", "pending", "pending actions are always shown"),
    ("crm_mon crm_node crm_ticket attrd_updater", "quiet", "there is no shorter output"),
    ("crm_report", "single", "the report covers only this host"),
    ("crm_ticket", "set-name nvpair", "ticket attributes are not stored in sets"),
    ("crmadmin", "timeout", "the local daemon answers"),
    ("crmadmin", "ipc-name", "there is only one daemon"),
    ("stonith_admin", "broadcast", "all nodes have the same fencing history"),
    ("stonith_admin", "tag", "the fencing history records no tags"),
];

/// Why the tool's option has no effect, if so.
pub(super) fn reason(tool: &str, key: &str) -> Option<&'static str> {
    let has = |list: &str, word: &str| list.split(' ').any(|known| known == word);
    let mut rows = INEFFECTIVE_OPTIONS.iter();
    rows.find(|(tools, keys, _)| (tools.is_empty() || has(tools, tool)) && has(keys, key))
        .map(|row| row.2)
}

/// Warns on a terminal or with `--verbose`. Agents pass these options, and some parse both output streams.
pub(super) fn warn(args: &Args, option: &str, reason: &str) {
    if args.has("verbose") || std::io::stderr().is_terminal() {
        eprintln!("warning: {option} has no effect: {reason}");
    }
}
