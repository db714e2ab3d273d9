//! The optional parts of a spec, and the files that they produce.

use std::process::Command;

use rota_test_programs::skip;
use rota_topology::{
    DeploymentPlan, GeneratedFile, Migration, Topology, example, generate, migrations, warnings,
};
use rota_types::oslo_config::Config;

use crate::spec::haproxy_errors;

const HAPROXY_CONFIG: &str = "/etc/haproxy/haproxy.cfg";
const CINDER_CONFIG: &str = "/etc/cinder/cinder.conf.d/60-rota.conf";
const CINDER_VOLUME_CONFIG: &str = "/etc/cinder/cinder-volume.conf.d/60-rota.conf";

/// The collapsed example with these replacements and this text at its end.
pub fn plan(replacements: &[(&str, &str)], extra_spec: &str) -> DeploymentPlan {
    let spec = replacements.iter().fold(example(Topology::Collapsed).to_owned(), |spec, (a, b)| {
        assert!(spec.contains(a), "{a}");
        spec.replace(a, b)
    });
    generate(Topology::Collapsed, &(spec + extra_spec)).unwrap()
}

pub fn file<'p>(plan: &'p DeploymentPlan, path: &str) -> &'p GeneratedFile {
    plan.files.iter().find(|file| file.path == path).unwrap_or_else(|| panic!("no {path}"))
}

pub fn commands(plan: &DeploymentPlan) -> String {
    plan.clusters[0].commands.iter().map(|command| format!("{command}\n")).collect()
}

fn haproxy_section<'p>(plan: &'p DeploymentPlan, name: &str) -> &'p str {
    let (_, rest) =
        file(plan, HAPROXY_CONFIG).text.split_once(&format!("listen {name}\n")).unwrap();
    rest.split("\n\n").next().unwrap()
}

#[test]
fn output_is_independent_of_host_order_and_notation() {
    for agents in ["agents = \"upstream\"", "agents = \"rota\""] {
        let agents = ("agents = \"upstream\"", agents);
        let rewritten = [
            agents,
            ("\"ctl[1-3]\"", r#"["ctl3", "ctl[1-2]"]"#),
            ("\"10.3.1.[11-13]\"", r#"["10.3.1.13", "10.3.1.11", "10.3.1.12"]"#),
            ("10.0.1.[11-13]", "10.0.1.[13,11,12]"),
            ("\"10.3.2.100\"", r#"["10.3.2.100"]"#),
            ("\"auto\"", "3"),
        ];
        assert_eq!(plan(&rewritten, ""), plan(&[agents, ("auto", "3")], ""));
    }
}

#[test]
fn drbd_node_ids_follow_the_order_of_the_spec() {
    let replacements = [
        ("ctl[1-3]", "ctl3 ctl1 ctl2"),
        ("\"galera\"", "\"drbd\"\ndevice = \"/dev/sdb\""),
        ("sst = \"mariabackup\"", ""),
        ("[vips]", "[vips]\ndatabase = \"10.3.1.101\""),
    ];
    let plan = plan(&replacements, "");
    assert!(file(&plan, "/etc/drbd.d/database.res").text.contains("on ctl3 {\n        node-id 0;"));
}

#[test]
fn the_former_defaults_need_no_queue_migration_and_get_warnings() {
    let old = example(Topology::Collapsed).split("sst =").next().unwrap();
    let old = old.replace("distribution =", "#").replace(", \"horizon\"", "")
        + "sst = 'rsync'\n[queue]\ntype = 'classic'";
    let warnings = warnings(Topology::Collapsed, &old).unwrap();
    assert_eq!(warnings.len(), 3, "{warnings:?}");
    let plan = generate(Topology::Collapsed, &old).unwrap();
    for file @ GeneratedFile { path, text, .. } in &plan.files {
        assert!(!text.contains("quorum") && !text.contains("mariabackup"), "{path}");
        assert!(file.reader_group().is_none() && !path.contains("apache"), "{path}");
    }
    let earlier = "# Made by 'rota topology generate'.\n[DEFAULT]\nhost = cloud\n";
    let needed = migrations(earlier, file(&plan, CINDER_CONFIG));
    assert_eq!(needed, [Migration::EarlierRelease, Migration::SchedulerNames]);
}

#[test]
fn changes_of_queue_type_and_volume_host_are_announced() {
    let (before, after) =
        (plan(&[("\"quorum\"", "\"classic\"")], ""), plan(&[], "[cinder]\nhost = \"rbd:volumes\""));
    let needed = |path| migrations(&file(&before, path).text, file(&after, path));
    assert_eq!(needed(CINDER_CONFIG), [Migration::QueueType]);
    assert_eq!(needed(CINDER_VOLUME_CONFIG), [Migration::VolumeHost]);
    assert_eq!(needed(HAPROXY_CONFIG), []);
    assert_eq!(warnings(Topology::Collapsed, example(Topology::Collapsed)).unwrap(), [""; 0]);
}

#[test]
fn only_the_volume_service_has_the_shared_name() {
    let plan = plan(&[], "[cinder]\nbackends = [\"ceph\", \"lvm-1\"]");
    assert_eq!(Config::parse([&*file(&plan, CINDER_CONFIG).text]).get("DEFAULT", "host"), None);
    let volume = Config::parse([&*file(&plan, CINDER_VOLUME_CONFIG).text]);
    for (section, name) in
        [("DEFAULT", "host"), ("ceph", "backend_host"), ("lvm-1", "backend_host")]
    {
        assert_eq!(volume.get(section, name), Some("cloud"));
    }
}

#[test]
fn passwords_are_encoded_and_only_in_private_files() {
    let rabbitmq = ("rabbitmq = \"CHANGE-ME", "rabbitmq = \"CHANGE-ME@$ #,\\nü");
    let plan = plan(&[rabbitmq], "cinder = \"pa/$s#1\"");
    let config = Config::parse([&*file(&plan, CINDER_CONFIG).text]);
    let url = "mysql+pymysql://cinder:pa/$$s#1@10.3.1.100/cinder";
    assert_eq!(config.get("database", "connection"), Some(url));
    let broker = "rabbit://openstack:CHANGE-ME%40%24%20%23%2C%0A%C3%BC@10.3.1.11:5672,";
    assert!(config.get("DEFAULT", "transport_url").unwrap().starts_with(broker));
    for file @ GeneratedFile { path, text, .. } in &plan.files {
        assert_eq!(text.contains("CHANGE-ME"), file.reader_group().is_some(), "{path}");
    }
    assert!(!commands(&plan).contains("CHANGE-ME"));
}

#[test]
fn compute_hosts_get_the_queue_settings_but_no_database_password() {
    let plan = generate(Topology::Mixed, example(Topology::Mixed)).unwrap();
    let files: Vec<&GeneratedFile> = plan.files.iter().filter(|file| file.host == "cmp1").collect();
    assert_eq!(files.len(), 3);
    for GeneratedFile { text, .. } in files {
        assert!(text.contains("rabbit_quorum_queue = true") && !text.contains("mysql"), "{text}");
    }
}

#[test]
fn distributions_have_their_own_units_and_paths() {
    let ubuntu = plan(&[("= \"debian\"", "= \"ubuntu\"")], "");
    let ports = [5000, 8778, 8776, 80].map(|port| format!("Listen 10.3.1.11:{port}\n")).concat();
    assert!(file(&ubuntu, "/etc/apache2/ports.conf").text.ends_with(&ports));
    assert_eq!(commands(&ubuntu).matches("systemd:apache2 ").count(), 1);
    for unit in ["keystone", "cinder-api", "nova-api-metadata", "neutron-rpc-server"] {
        assert!(!commands(&ubuntu).contains(&format!("systemd:{unit} ")), "{unit}");
    }
    let rhel = plan(&[("= \"debian\"", "= \"rhel\"")], "");
    for unit in ["httpd", "openstack-nova-api", "neutron-server", "openstack-cinder-volume"] {
        assert_eq!(commands(&rhel).matches(&format!("systemd:{unit} ")).count(), 1, "{unit}");
    }
    assert!(file(&rhel, "/etc/my.cnf.d/zz-rota.cnf").text.contains("/usr/lib64/galera/"));
    assert!(rhel.files.iter().all(|file| !file.path.starts_with("/etc/default")));
}

#[test]
fn services_can_be_omitted_added_and_adjusted() {
    let plan = plan(
        &[],
        r#"
[neutron]
backend = "ovn"
[units]
nova-novncproxy = false
heat-engine = ""
barbican = "barbican-api"
[timeouts]
start = "5min"
[services.keystone]
timeouts = { stop = 150, request = 30 }
haproxy = ["maxconn 500"]
[services.barbican]
role = "control"
port = 9311
public = false
check = "/healthcheck"
"#,
    );
    let commands = commands(&plan);
    for absent in ["novncproxy", "heat-engine", "-agent"] {
        assert!(!commands.contains(absent), "{absent}");
    }
    assert!(commands.contains("systemd:keystone op start timeout=300s op stop timeout=150s"));
    assert!(commands.contains("systemd:barbican-api op start timeout=300s op stop timeout=100s"));
    let (keystone, barbican) =
        (haproxy_section(&plan, "keystone"), haproxy_section(&plan, "barbican"));
    assert!(keystone.contains("timeout server 30s\n") && keystone.contains("maxconn 500\n"));
    assert!(barbican.contains("bind 10.3.1.100:9311\n") && !barbican.contains("10.3.2.100"));
    assert_eq!(haproxy_errors(file(&plan, HAPROXY_CONFIG)), None);
}

#[test]
fn appended_text_survives_and_reloads_haproxy() {
    let own = [("agents = \"upstream\"", "agents = \"rota\"")];
    let stats = "listen stats\n    bind 127.0.0.1:8404\n    stats enable\n";
    let appended = plan(&own, &format!("[append]\n\"{HAPROXY_CONFIG}\" = {stats:?}"));
    assert!(file(&appended, HAPROXY_CONFIG).text.ends_with(stats));
    assert_eq!(haproxy_errors(file(&appended, HAPROXY_CONFIG)), None);
    assert_ne!(commands(&appended), commands(&plan(&own, "")));
}

#[test]
fn haproxy_accepts_tls_on_a_vip() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("public.pem").display().to_string();
    let mut openssl = Command::new("openssl");
    openssl.args(
        "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a".split(' '),
    );
    if openssl.args(["-out", &path, "-keyout", &format!("{path}.key")]).output().is_err() {
        skip::missing("openssl is not installed");
        return;
    }
    let plan = plan(&[], &format!("[tls]\npublic = \"{path}\""));
    let binds = format!("    bind 10.3.1.100:5000\n    bind 10.3.2.100:5000 ssl crt {path}\n");
    assert!(haproxy_section(&plan, "keystone").starts_with(&binds));
    assert!(haproxy_section(&plan, "apache2").contains("bind 10.3.2.100:443 ssl"));
    assert!(file(&plan, CINDER_CONFIG).text.contains("enable_proxy_headers_parsing = true"));
    assert_eq!(haproxy_errors(file(&plan, HAPROXY_CONFIG)), None);
}

#[test]
fn no_service_start_is_ordered_after_rabbitmq() {
    let commands = commands(&plan(&[], ""));
    let start_order = commands.lines().find(|line| line.contains("id=start-order")).unwrap();
    assert!(start_order.contains("keystone-clone") && !start_order.contains("rabbitmq"));
}

#[test]
fn schedulers_start_after_the_volume_service_of_their_own_cluster() {
    let has_order = |topology| {
        let spec = example(topology).replace("agents = \"upstream\"", "agents = \"rota\"");
        let clusters = generate(topology, &spec).unwrap().clusters;
        let order = "start cinder-volume then start cinder-scheduler-clone kind=Optional";
        let mut commands = clusters.iter().flat_map(|cluster| &cluster.commands);
        commands.any(|command| command.to_string().contains(order))
    };
    assert!(has_order(Topology::Collapsed) && has_order(Topology::Mixed));
    assert!(!has_order(Topology::Segregated));
}

#[test]
fn compute_hosts_become_fenced_remote_nodes_that_run_no_service() {
    let hosts = "[hosts]\ncompute = { names = 'cmp[1-2]', addresses = '10.3.1.[71-72]', bmcs = '10.3.9.[71-72]' }\n";
    assert!(!commands(&plan(&[("[hosts]\n", hosts)], "")).contains("cmp1"));
    let text = commands(&plan(&[("[hosts]\n", hosts)], "[compute]\nremote = true\n"));
    assert!(
        text.contains("resource create cmp2 ocf:pacemaker:remote server=10.3.1.72\n"),
        "{text}"
    );
    assert!(text.contains("stonith create bmc-cmp2 "), "{text}");
    let services =
        text.lines().find_map(|line| line.strip_prefix("rota tag create topology ")).unwrap();
    for id in services.split(' ').filter(|id| *id != "connection-guard-clone") {
        assert!(
            text.contains(&format!("location {id} rule resource-discovery=never score=-INFINITY")),
            "{id}"
        );
    }
}
