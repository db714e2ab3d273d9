//! Reads and changes a Pacemaker cluster through its own tools.

use std::collections::BTreeMap;
use std::net::IpAddr;

use rota_cib::{Cib, Config, xml};
use rota_edit::error::Error;

use super::hosts::{self, Host};
use crate::commands::cib;

pub(super) const COROSYNC_CONF: &str = "/etc/corosync/corosync.conf";

/// The configuration that Pacemaker starts with.
const SAVED_CIB: &str = "/var/lib/pacemaker/cib/cib.xml";

const REPLACE: &str = "cibadmin --replace --scope configuration --xml-pipe";

/// Waits until Pacemaker has no actions left.
pub(super) const WAIT: &str = "crm_resource --wait --timeout 600s";

pub(super) fn live_cib(host: &Host) -> Result<Cib, Error> {
    let text = host.run("read Pacemaker's CIB", "cibadmin --query")?;
    cib::parse("Pacemaker's CIB", text.as_bytes())
}

pub(super) fn saved_cib(host: &Host) -> Result<Cib, Error> {
    let text = host.run("read Pacemaker's saved CIB", &format!("cat {SAVED_CIB}"))?;
    cib::parse(SAVED_CIB, text.as_bytes())
}

pub(super) fn enter_maintenance(host: &Host) -> Result<(), Error> {
    let script = format!("crm_attribute -t crm_config -n maintenance-mode -v true && {WAIT}");
    host.run("put Pacemaker into maintenance mode", &script).map(drop)
}

pub(super) fn leave_maintenance(host: &Host) -> Result<(), Error> {
    let script = "crm_attribute -t crm_config -n maintenance-mode -D";
    host.run("end Pacemaker's maintenance mode", script).map(drop)
}

/// Checks a configuration against Pacemaker's schema, on a copy of its saved CIB.
pub(super) fn validate_config(host: &Host, config: &Config) -> Result<(), Error> {
    let script = format!(
        "copy=$(mktemp) || exit; trap 'rm -f \"$copy\"' EXIT\n\
         cp {SAVED_CIB} \"$copy\" && CIB_file=$copy {REPLACE}"
    );
    let purpose = "get Pacemaker to accept the changes made under Rota";
    host.run_with_input(purpose, &script, &xml::write_config(config)).map(drop)
}

pub(super) fn replace_config(host: &Host, config: &Config) -> Result<(), Error> {
    let purpose = "update Pacemaker's configuration";
    host.run_with_input(purpose, REPLACE, &xml::write_config(config)).map(drop)
}

/// Whether the member `name` has joined Pacemaker's controller group.
pub(super) fn has_joined(cib: &Cib, name: &str) -> bool {
    cib.status.nodes.iter().any(|it| it.uname == name && it.join.as_deref() == Some("member"))
}

/// The members, with the addresses that Corosync really uses: its file may hold host names, or no node list.
pub(super) fn members(cib: &Cib) -> Result<Vec<Host>, Error> {
    let local = Host::local();
    let own_name = local.run("read Pacemaker's node name", "crm_node --name")?;
    let keys = local.run("read Corosync's members", "corosync-cmapctl runtime.members.")?;
    let addresses = addresses_by_node_id(&keys);
    let host = |name: &str| {
        let entry = cib.config.nodes.iter().find(|node| node.uname == name);
        Host {
            name: name.to_owned(),
            addresses: entry
                .and_then(|it| addresses.get(it.id.as_str()))
                .cloned()
                .unwrap_or_default(),
            is_local: name == own_name,
        }
    };
    Ok(hosts::member_names(&cib.config).map(host).collect())
}

/// Parses lines such as `runtime.members.1.ip (str) = r(0) ip(10.0.0.1) r(1) ip(10.1.0.1)`.
fn addresses_by_node_id(keys: &str) -> BTreeMap<&str, Vec<IpAddr>> {
    let entries = keys.lines().filter_map(|line| {
        let (id, value) = line.strip_prefix("runtime.members.")?.split_once(".ip ")?;
        let addresses = value.split("ip(").skip(1);
        Some((id, addresses.filter_map(|it| it.split(')').next()?.parse().ok()).collect()))
    });
    entries.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_listed_in_link_order() {
        let keys = "runtime.members.7.config_version (u64) = 0\n\
                    runtime.members.7.ip (str) = r(0) ip(10.0.0.7) r(1) ip(fd00::7) \n";
        let expected = ["10.0.0.7", "fd00::7"].map(|it| it.parse().unwrap()).to_vec();
        assert_eq!(addresses_by_node_id(keys), BTreeMap::from([("7", expected)]));
    }
}
