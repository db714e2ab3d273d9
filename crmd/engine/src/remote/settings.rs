//! What the configuration says about remote nodes, read once per edit.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Cib;
use rota_cib::options::{self, CLUSTER};
use rota_cib::remote::{self, Definition};
use rota_cib::value::{lenient_integer, parse_duration};
use rota_cib::zone::Zone;
use rota_execution::executor::remote::TicketDeadline;
use rota_scheduler::lifecycle::{TicketDependent, ticket_dependents};
use rota_types::{NodeName, Text, WallTime};

use super::maintenance::Maintenance;
use super::stop_order::StopOrder;
use crate::cib;
use crate::protocol::timers::Timers;
use crate::state::{ClusterState, RemoteNode};

/// The shortest default of `remote-timeout`, in which a node can notice the loss of its gateway and reach another.
const DEFAULT_TIMEOUT_MIN_S: u32 = 5;

#[derive(Default)]
pub struct RemoteSettings {
    /// The version of the configuration that was read: its admin epoch, and the epoch of its last edit.
    pub version: Option<(u64, u64)>,
    pub definitions: BTreeMap<NodeName, Definition>,
    /// For each remote node, the version in which its definition last changed, or was first read.
    defined_in: BTreeMap<NodeName, (u64, u64)>,
    /// The `remote-timeout` property, in seconds (one round of network checks each), if it is set.
    timeout: Option<u32>,
    /// What `remote-timeout` defaults to, which follows from the failure detection time.
    default_timeout: u32,
    /// The `remote-max-lost` property: the percentage of lost remote nodes above which fencing pauses.
    pub max_lost_percent: usize,
    /// The `remote-fencing-rate` property: how many remote nodes may be fenced per minute.
    pub fencings_per_minute: usize,
    pub maintenance: Maintenance,
    pub stop_order: StopOrder,
    ticket_dependents: BTreeSet<TicketDependent>,
}

impl RemoteSettings {
    /// Reloads the settings if the configuration was edited, and returns whether they were reloaded.
    pub fn refresh(&mut self, state: &ClusterState, now: WallTime, zone: &Zone) -> bool {
        let header = &state.cib.header;
        let version = (header.version.admin_epoch, header.edited.unwrap_or(header.version.epoch));
        if state.roster.is_empty() || self.version.replace(version) == Some(version) {
            return false;
        }
        let definitions = remote::definitions(&state.cib.config, now, zone);
        let definitions = definitions.into_iter().map(|it| (it.name.clone(), it)).collect();
        let before = std::mem::replace(&mut self.definitions, definitions);
        let names = self.definitions.keys().chain(state.remotes().map(|it| &it.node.name));
        let defined_in = names.map(|name| {
            let is_unchanged = before.get(name) == self.definitions.get(name);
            let since = self.defined_in.get(name).filter(|_| is_unchanged);
            (name.clone(), since.map_or(version, |since| version.min(*since)))
        });
        self.defined_in = defined_in.collect();
        let property = |name| Property { cib: &state.cib, name, now, zone };
        let number = |value: &str| usize::try_from(lenient_integer(value)?).ok();
        let timeout = cib::property_by_aliases(&state.cib, &["remote-timeout"], now, zone);
        let timeout = timeout
            .and_then(|it| parse_duration(&it))
            .map(|it| it.as_secs().max(remote::TIMEOUT_MIN_S));
        self.timeout = timeout.map(|it| u32::try_from(it).unwrap_or(u32::MAX));
        self.max_lost_percent = property("remote-max-lost").parse(number);
        self.fencings_per_minute = property("remote-fencing-rate").parse(number);
        if !self.definitions.is_empty() || state.remotes().len() > 0 {
            self.maintenance = Maintenance::read(state, now, zone);
            self.stop_order = StopOrder::read(&state.cib);
            self.ticket_dependents = ticket_dependents(&state.cib, now, zone);
        }
        true
    }

    pub fn set_timers(&mut self, timers: Timers) {
        self.default_timeout = timers.remote_checks().max(DEFAULT_TIMEOUT_MIN_S);
    }

    /// When the resources that depend on tickets must stop; none at a feature level at which tickets do not expire.
    pub fn ticket_deadlines(&self, state: &ClusterState) -> Option<Vec<TicketDeadline>> {
        let deadlines = self.ticket_dependents.iter().filter(|it| !it.freezes).filter_map(|it| {
            let granted = cib::ticket(&state.cib, &it.ticket).filter(|ticket| ticket.is_granted());
            let at = granted.map_or(Some(WallTime(0)), |ticket| ticket.expires())?;
            Some(TicketDeadline::new(it.resource.clone(), it.promoted_only, at))
        });
        Some(deadlines.collect())
    }

    /// How many seconds a node may be unreachable: `remote-timeout`, or its monitor's timeout if that is longer.
    pub fn timeout_of(&self, remote: &RemoteNode) -> u32 {
        let own = self.definition_of(remote).map_or(0, |it| it.monitor_timeout.as_secs());
        self.timeout.unwrap_or(self.default_timeout).max(u32::try_from(own).unwrap_or(u32::MAX))
    }

    /// Whether a node has the same definition now as in an earlier version of the configuration.
    pub fn is_unchanged_since(&self, remote: &RemoteNode, version: (u64, u64)) -> bool {
        let defined_in = self.defined_in.get(&remote.node.name).copied().or(self.version);
        defined_in <= Some(version) && Some(version) <= self.version
    }

    pub fn definition_of(&self, remote: &RemoteNode) -> Option<&Definition> {
        self.definitions.get(&remote.node.name).filter(|it| it.kind == remote.kind)
    }
}

struct Property<'a> {
    cib: &'a Cib,
    name: &'static str,
    now: WallTime,
    zone: &'a Zone,
}

impl Property<'_> {
    /// The configured value, or the default if that is missing or invalid.
    fn parse<T: Default>(&self, parse: impl Fn(&str) -> Option<T>) -> T {
        let value: Option<Text> =
            cib::property_by_aliases(self.cib, &[self.name], self.now, self.zone);
        let default = || parse(options::find(CLUSTER, self.name)?.default);
        value.and_then(|value| parse(&value)).or_else(default).unwrap_or_default()
    }
}
