//! Releases, tenant networks, compute hosts, volumes and the other services of a whole cloud.

use rota_topology::{DeploymentPlan, Migration, Topology, example, generate, migrations, warnings};
use rota_types::oslo_config::Config;

use crate::settings::{commands, file, plan};
use crate::spec::haproxy_errors;

const NOVA: &str = "/etc/nova/nova.conf.d/60-rota.conf";
const NEUTRON: &str = "/etc/neutron/neutron.conf.d/60-rota.conf";
const COMPUTES: (&str, &str) = (
    "[hosts]\n",
    "[hosts]\ncompute = { names = 'cmp1', addresses = '10.3.1.71', bmcs = '10.3.9.71' }\n",
);

fn options(plan: &DeploymentPlan, host: &str, path: &str) -> Config {
    Config::parse([&*plan
        .files
        .iter()
        .find(|file| file.host == host && file.path == path)
        .unwrap()
        .text])
}

#[test]
fn queues_follow_the_releases() {
    let zed = plan(&[], "");
    for (releases, is_replicated, permits_transient) in [
        ("\"2023.2\"", false, false),
        ("\"Zed\"\nrabbitmq-release = \"4.3\"", false, true),
        ("2024.1\nrabbitmq-release = 4", true, false),
    ] {
        let plan = plan(&[("\"zed\"", releases)], "");
        let nova = file(&plan, NOVA);
        assert_eq!(nova.text.contains("rabbit_transient_quorum_queue = true"), is_replicated);
        assert_eq!(
            migrations(&file(&zed, NOVA).text, nova) == [Migration::QueueType],
            is_replicated
        );
        assert_eq!(
            file(&plan, "/etc/rabbitmq/rabbitmq.conf").text.contains("transient_nonexcl"),
            permits_transient
        );
    }
}

#[test]
fn each_service_reuses_queue_names_of_its_own() {
    let plan = plan(&[("zed", "2024.1")], "");
    let rabbit = |host, path, name| {
        options(&plan, host, path).get("oslo_messaging_rabbit", name).unwrap().to_owned()
    };
    assert_eq!(rabbit("ctl1", NOVA, "use_queue_manager"), "true");
    let names = [("ctl1", NOVA), ("ctl2", NOVA), ("ctl1", NEUTRON)]
        .map(|(host, path)| rabbit(host, path, "hostname"));
    assert_eq!(names, ["ctl1-nova", "ctl2-nova", "ctl1-neutron"]);
    let defaults = &file(&plan, "/etc/default/nova-api-metadata").text;
    assert!(defaults.ends_with("__PROCESSNAME=nova-api-metadata\n"), "{defaults}");
    let heat = options(&plan, "ctl1", "/etc/heat/heat.conf.d/60-rota.conf");
    assert_eq!(heat.get("oslo_concurrency", "lock_path"), Some("/var/lib/heat/tmp"));
}

#[test]
fn apache_serves_the_apis_that_have_lost_their_programs() {
    for (distribution, path) in
        [("ubuntu", "/etc/apache2/ports.conf"), ("rhel", "/etc/httpd/conf.d/60-rota.conf")]
    {
        for (release, heat, glance) in
            [("2025.1", false, false), ("2025.2", true, false), ("2026.2", true, true)]
        {
            let plan = plan(&[("debian", distribution), ("zed", release)], "");
            for (unit, port, is_in_apache) in [
                ("heat-api", 8004, heat),
                ("heat-api-cfn", 8000, heat),
                ("glance-api", 9292, glance),
            ] {
                let listens = file(&plan, path).text.contains(&format!("10.3.1.11:{port}\n"));
                let has_unit = commands(&plan).contains(&format!("{unit} op start"));
                assert_eq!((listens, has_unit), (is_in_apache, !is_in_apache), "{release} {unit}");
            }
        }
    }
}

#[test]
fn releases_that_no_test_has_run_get_a_warning() {
    for (distribution, release, is_tested) in [
        ("debian", "zed", true),
        ("debian", "2025.1", true),
        ("debian", "2024.2", false),
        ("ubuntu", "2025.1", false),
    ] {
        let spec =
            example(Topology::Collapsed).replace("debian", distribution).replace("zed", release);
        let found = warnings(Topology::Collapsed, &spec).unwrap().concat();
        assert_eq!(found.contains(&format!("no test has run OpenStack {release} ")), !is_tested);
        assert_eq!(found.is_empty(), is_tested, "{found}");
    }
}

#[test]
fn ovns_metadata_agent_comes_with_the_key() {
    let ovn = "[neutron]\nbackend = 'ovn'\n[compute]\nremote = true\nmanaged = true";
    let unit = "systemd:neutron-ovn-metadata-agent ";
    assert!(!commands(&plan(&[COMPUTES], ovn)).contains(unit));
    let plan = plan(&[COMPUTES, ("horizon = ", "metadata = 'a$b'\nhorizon = ")], ovn);
    assert!(commands(&plan).contains(unit));
    let (agent, nova) = (options(&plan, "cmp1", NEUTRON), options(&plan, "ctl1", NOVA));
    assert_eq!(agent.get("DEFAULT", "nova_metadata_host"), Some("10.3.1.100"));
    let secret = agent.get("DEFAULT", "metadata_proxy_shared_secret").unwrap();
    assert_eq!(nova.get("neutron", "metadata_proxy_shared_secret"), Some(secret));
}

#[test]
fn the_guard_covers_the_database_broker_cache_and_ovn() {
    for (backend, has_ovn) in [("ovs", false), ("ovn", true)] {
        let text = commands(&plan(&[], &format!("[neutron]\nbackend = '{backend}'")));
        let guard = text.lines().find(|line| line.contains("ocf:rota:connection-guard")).unwrap();
        let ports: Vec<&str> = guard.split([' ', ',', '=']).collect();
        let covered = ["3306", "5672", "11211", "6641", "6642"].map(|port| ports.contains(&port));
        assert_eq!(covered, [true, true, true, has_ovn, has_ovn], "{guard}");
    }
}

#[test]
fn neutrons_units_follow_the_release() {
    for (distribution, release, expected) in [
        ("debian", "zed", "api rpc-server"),
        ("debian", "2025.1", "api rpc-server periodic-workers ovn-maintenance-worker"),
        ("ubuntu", "2025.1", "server"),
        ("rhel", "2026.2", "rpc-server periodic-workers ovn-maintenance-worker"),
    ] {
        let text = commands(&plan(
            &[("debian", distribution), ("zed", release)],
            "[neutron]\nbackend = 'ovn'",
        ));
        let units: Vec<&str> =
            text.split(' ').filter_map(|word| word.strip_prefix("systemd:neutron-")).collect();
        assert_eq!(units.join(" "), expected);
    }
}

#[test]
fn dvr_runs_routers_on_the_compute_hosts() {
    let plan = plan(
        &[COMPUTES],
        "[tenant-networks]\ndvr = true\n[compute]\nremote = true\nmanaged = true",
    );
    for (host, mode) in [("ctl1", "dvr_snat"), ("cmp1", "dvr")] {
        let neutron = options(&plan, host, NEUTRON);
        assert_eq!(neutron.get("DEFAULT", "agent_mode"), Some(mode));
        assert_eq!(neutron.get("DEFAULT", "nova_metadata_host"), Some("10.3.1.100"));
    }
    assert!(commands(&plan).contains("create compute-neutron-l3-agent systemd:neutron-l3-agent "));
}

#[test]
fn the_process_monitor_gets_every_key_that_it_reads() {
    let plan = plan(
        &[COMPUTES],
        "[compute]\nremote = true\nmanaged = true\n[masakari]\nmonitors = ['process']",
    );
    let list = plan.files.iter().find(|file| file.path.ends_with("rota-processes.yaml")).unwrap();
    for key in ["pre_start", "start", "post_start", "pre_restart", "restart", "post_restart"] {
        assert!(list.text.contains(&format!("\n  {key}_command:")), "{key}");
    }
    assert!(list.text.contains(" restart_command: /usr/bin/pgrep -x nova-compute\n"));
}

#[test]
fn only_the_chosen_roles_stay_off_with_either_device() {
    let spec = example(Topology::Mixed)
        .replace("[71-79]\"", "[71-79]\", bmcs = '10.0.1.[71-79]', outlets = '[11-19]'");
    let spec = spec + "[compute]\nremote = true\n[masakari]\n[fencing]\nnetwork = 'off'";
    let text = commands(&generate(Topology::Mixed, &spec).unwrap());
    let stays_off = |id| {
        let create =
            text.lines().find(|line| line.starts_with(&format!("rota stonith create {id} ")));
        create.unwrap().contains("pcmk_reboot_action=off")
    };
    assert_eq!(
        ["bmc-ctl1", "pdu", "bmc-net1", "bmc-cmp9", "pdu-off"].map(stays_off),
        [false, false, true, true, true]
    );
    assert!(text.contains("level add 2 cmp9 pdu-off\n") && text.contains("level add 2 ctl1 pdu\n"));
}

#[test]
fn active_active_volumes_have_a_cluster_and_locks() {
    let path = "/etc/cinder/cinder-volume.conf.d/60-rota.conf";
    let (before, after) = (plan(&[], ""), plan(&[], "[volumes]\nmode = 'active-active'\n[swift]"));
    let volume = options(&after, "ctl2", path);
    assert_eq!(["cluster", "host"].map(|name| volume.get("DEFAULT", name)), [Some("cloud"), None]);
    assert!(
        file(&after, "/etc/cinder/cinder.conf.d/60-rota.conf")
            .text
            .contains("etcd3+http://10.3.1.100:2379")
    );
    assert_eq!(migrations(&file(&before, path).text, file(&after, path)), [Migration::VolumeHost]);
    let haproxy = file(&after, "/etc/haproxy/haproxy.cfg");
    assert!(haproxy.text.contains("10.3.2.100:8080") && !haproxy.text.contains("10.3.2.100:2379"));
    assert_eq!(haproxy_errors(haproxy), None);
}

#[test]
fn novas_password_is_valid_in_a_cell_url() {
    let nova = options(&plan(&[], "nova = 'a/$#?{b}'"), "ctl1", NOVA);
    assert_eq!(
        nova.get("database", "connection"),
        Some("mysql+pymysql://nova:a%2F%24%23%3F%7Bb%7D@10.3.1.100/nova")
    );
}

#[test]
fn settings_that_cannot_work_are_refused() {
    for (old, new, expected) in [
        ("zed", "yoga", "not a supported OpenStack release"),
        ("[queue]", "[masakari]\n[queue]", "[masakari] needs"),
        ("[queue]", "[compute]\nmanaged = true\n[queue]", "'managed' needs"),
        ("[queue]", "[fencing]\ncompute = 'off'\n[queue]", "fences no compute hosts"),
        ("[queue]", "[tenant-networks]\ndhcp-agents = 0\n[queue]", "is 0"),
        ("[queue]", "[tenant-networks]\n[neutron]\nbackend = 'ovn'\n[queue]", "Open vSwitch"),
        (
            "[queue]",
            "[volumes]\nmode = 'active-active'\n[units]\netcd = false\n[queue]",
            "cannot be omitted",
        ),
        (
            "[queue]",
            "[volumes]\nmode = 'active-active'\n[cinder]\nbackends = 'a'\n[queue]",
            "one name",
        ),
        ("[queue]", "[units]\ncinder-volume = 'cinder-api'\n[queue]", "cannot share"),
        ("[queue]", "[units]\nkeystone = 'haproxy.service'\n[queue]", "cannot share"),
        ("[queue]", "[units]\nmemcached = 'mariadb'\n[queue]", "cannot share"),
        ("horizon = ", "heat = ", "32 characters"),
        ("horizon = \"", "horizon = \"\\n", "printable ASCII"),
    ] {
        let error = generate(Topology::Collapsed, &example(Topology::Collapsed).replace(old, new))
            .unwrap_err();
        assert!(error.wrong.contains(expected) && error.line > 1, "{new}: {error}");
    }
}

#[test]
fn masakari_with_rebooted_compute_hosts_gets_a_warning() {
    let warns = |action: &str| {
        let spec = example(Topology::Collapsed).replace(COMPUTES.0, COMPUTES.1);
        let spec =
            format!("{spec}[compute]\nremote = true\n[masakari]\n[fencing]\ncompute = '{action}'");
        warnings(Topology::Collapsed, &spec).unwrap().concat().contains("does not evacuate")
    };
    assert_eq!(["reboot", "off"].map(warns), [true, false]);
}
