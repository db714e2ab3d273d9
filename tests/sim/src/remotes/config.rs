//! The configuration of a cluster with remote nodes.

use rota_cib::change::{Change, Configure};
use rota_execution::executor::remote::Gateway;

use super::RemoteHost;
use super::streams::remote_address;
use crate::clock::SECOND;
use crate::setup::{edits_from_xml, primitive_xml, promotable_xml};
use crate::world::World;

/// The fence device of all remote hosts, or the prefix of their separate devices.
pub const FENCE_DEVICE_ID: &str = "fence-remotes";

/// The remote hosts `r1`…, the guests `g1`… in the resources `vm1`…, and what runs on them.
#[derive(Clone, Debug, Default)]
pub struct RemoteFleet {
    /// How many hosts. Each runs an instance of the clone `nova`.
    pub hosts: usize,
    /// How many guests. Each is preferred by one resource: `in1`….
    pub guests: usize,
    /// How many single resources run on the hosts: `svc1` prefers `r1`, and so on.
    pub services: usize,
    /// Whether the promotable clone `rdb` runs on the hosts.
    pub promotable: bool,
    /// Whether each host has a fence device of its own.
    pub device_per_host: bool,
    /// Further parameters of each connection.
    pub parameters: Vec<(&'static str, &'static str)>,
}

fn nvset_xml(element: &str, id: &str, pairs: &[(&str, &str)]) -> String {
    let pairs = pairs
        .iter()
        .map(|(name, value)| format!("<nvpair id='{id}-{name}' name='{name}' value='{value}'/>"));
    format!("<{element} id='{id}'>{}</{element}>", pairs.collect::<String>())
}

fn fence_device_xml(id: &str, hosts: &str) -> String {
    let pairs = [("pcmk_host_list", hosts), ("pcmk_off_timeout", "8s"), ("pcmk_on_timeout", "8s")];
    let parameters = nvset_xml("instance_attributes", &format!("{id}-i"), &pairs);
    format!("<primitive id='{id}' class='stonith' type='fence_rota_sim'>{parameters}</primitive>")
}

fn ban_xml(id: &str, subject: &str, comparison: &str, kind: &str) -> String {
    format!(
        "<rsc_location id='{id}' {subject} resource-discovery='never'><rule id='{id}-rule' score='-INFINITY'>\
         <expression id='{id}-kind' attribute='#kind' operation='{comparison}' value='{kind}'/></rule></rsc_location>"
    )
}

impl RemoteFleet {
    fn cib_xml(&self, on_members: &[String]) -> String {
        let (mut resources, mut constraints) = (String::new(), String::new());
        let names: Vec<String> = (1..=self.hosts).map(|n| format!("r{n}")).collect();
        for (at, name) in names.iter().enumerate() {
            let (server, networks) =
                (remote_address(at, 0).to_string(), format!("storage:{}", remote_address(at, 1)));
            let pairs = [
                [("server", server.as_str()), ("networks", &networks)].as_slice(),
                &self.parameters,
            ]
            .concat();
            let parameters = nvset_xml("instance_attributes", &format!("{name}-i"), &pairs);
            resources += &format!(
                "<primitive id='{name}' class='ocf' provider='pacemaker' type='remote'>{parameters}</primitive>"
            );
        }
        if self.device_per_host {
            resources.extend(
                names
                    .iter()
                    .map(|name| fence_device_xml(&format!("{FENCE_DEVICE_ID}-{name}"), name)),
            );
        } else {
            resources += &fence_device_xml(FENCE_DEVICE_ID, &names.join(" "));
        }
        resources += &format!("<clone id='nova-clone'>{}</clone>", primitive_xml("nova", 10_000));
        constraints += &ban_xml("nova-at", "rsc='nova-clone'", "ne", "remote");
        let prefers = |id: &str, node: &str| {
            format!("<rsc_location id='{id}-prefers' rsc='{id}' node='{node}' score='100'/>")
        };
        for n in 1..=self.services {
            resources += &primitive_xml(&format!("svc{n}"), 2_000);
            constraints += &prefers(&format!("svc{n}"), &format!("r{n}"));
        }
        for n in 1..=self.guests {
            let meta = nvset_xml(
                "meta_attributes",
                &format!("vm{n}-meta"),
                &[("remote-node", &format!("g{n}")), ("remote-connect-timeout", "20s")],
            );
            resources += &primitive_xml(&format!("vm{n}"), 3_000)
                .replace("<operations>", &(meta + "<operations>"));
            resources += &primitive_xml(&format!("in{n}"), 2_000);
            constraints += &prefers(&format!("in{n}"), &format!("g{n}"));
        }
        if self.promotable {
            resources += &promotable_xml("rdb");
            constraints += &ban_xml("rdb-at", "rsc='rdb-clone'", "ne", "remote");
            constraints += "<rsc_location id='rdb-role' rsc='rdb-clone'><rule id='rdb-role-rule' role='Promoted' score='100'>\
                 <expression id='rdb-role-kind' attribute='#kind' operation='eq' value='remote'/></rule></rsc_location>";
        }
        constraints.extend(
            on_members
                .iter()
                .map(|id| ban_xml(&format!("{id}-at"), &format!("rsc='{id}'"), "ne", "cluster")),
        );
        format!(
            "<cib><configuration><resources>{resources}</resources><constraints>{constraints}</constraints></configuration></cib>"
        )
    }
}

impl World {
    /// Defines remote nodes in a running cluster, and powers their hosts on. The cluster's own resources stay on
    /// the members.
    pub fn add_remotes(&mut self, fleet: &RemoteFleet) {
        let members = (0..self.hosts.len()).map(|host_index| self.member(host_index));
        let gateways: Vec<_> =
            members.map(|member| Gateway { node: member.id, addresses: member.links }).collect();
        let hosts = (1..=fleet.hosts).map(|n| (format!("r{n}"), None));
        let guests = (1..=fleet.guests).map(|n| (format!("g{n}"), Some(format!("vm{n}").into())));
        for (at, (name, parent)) in hosts.chain(guests).enumerate() {
            self.remotes.guests.extend(parent.is_some().then_some(at));
            self.remotes.by_name.insert(name.as_str().into(), at);
            self.remotes.hosts.push(RemoteHost::new(
                name.as_str().into(),
                parent,
                gateways.clone(),
            ));
        }
        let numbered = |prefix: &'static str, count| {
            (1..=count).map(move |n: usize| format!("{prefix}{n}").into())
        };
        self.remotes.exclusive = numbered("svc", fleet.services)
            .chain(numbered("vm", fleet.guests))
            .chain(numbered("in", fleet.guests))
            .collect();
        self.remotes.promotable.extend(fleet.promotable.then(|| "rdb".into()));
        let configured = self.cib().into_iter().flat_map(|cib| cib.config.resources.iter());
        let on_members: Vec<_> = configured
            .map(|it| it.id().to_string())
            .filter(|id| !id.starts_with("fence-"))
            .collect();
        let edits = edits_from_xml(&fleet.cib_xml(&on_members));
        self.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
        (0..fleet.hosts).for_each(|at| self.power_on_remote(at, SECOND));
    }

    /// What keeps the remote nodes and their resources from being fully available.
    pub fn remote_convergence_problem(&self) -> Option<String> {
        let leader = self
            .leaders()
            .first()
            .and_then(|(host_index, _)| self.hosts[*host_index].daemon.as_ref());
        let Some(state) = leader.map(|daemon| daemon.node.state()) else {
            return Some("there is no leader".into());
        };
        let host = self.remotes.hosts.iter().find_map(|host| {
            let is_online =
                state.remote_named(&host.name).is_some_and(|it| state.is_online(it.node.id));
            let is_ready = is_online
                && host.daemon.as_ref().is_some_and(|it| it.is_attached())
                && (host.parent.is_some() || host.services.active.contains("nova"));
            (!is_ready).then(|| format!("{} is not ready (online: {is_online})", host.name))
        });
        let stopped = || {
            self.remotes
                .exclusive
                .iter()
                .find(|id| self.active_nodes(id).is_empty())
                .map(|id| format!("{id} is not active"))
        };
        let demoted = || {
            self.remotes
                .promotable
                .iter()
                .find(|id| self.promoted_nodes(id).is_empty())
                .map(|id| format!("{id} is not promoted"))
        };
        host.or_else(stopped).or_else(demoted)
    }
}
