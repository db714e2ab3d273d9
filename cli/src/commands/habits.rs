//! Words that people have in their fingers from older `pcs` and from `crmsh`: each is refused with
//! what to type here.

use super::grammar::Verb;

const EDIT: &str = "write it into a file, change that, and give it back: rota cluster cib FILE; rota \
                    cluster cib-push FILE";

const ONE_BY_ONE: &str = "each change is a command of its own: rota resource, constraint, stonith, \
                          property; 'rota config' shows all";

const SAME: &str = "Nothing to do: all nodes have the same configuration, always.";

const NO_SCHEMA: &str = "Nothing to do: no option here needs another schema.";

const WHICH: &str = "a resource: rota resource enable | disable | restart ID; the daemon: rota cluster \
                     start | stop";

const OWN_ROLE: &str = "the cluster itself gives the roles; to have it promoted elsewhere: rota resource \
                        move ID NODE --promoted";

/// Options that scripts give, by the command: there is nothing to do for them here, and help does not show them.
pub(super) const IDLE_OPTIONS: [(&str, &[&str]); 2] = [
    ("cluster setup", &["--force", "--no-keys-sync", "--no-cluster-uuid"]),
    // Who is down is taken out as well.
    ("cluster node remove|delete", &["--skip-offline"]),
];

/// Words of `pcs` 0.9 and 0.10.
pub(super) const OLD: &[Verb] = &[
    Verb::renamed("cluster standby", "node standby"),
    Verb::renamed("cluster unstandby", "node unstandby"),
    Verb::renamed("cluster localnode", "cluster node"),
    Verb::renamed("cluster node clear", "cluster node remove"),
    Verb::instead("cluster corosync", "write: rota compat corosync.conf"),
    Verb::renamed("cluster pcsd-status", "host auth"),
    Verb::instead("cluster remote-node", super::living::REMOTE),
    Verb::instead("cluster edit", EDIT),
    Verb::idle("cluster sync", SAME),
    Verb::idle("cluster reload", SAME),
    Verb::idle("cluster cib-upgrade", NO_SCHEMA),
    Verb::instead("cluster restart", "write: rota cluster stop; rota cluster start"),
    Verb::instead("cluster kill", "write: rota cluster stop"),
    Verb::instead("cluster uidgid", "who is in the group haclient may ask; see 'rota help acl'"),
    Verb::instead("resource master", "write: rota resource promotable ID"),
    Verb::renamed("resource unmove", "resource clear"),
    Verb::instead("resource op update", "write: rota resource update ID op ACTION NAME=VALUE"),
    Verb::renamed("resource rsc_defaults", "resource defaults"),
    Verb::instead("constraint rule", "write: rota constraint location ID rule EXPRESSION"),
    Verb::instead(
        "config checkpoint",
        "'rota history' has each change, 'rota history undo' takes it back",
    ),
    Verb::instead("config export", "write: rota config --output-format cmd"),
    Verb::renamed("property get", "property config"),
    Verb::renamed("status groups", "resource group list"),
    Verb::renamed("status pcsd", "host auth"),
];

/// Words of `crmsh`, and those that one tries first.
pub(super) const CRMSH: &[Verb] = &[
    Verb::renamed("resource start", "resource enable"),
    Verb::renamed("resource stop", "resource disable"),
    Verb::renamed("resource migrate", "resource move"),
    Verb::renamed("resource unmigrate", "resource clear"),
    Verb::renamed("resource unban", "resource clear"),
    Verb::renamed("resource locate", "resource status"),
    Verb::instead("resource param", "write: rota resource update ID NAME=VALUE"),
    Verb::instead("resource promote", OWN_ROLE),
    Verb::instead("resource demote", OWN_ROLE),
    Verb::instead("resource scores", "write: rota resource why ID"),
    Verb::instead("resource maintenance", "write: rota resource unmanage ID --monitor"),
    Verb::renamed("node online", "node unstandby"),
    Verb::renamed("node ready", "node unmaintenance"),
    Verb::renamed("node delete", "cluster node remove"),
    Verb::renamed("node remove", "cluster node remove"),
    Verb::renamed("node fence", "stonith fence"),
    Verb::renamed("node clearstate", "stonith confirm"),
    Verb::renamed("node show", "status nodes"),
    Verb::renamed("node list", "status nodes"),
    Verb::renamed("node status", "status nodes"),
    Verb::renamed("stonith reboot", "stonith fence"),
    Verb::instead("stonith off", "write: rota stonith fence NODE --off"),
    Verb::instead(
        "stonith on",
        "the cluster lets a node in when it is back; its power switch turns it on",
    ),
    Verb::renamed("configure show", "config"),
    Verb::renamed("configure property", "property set"),
    Verb::renamed("configure delete", "resource delete"),
    Verb::renamed("configure verify", "cluster verify"),
    Verb::instead("configure edit", EDIT),
    Verb::instead("configure", ONE_BY_ONE),
    Verb::instead("primitive", "write: rota resource create ID AGENT NAME=VALUE"),
    Verb::instead("ra", "write: rota resource list; rota resource describe AGENT"),
    Verb::instead("maintenance", "write: rota property set maintenance-mode=true, or false"),
    Verb::renamed("standby", "node standby"),
    Verb::renamed("unstandby", "node unstandby"),
    Verb::renamed("online", "node unstandby"),
    Verb::renamed("move", "resource move"),
    Verb::renamed("ban", "resource ban"),
    Verb::renamed("clear", "resource clear"),
    Verb::renamed("cleanup", "resource cleanup"),
    Verb::renamed("create", "resource create"),
    Verb::renamed("delete", "resource delete"),
    Verb::renamed("enable", "resource enable"),
    Verb::renamed("disable", "resource disable"),
    Verb::renamed("fence", "stonith fence"),
    Verb::renamed("confirm", "stonith confirm"),
    Verb::renamed("verify", "cluster verify"),
    Verb::renamed("report", "cluster report"),
    Verb::renamed("init", "cluster init"),
    Verb::renamed("join", "cluster join"),
    Verb::renamed("setup", "cluster setup"),
    Verb::renamed("nodes", "status nodes"),
    Verb::renamed("resources", "resource status"),
    Verb::renamed("services", "resource status"),
    Verb::renamed("list", "resource status"),
    Verb::renamed("show", "config"),
    Verb::renamed("why", "resource why"),
    Verb::renamed("log", "history"),
    Verb::renamed("logs", "history"),
    Verb::renamed("top", "monitor"),
    Verb::renamed("watch", "monitor"),
    Verb::instead("version", "write: rota --version"),
    Verb::instead("start", WHICH),
    Verb::instead("stop", WHICH),
    Verb::instead("restart", WHICH),
];
