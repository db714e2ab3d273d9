//! Rows of what asks the living cluster, and of what people know from elsewhere.

use super::grammar::{Live, Needs, Verb};
use super::{query, running};

/// Words that follow `rota cluster`, `status`, `wait`, `cib` and `quorum`.
pub(super) const VERBS: &[Verb] = &[
    Verb::live(
        "cluster init",
        "[NAME] [--name NAME] [--node NAME] [--link ADDRESS]… [--no-start] [--config DIR]",
        "found a cluster on this host; prints the line with which others join",
        Live::Cluster,
    ),
    Verb::live(
        "cluster setup",
        "[NAME | --name NAME] [HOST [addr=ADDRESS]…]… [--node NAME] [--start] [--enable] [--wait[=TIME]] \
         [--config DIR]",
        "found a cluster and let the other hosts join, by ssh; one addr= for each network",
        Live::Setup,
    ),
    Verb::live(
        "cluster join",
        "LINE [--node NAME] [--link ADDRESS]… [--witness] [--anew] [--no-start] [--config DIR]",
        "join the cluster that printed the line; one --link for each network; a witness votes and runs no \
         services; with --anew a host that was taken out forgets all but its own settings first",
        Live::Cluster,
    ),
    Verb::live("cluster token", "[--valid TIME]", "print a new join line", Live::Cluster),
    Verb::live(
        "cluster start",
        "[NODE… | --all] [--wait[=TIME]] [--request-timeout=TIME] [--config DIR]",
        "start the daemon here, or on other hosts by ssh",
        Live::Start,
    ),
    Verb::live(
        "cluster stop",
        "[NODE… | --all] [--force] [--request-timeout=TIME]",
        "move resources away, leave, end the daemon",
        Live::Stop,
    ),
    Verb::live(
        "cluster recover",
        "[--yes] [--force] [--config DIR]",
        "go on alone from this host's disk, when most hosts are gone for good",
        Live::Recover,
    ),
    Verb::live("cluster resync", "[--config DIR]", "set this stopped node's diverged store aside; its next start copies the DC's state", Live::Resync),
    Verb::live("cluster export-store", "STORE [--config DIR]", "print the CIB held by a store that was set aside on this host", Live::ExportStore),
    Verb::live(
        "cluster enable",
        "[NODE… | --all]",
        "start the daemon when the host boots (systemd)",
        Live::Enable,
    ),
    Verb::live(
        "cluster disable",
        "[NODE… | --all]",
        "do not start it then",
        Live::Disable,
    ),
    Verb::live(
        "host auth",
        "HOST… [addr=ADDRESS]… [-u USER] [-p PASSWORD]",
        "whether other hosts can be commanded from here, by ssh",
        Live::Trust,
    ),
    Verb::live(
        "cluster auth",
        "[HOST…] [-u USER] [-p PASSWORD]",
        "the same, for all hosts of the cluster if none is named",
        Live::Trust,
    ),
    Verb::live("cluster status", "", "what runs where, and what needs attention", Live::Status),
    Verb::live(
        "cluster node add",
        "HOST [addr=ADDRESS]… [--witness] [--start] [--enable] [--wait[=TIME]]",
        "let a host join, by ssh; 'cluster token' prints the line to type there instead",
        Live::NodeAdd,
    ),
    Verb::live(
        "cluster node remove|delete",
        "NODE… [--force]",
        "take nodes out for good; those that run are stopped first",
        Live::NodeRemove,
    ),
    Verb::live(
        "cluster node rename",
        "OLD NEW [--force]",
        "another name for a node, also in constraints and fence devices; its services move away meanwhile",
        Live::NodeRename,
    ),
    Verb::live(
        "cluster node rename-cib",
        "OLD NEW [--force]",
        "the same in the configuration alone, for a host that joins with another name",
        Live::NodeRenameCib,
    ),
    Verb::live("cluster rename", "NAME [--force]", "another name for the cluster, while everything runs", Live::Rename),
    Verb::live("cluster link [show]", "", "who hears whom on which network, and how fast", Live::Links),
    Verb::live(
        "cluster link add",
        "NODE=ADDRESS… [options link_priority=N]",
        "another network between the nodes, while everything runs; an address for each node",
        Live::LinkAdd,
    ),
    Verb::live("cluster link remove|delete", "LINK…", "give networks up", Live::LinkRemove),
    Verb::live(
        "cluster link update",
        "LINK [NODE=ADDRESS]… [options link_priority=N]",
        "other addresses on a network that has a second one beside it; of good networks the one with the highest \
         priority is used",
        Live::LinkUpdate,
    ),
    Verb::live(
        "cluster timing",
        "[TIME | default]",
        "after how much silence a node counts as lost, on all nodes: 200ms to 30s, while everything runs",
        Live::Timing,
    ),
    Verb::live(
        "cluster keys rotate",
        "",
        "new keys for all nodes, while everything runs; old ones open nothing any more",
        Live::Rekey,
    ),
    Verb::live("cluster authkey corosync", "", "the same", Live::Rekey),
    Verb::live(
        "cluster destroy",
        "[--all] [--yes | --force] [--config DIR]",
        "forget the cluster on this host, or by ssh on all; with --force what runs is stopped first",
        Live::Destroy,
    ),
    Verb::live(
        "cluster config [show]",
        "[--output-format FORMAT] [--config DIR]",
        "names and addresses (FORMAT: text, json, cmd)",
        Live::Members,
    ),
    Verb::live(
        "cluster config update",
        "[transport link_mode=passive|active|rr] [totem token=MILLISECONDS]…",
        "whether messages take the best link, all links or one after the other; and 'cluster timing' in the \
         words of pcs. Without a value the default",
        Live::ConfigUpdate,
    ),
    Verb::live(
        "config backup",
        "FILE [--passphrase-file FILE] [--force] [--config DIR]",
        "configuration, nodes, links, timing and this host's settings, sealed with a passphrase that is asked for",
        Live::Backup,
    ),
    Verb::live(
        "config restore",
        "FILE [--passphrase-file FILE] [--dry-run] [--force] [--wait[=TIME]] [--config DIR]",
        "make a backup the cluster's; --dry-run needs no cluster, and says how to found it anew",
        Live::Restore,
    ),
    Verb::live(
        "upgrade [status]",
        "[--output-format FORMAT]",
        "show the release and feature level of each node, and the next step (FORMAT: text, json)",
        Live::Upgrade,
    ),
    Verb::live("upgrade finalize", "", "activate the new feature level once all nodes are upgraded; this rules out a rollback", Live::Finalize),
    Verb::live(
        "cluster report",
        "DEST [--from TIME] [--to TIME] [--overwrite] [--config DIR]",
        "configuration, status and log of this host in DEST.tar.gz, without passwords; of the journal only what is \
         between the times",
        Live::Report,
    ),
    Verb::live(
        "cluster cib",
        "[FILE] [scope=SCOPE | --config]",
        "the configuration as XML; SCOPE: resources, constraints, nodes …",
        Live::CibQuery,
    ),
    Verb::live(
        "cluster cib-push",
        "FILE [diff-against=FILE | scope=SCOPE | --config] [--force] [--wait[=TIME]]",
        "make a file's configuration the cluster's; with diff-against= only what you changed",
        Live::CibReplace,
    ),
    Verb::live(
        "cluster import",
        "--cib FILE [--corosync FILE] [--dry-run] [--force] [--wait[=TIME]]",
        "take a Pacemaker cluster's configuration, and say what of it does not hold here",
        Live::Import,
    ),
    Verb::live("cib query", "[FILE]", "print the CIB, or write it to a file", Live::CibQuery),
    Verb::live(
        "cib replace|push",
        "FILE [diff-against=FILE] [--force] [--wait[=TIME]]",
        "make a file's configuration the cluster's ('-' reads it from standard input)",
        Live::CibReplace,
    ),
    Verb::live(
        "status",
        "[status] [NODE | RESOURCE | failures] [--full] [--hide-inactive] [--output-format FORMAT] [--watch[=TIME]]",
        "what runs where, and what needs attention (FORMAT: text, json)",
        Live::Status,
    ),
    Verb::live("status cluster", "", "the same", Live::Status),
    Verb::live(
        "monitor",
        "",
        "the same live in the whole terminal, with keys for what is done daily",
        Live::Monitor,
    ),
    Verb::live("web", "", "a link to the same in a browser, where you may do what you may here", Live::Web),
    Verb::question(
        "status resources",
        "[ID | TAG] [node=NODE] [--hide-inactive]",
        "resources only",
        running::services,
    )
    .needing(Needs::Histories),
    Verb::question(
        "status query resource",
        query::FORMS,
        "for scripts: the exit code is 0 for yes and 2 for no; STATE: started, stopped, promoted, failed, \
         blocked, managed, enabled …",
        query::resource,
    )
    .needing(Needs::Histories),
    Verb::live("status nodes", "[corosync | both | config]", "nodes only", Live::StatusNodes),
    Verb::live("status quorum|corosync", "", "votes", Live::Quorum),
    Verb::live("status xml", "", "as monitors read it (crm_mon --output-as=xml)", Live::StatusXml),
    Verb::live("status wait", "[TIME]", "return when there is nothing left to do", Live::Wait),
    Verb::live("wait", "[TIME] [--timeout TIME]", "the same", Live::Wait),
    Verb::live("quorum [status]", "", "votes, and whether there are enough", Live::Quorum),
];

/// What has a grammar of its own.
pub(super) const OWN: &[Verb] = &[
    Verb::own(
        "simulate",
        "[--explain] [--output-format FORMAT] [--xml-file FILE | --plan PLAN] [OPTION…]",
        "what the cluster would do, now, for the CIB in FILE or when it made a PLAN of the history, and \
         why (FORMAT: text, json, dot); the other options are those of crm_simulate: 'rota simulate --help'",
    ),
    Verb::own(
        "sandbox",
        "[up] [--hosts 2+1]\nstatus | watch | down\nkill | freeze | thaw | cut | mend | crash HOST\nexec HOST \
         COMMAND…",
        "a live cluster of three hosts on this machine, without root: 'rota sandbox --help'",
    ),
    Verb::own(
        "topology",
        "example TOPOLOGY\ngenerate TOPOLOGY --spec FILE [--output DIR] [--apply [--dry-run]] [--force]",
        "the whole configuration of an OpenStack control plane (TOPOLOGY: collapsed, segregated, mixed)",
    ),
    Verb::own(
        "compat install",
        "DIR [pcs]",
        "links in DIR under the names that agents, monitors and people call",
    ),
    Verb::own("compat list", "", "the names of these tools"),
    Verb::own(
        "compat corosync.conf",
        "",
        "the nodes of the cluster as pcs and others read them from /etc/corosync/corosync.conf",
    ),
    Verb::own(
        "completion",
        "bash | zsh | fish",
        "a script for the shell: source <(rota completion bash)",
    ),
    Verb::own("man", "", "the manual page, as man reads it: rota man >/usr/share/man/man8/rota.8"),
    Verb::own("compat", "TOOL [ARGUMENT…]", "run one of these tools: 'rota compat crm_mon -1'"),
];

const MAJORITY: &str = "a majority of the nodes decides, always; of two nodes the one that is left goes on when \
                        the other one is proven off, and no option is needed for it. Better is a third host that \
                        votes and runs no services, on any small machine: rota cluster join … --witness";

const UNBLOCK: &str = "nobody goes on without a majority by a word alone. Start the nodes that are missing; if \
                       most are gone for good, 'rota cluster recover' goes on from one host's disk. With a \
                       majority, what waits for one lost node goes on when you vouch that it is off: rota \
                       stonith confirm NODE";

const AT_ONCE: &str = "there is no corosync.conf, and a node is renamed in one step: rota cluster node rename OLD NEW";

const JOIN: &str = "hosts need no accounts here: 'rota cluster token' prints the line with which one \
                    joins, from itself";

const NO_ACCOUNTS: &str =
    "Nothing to do: there are no accounts here, and the keys of ssh are yours.";

const HISTORY: &str =
    "Nothing to do: every node has the same history, and old entries go by themselves.";

pub(super) const REMOTE: &str = "nodes without a daemon of their own cannot be reached yet; let the host join: rota \
                      cluster token";

const SITES: &str = "clusters of several sites are not built yet; a ticket can be granted by hand: rota \
                     compat crm_ticket --grant";

const PLACED: &str = "the cluster looks for better places by itself; what keeps a resource where it is \
                      says 'rota resource why ID', and 'rota resource move ID' moves it";

const BUNDLES: &str = "containers with a service inside cannot be run yet; run the service itself";

/// Commands that people know from `pcs`, with what to do instead.
pub(super) const ELSEWHERE: &[Verb] = &[
    Verb::idle("host deauth", NO_ACCOUNTS),
    Verb::instead("pcsd", JOIN),
    Verb::instead("client", JOIN),
    Verb::instead("cluster node add-remote", REMOTE),
    Verb::instead("cluster node add-guest", REMOTE),
    Verb::instead("cluster node rename-corosync", AT_ONCE),
    Verb::instead("quorum update", MAJORITY),
    Verb::instead("quorum device", MAJORITY),
    Verb::instead("quorum expected-votes", UNBLOCK),
    Verb::instead("quorum unblock", UNBLOCK),
    Verb::instead("qdevice", MAJORITY),
    Verb::instead("booth", SITES),
    Verb::instead("dr", SITES),
    Verb::instead("resource relocate", PLACED),
    Verb::instead("resource bundle", BUNDLES),
    Verb::idle("stonith history cleanup", HISTORY),
    Verb::instead(
        "stonith sbd",
        "watchdogs need no sbd here: rota property set stonith-watchdog-timeout=30s; or use the hosts' \
         power switches: rota stonith create ID fence_ipmilan …",
    ),
];
