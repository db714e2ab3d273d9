//! What the operator must know: gaps in high availability, and changes that need a migration.

use std::fmt;

use rota_types::oslo_config::Config;

use crate::files::{GeneratedFile, is_from_earlier_release};
use crate::placement::{Placement, ServiceTier, role_name};
use crate::site::Site;
use crate::spec::{QueueType, Role, SstMethod};

/// Returns a warning for each gap in the spec's high availability.
pub fn warnings(placement: &Placement<'_>) -> Vec<String> {
    let (site, mut warnings) = (placement.site, Vec::new());
    if site.settings.distribution.is_none() {
        warnings.push(
            "'distribution' is not set, so the listen addresses of Apache and Erlang are not \
             generated. Set it to \"debian\", \"ubuntu\" or \"rhel\""
                .to_owned(),
        );
    }
    warnings.extend(untested_release_warning(site));
    warnings.extend(exposed_password_warnings(site));
    if site.cloud.has_masakari && !site.cloud.roles_left_off.contains(&Role::Compute) {
        warnings.push(
            "Nova does not evacuate a compute host that has booted again, so its servers may stay down. \
             Set compute = \"off\" in [fencing]"
                .to_owned(),
        );
    }
    if site.settings.queue_type == QueueType::Classic {
        warnings.push(
            "OpenStack's queues are not replicated, so queued requests are lost when a broker stops. \
             Set type = \"quorum\" in [queue]; a running cloud needs the migration in \
             docs/openstack/changes.md"
                .to_owned(),
        );
    }
    if site.settings.sst == Some(SstMethod::Rsync) {
        warnings.push(
            "a rejoining Galera node takes its donor out of service. Install mariabackup on all \
             database hosts, and set sst = \"mariabackup\" in [database]"
                .to_owned(),
        );
    }
    for cluster in placement.clusters() {
        let voters = cluster.jobs.iter().filter(|tier| placement.needs_quorum(**tier));
        let voters = voters.map(|tier: &ServiceTier| {
            (placement.hosts(*tier).len(), format!("{} hosts", role_name(placement.role(*tier))))
        });
        let mut groups = voters.chain([(cluster.members.len(), "members".to_owned())]);
        if let Some((count, kind)) = groups.find(|(count, _)| count % 2 == 0) {
            warnings.push(format!(
                "'{}' has {count} {kind}, which tolerate no more failures than {}, and have no \
                 majority if they split evenly. Use an even number only while replacing a host",
                cluster.name,
                count - 1
            ));
        }
    }
    warnings
}

fn untested_release_warning(site: &Site) -> Option<String> {
    let distribution = site.settings.effective_distribution();
    let release = site.cloud.release.filter(|release| !release.is_tested_on(distribution))?;
    Some(format!(
        "no test has run OpenStack {release} on this distribution; only its option and program names \
         have been checked. Run 'rota topology check', and test a failover before you rely on it"
    ))
}

/// Warns of the agents that pass their password to ipmitool or to an SNMP tool as an argument.
fn exposed_password_warnings(site: &Site) -> impl Iterator<Item = String> {
    const IPMITOOL_AGENTS: [&str; 7] =
        ["ipmilan", "ipmilanplus", "idrac", "ilo3", "ilo4", "ilo5", "imm"];
    let agents = [&site.bmc.agent].into_iter().chain(site.pdu.as_ref().map(|pdu| &pdu.agent));
    agents.filter_map(|agent| {
        let name = agent.get_ref().strip_prefix("fence_")?;
        let other = match IPMITOOL_AGENTS.contains(&name) {
            true => "fence_rota_ipmi",
            false => name.ends_with("_snmp").then_some("an agent that logs in with SSH")?,
        };
        Some(format!("fence_{name} shows its password in the process list. Use {other}"))
    })
}

/// A configuration change that requires manual steps on a running OpenStack cloud.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Migration {
    /// The files or resources come from a release that generated no OpenStack settings.
    EarlierRelease,
    /// Schedulers and APIs no longer share the name of the volume service.
    SchedulerNames,
    /// The name that owns Cinder's volumes changes.
    VolumeHost,
    /// The type of OpenStack's queues changes.
    QueueType,
}

/// The migrations that are needed when `file` replaces the text `old`.
pub fn migrations(old: &str, file: &GeneratedFile) -> Vec<Migration> {
    let (before, after) = (Config::parse([old]), Config::parse([file.text.as_str()]));
    let hosts = (before.get("DEFAULT", "host"), after.get("DEFAULT", "host"));
    let is_quorum = |config: &Config| {
        ["rabbit_quorum_queue", "rabbit_transient_quorum_queue"]
            .map(|name| config.get("oslo_messaging_rabbit", name).is_some())
    };
    let changes_cluster = before.get("DEFAULT", "cluster") != after.get("DEFAULT", "cluster");
    let is_earlier = is_from_earlier_release(old);
    let needed = [
        (is_earlier, Migration::EarlierRelease),
        (is_earlier && matches!(hosts, (Some(_), None)), Migration::SchedulerNames),
        (
            changes_cluster || matches!(hosts, (Some(old), Some(new)) if old != new),
            Migration::VolumeHost,
        ),
        (is_quorum(&before) != is_quorum(&after), Migration::QueueType),
    ];
    needed.into_iter().filter_map(|(is_needed, step)| is_needed.then_some(step)).collect()
}

impl fmt::Display for Migration {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::EarlierRelease => {
                "an earlier release generated this configuration. The new one also sets listen \
                 addresses, caching and wsrep_provider_options.
  1. Upgrade Rota on all hosts, and install nftables.
  2. Move your own wsrep_provider_options to 'provider-options' in [database].
  3. Run 'rota topology install' and 'rota topology check' on every host.
  4. Put each host in standby and back, one at a time.
  5. Apply the spec. This restarts galera-health, which closes the database connections once."
            }
            Self::SchedulerNames => {
                "the schedulers of Cinder and Manila now use their host's name. Volumes and shares \
                 keep their owner.
  1. Install the files on all hosts, and restart the APIs and schedulers.
  2. Remove the shared scheduler: 'cinder-manage service remove cinder-scheduler NAME', where NAME \
                 is the spec's name."
            }
            Self::VolumeHost => {
                "the name of the volume service changes, and existing volumes belong to the old one.
  1. Run 'rota resource disable cinder-volume --wait', and install the files on all hosts.
  2. For each backend: 'cinder-manage volume update_host --currenthost OLD@BACKEND --newhost \
                 NEW@BACKEND'. For Manila: 'manila-manage share update_host'.
  3. Run 'rota resource enable cinder-volume'.
  If 'mode' in [volumes] has changed, follow docs/openstack/changes.md instead."
            }
            Self::QueueType => {
                "the queue type changes. RabbitMQ cannot convert queues, so restarted services fail \
                 until the old ones are deleted. The APIs are down during these steps.
  1. Run 'rota resource disable topology-openstack --wait', and stop OpenStack on the compute hosts.
  2. Install the files on all hosts, including the compute hosts.
  3. Delete the queues and exchanges: 'rabbitmqctl delete_vhost /', 'rabbitmqctl add_vhost /', then \
                 restore the permissions with 'rabbitmqctl set_permissions'.
  4. Run 'rota resource enable topology-openstack', and start the compute hosts' services."
            }
        })
    }
}
