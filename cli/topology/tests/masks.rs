//! Which units are kept from starting as a dependency of another unit.

use rota_topology::check::UnitFileState;
use rota_topology::{MaskChange, Topology, example, generate, maskable_units};

/// The units that are masked if none is masked, and those that are unmasked if all are.
fn changes(topology: Topology, spec: &str, host: &str) -> [String; 2] {
    let units = maskable_units(topology, spec, host).unwrap();
    [(UnitFileState::Disabled, MaskChange::Mask), (UnitFileState::Masked, MaskChange::Unmask)].map(
        |(state, change)| {
            let changed = units.iter().filter(|unit| unit.mask_change(state) == Some(change));
            changed.map(|unit| unit.name.as_str()).collect::<Vec<_>>().join(" ")
        },
    )
}

fn with_rota_agents(topology: Topology) -> String {
    example(topology).replace("agents = \"upstream\"", "agents = \"rota\"")
}

fn with_database(kind: &str, more: &str) -> String {
    example(Topology::Collapsed)
        .replace("kind = \"galera\"", &format!("kind = \"{kind}\"\n{more}"))
        .replace("sst = \"mariabackup\"", "")
        .replace("[vips]", "[vips]\ndatabase = \"10.3.1.101\"")
}

#[test]
fn a_unit_is_masked_unless_the_cluster_starts_it() {
    let (upstream, rota) = (example(Topology::Collapsed), with_rota_agents(Topology::Collapsed));
    for (spec, expected) in [
        (upstream.to_owned(), ["mariadb", "haproxy rabbitmq-server keystone cinder-volume"]),
        (rota.clone(), ["haproxy mariadb rabbitmq-server cinder-volume", "keystone"]),
        (
            format!("{rota}[volumes]\nmode = 'active-active'"),
            ["haproxy mariadb rabbitmq-server", "keystone cinder-volume"],
        ),
        (
            with_database("shared", "device = '/dev/a'"),
            ["", "haproxy mariadb rabbitmq-server keystone cinder-volume"],
        ),
        (
            format!("{upstream}[units]\nkeystone = 'apache2'\nmariadb = 'mysql'"),
            ["mysql keystone", "haproxy rabbitmq-server cinder-volume"],
        ),
        (
            format!("{upstream}[units]\nkeystone = 'keystone.service'"),
            ["mariadb", "haproxy rabbitmq-server keystone.service cinder-volume"],
        ),
        (
            format!("{upstream}[units]\nkeystone = false"),
            ["mariadb", "haproxy rabbitmq-server cinder-volume"],
        ),
    ] {
        assert_eq!(changes(Topology::Collapsed, &spec, "ctl1"), expected, "{spec}");
    }
}

#[test]
fn only_dependencies_are_masked_on_the_hosts_of_other_tiers() {
    let spec = with_rota_agents(Topology::Mixed);
    for (host, masked) in [
        ("net1", "mariadb rabbitmq-server keystone"),
        ("cmp1", "mariadb rabbitmq-server keystone"),
        ("lb1", "haproxy mariadb rabbitmq-server keystone"),
        ("vol1", "cinder-volume mariadb rabbitmq-server keystone"),
    ] {
        assert_eq!(changes(Topology::Mixed, &spec, host), [masked, ""], "{host}");
    }
}

#[test]
fn an_active_passive_database_starts_only_on_its_mounted_disk() {
    for (spec, expected_hosts) in [
        (with_database("shared", "device = '/dev/a'"), 3),
        (with_database("drbd", "device = '/dev/a'"), 3),
        (example(Topology::Collapsed).to_owned(), 0),
    ] {
        let files = generate(Topology::Collapsed, &spec).unwrap().files;
        let conditions = files.iter().filter(|file| {
            file.path == "/etc/systemd/system/mariadb.service.d/60-rota.conf"
                && file.text.ends_with("[Unit]\nConditionPathIsMountPoint=/var/lib/mysql\n")
        });
        assert_eq!(conditions.count(), expected_hosts, "{spec}");
    }
}
