//! Commands of pcs and crmsh that Rota lacks or names differently.

use rota_client::command::Command;

const EDIT_CIB_ADVICE: &str =
    "export the CIB, edit it and push it: rota cluster cib FILE; rota cluster cib-push FILE";
const CONFIGURE_ADVICE: &str = "use rota resource, constraint, stonith or property; 'rota config' shows the \
         configuration";
const NO_SYNC_NEEDED: &str = "Nothing to do: the configuration is replicated to all nodes.";
const NO_SCHEMA_UPGRADE_NEEDED: &str = "Nothing to do: Rota needs no schema upgrade.";
const PROMOTE_ADVICE: &str = "the cluster assigns roles; to promote on another node: rota resource move ID NODE \
         --promoted";
const QDEVICE_ADVICE: &str = "Rota has its own arbiter in place of qnetd: run 'systemctl enable --now rota-arbiter', \
         then 'rota arbiter token ADDRESS'";
const DEVICE_UPDATE_ADVICE: &str = "a tie-breaker has no options or heuristics. To replace it, run 'rota quorum device \
         remove', then 'rota quorum device add'";
const RENAME_ADVICE: &str = "rename the node in one step: rota cluster node rename OLD NEW";
const PCSD_ADVICE: &str =
    "Rota has no pcsd and no accounts; 'rota cluster token' prints a join token";
const NO_DEAUTH_NEEDED: &str = "Nothing to do: Rota stores no credentials for other hosts.";
const NO_HISTORY_CLEANUP_NEEDED: &str =
    "Nothing to do: the fencing history is replicated, and old entries expire.";
const MULTI_SITE_ADVICE: &str = "set up booth with its own tools, as docs/two-sites.md describes";
const RELOCATE_ADVICE: &str =
    "'rota resource why ID' explains the placement, and 'rota resource move ID' changes it";

const START_STOP_ADVICE: &str = "a resource: rota resource enable | disable | restart ID; the daemon: rota cluster \
                     start | stop";

/// Commands of `pcs` 0.9 and 0.10 that Rota lacks, each with advice or its Rota name.
pub(super) const OLD_PCS_COMMANDS: &[Command] = &[
    Command::renamed("cluster standby", "node standby"),
    Command::renamed("cluster unstandby", "node unstandby"),
    Command::renamed("cluster localnode", "cluster node"),
    Command::renamed("cluster node clear", "cluster node remove"),
    Command::unsupported("cluster corosync", "write: rota compat corosync.conf"),
    Command::renamed("cluster pcsd-status", "host auth"),
    Command::unsupported(
        "cluster remote-node",
        "write: rota cluster node add-guest NODE RESOURCE, or remove-guest NODE",
    ),
    Command::unsupported("cluster edit", EDIT_CIB_ADVICE),
    Command::no_op("cluster sync", NO_SYNC_NEEDED),
    Command::no_op("cluster reload", NO_SYNC_NEEDED),
    Command::no_op("cluster cib-upgrade", NO_SCHEMA_UPGRADE_NEEDED),
    Command::unsupported("cluster restart", "write: rota cluster stop; rota cluster start"),
    Command::unsupported("cluster kill", "write: rota cluster stop"),
    Command::unsupported(
        "cluster uidgid",
        "add the user to the group haclient; see 'rota help acl'",
    ),
    Command::unsupported("resource master", "write: rota resource promotable ID"),
    Command::renamed("resource unmove", "resource clear"),
    Command::unsupported(
        "resource op update",
        "write: rota resource update ID op ACTION NAME=VALUE",
    ),
    Command::renamed("resource rsc_defaults", "resource defaults"),
    Command::unsupported("constraint rule", "write: rota constraint location ID rule EXPRESSION"),
    Command::unsupported(
        "config checkpoint",
        "'rota history' lists the changes, and 'rota history undo' reverts one",
    ),
    Command::unsupported("config export", "write: rota config --output-format cmd"),
    Command::renamed("property get", "property config"),
    Command::renamed("status groups", "resource group list"),
    Command::renamed("status pcsd", "host auth"),
];

/// `crmsh` commands and commonly guessed command names, each with advice or its Rota name.
pub(super) const CRMSH_COMMANDS: &[Command] = &[
    Command::renamed("resource start", "resource enable"),
    Command::renamed("resource stop", "resource disable"),
    Command::renamed("resource migrate", "resource move"),
    Command::renamed("resource unmigrate", "resource clear"),
    Command::renamed("resource unban", "resource clear"),
    Command::renamed("resource locate", "resource status"),
    Command::unsupported("resource param", "write: rota resource update ID NAME=VALUE"),
    Command::unsupported("resource promote", PROMOTE_ADVICE),
    Command::unsupported("resource demote", PROMOTE_ADVICE),
    Command::unsupported("resource scores", "write: rota resource why ID"),
    Command::unsupported("resource maintenance", "write: rota resource unmanage ID --monitor"),
    Command::renamed("node online", "node unstandby"),
    Command::renamed("node ready", "node unmaintenance"),
    Command::renamed("node delete", "cluster node remove"),
    Command::renamed("node remove", "cluster node remove"),
    Command::renamed("node fence", "stonith fence"),
    Command::renamed("node clearstate", "stonith confirm"),
    Command::renamed("node show", "status nodes"),
    Command::renamed("node list", "status nodes"),
    Command::renamed("node status", "status nodes"),
    Command::renamed("stonith reboot", "stonith fence"),
    Command::unsupported("stonith off", "write: rota stonith fence NODE --off"),
    Command::unsupported("stonith on", "write: rota stonith fence NODE --on"),
    Command::renamed("configure show", "config"),
    Command::renamed("configure property", "property set"),
    Command::renamed("configure delete", "resource delete"),
    Command::renamed("configure verify", "cluster verify"),
    Command::unsupported("configure edit", EDIT_CIB_ADVICE),
    Command::unsupported("configure", CONFIGURE_ADVICE),
    Command::unsupported("primitive", "write: rota resource create ID AGENT NAME=VALUE"),
    Command::unsupported("ra", "write: rota resource list; rota resource describe AGENT"),
    Command::unsupported("maintenance", "write: rota property set maintenance-mode=true, or false"),
    Command::renamed("standby", "node standby"),
    Command::renamed("unstandby", "node unstandby"),
    Command::renamed("online", "node unstandby"),
    Command::renamed("move", "resource move"),
    Command::renamed("ban", "resource ban"),
    Command::renamed("clear", "resource clear"),
    Command::renamed("cleanup", "resource cleanup"),
    Command::renamed("create", "resource create"),
    Command::renamed("delete", "resource delete"),
    Command::renamed("enable", "resource enable"),
    Command::renamed("disable", "resource disable"),
    Command::renamed("fence", "stonith fence"),
    Command::renamed("confirm", "stonith confirm"),
    Command::renamed("verify", "cluster verify"),
    Command::renamed("report", "cluster report"),
    Command::renamed("init", "cluster init"),
    Command::renamed("join", "cluster join"),
    Command::renamed("setup", "cluster setup"),
    Command::renamed("nodes", "status nodes"),
    Command::renamed("resources", "resource status"),
    Command::renamed("services", "resource status"),
    Command::renamed("list", "resource status"),
    Command::renamed("show", "config"),
    Command::renamed("why", "resource why"),
    Command::renamed("log", "history"),
    Command::renamed("logs", "history"),
    Command::renamed("top", "monitor"),
    Command::renamed("watch", "monitor"),
    Command::unsupported("version", "write: rota --version"),
    Command::unsupported("start", START_STOP_ADVICE),
    Command::unsupported("stop", START_STOP_ADVICE),
    Command::unsupported("restart", START_STOP_ADVICE),
];

/// Commands that people know from `pcs`, with what to do instead.
pub(super) const PCS_COMMANDS: &[Command] = &[
    Command::no_op("host deauth", NO_DEAUTH_NEEDED),
    Command::unsupported("pcsd", PCSD_ADVICE),
    Command::unsupported("client", PCSD_ADVICE),
    Command::unsupported("cluster node rename-corosync", RENAME_ADVICE),
    Command::unsupported("quorum device update", DEVICE_UPDATE_ADVICE),
    Command::unsupported("quorum device heuristics", DEVICE_UPDATE_ADVICE),
    Command::unsupported("cluster config uuid", "a cluster gets its identity when it is created"),
    Command::unsupported(
        "stonith update-scsi-devices",
        "write: rota stonith update ID devices=PATH,…",
    ),
    Command::unsupported("qdevice", QDEVICE_ADVICE),
    Command::unsupported("booth", MULTI_SITE_ADVICE),
    Command::unsupported("dr", MULTI_SITE_ADVICE),
    Command::unsupported("resource relocate", RELOCATE_ADVICE),
    Command::no_op("stonith history cleanup", NO_HISTORY_CLEANUP_NEEDED),
    Command::unsupported(
        "stonith sbd",
        "watchdogs need no sbd: rota property set stonith-watchdog-timeout=30s; or use power fencing: rota stonith \
         create ID fence_ipmilan …",
    ),
];
