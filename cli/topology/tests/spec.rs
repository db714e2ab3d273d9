//! Tests the generated output and the error messages.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use rota_test_programs::skip;
use rota_topology::{DeploymentPlan, GeneratedFile, Topology, example, generate};

/// Renders a whole plan as text.
fn render_plan(plan: &DeploymentPlan) -> String {
    let mut text = String::new();
    for cluster in &plan.clusters {
        text += &format!("== {}: {}\n", cluster.name, cluster.members.join(" "));
        cluster.commands.iter().for_each(|command| text += &format!("{command}\n"));
    }
    for file in &plan.files {
        // Print a file that is identical on several hosts only once.
        let is_known = |other: &&GeneratedFile| other.path == file.path;
        match plan.files.iter().find(is_known) {
            Some(first) if first != file && first.text == file.text => {
                text += &format!("== {}:{}: as {}'s\n", file.host, file.path, first.host);
            }
            _ => text += &format!("== {}:{}\n{}", file.host, file.path, file.text),
        }
    }
    plan.notes.iter().for_each(|note| text += &format!("== {note}\n"));
    text
}

/// Compares with a golden file. `ROTA_BLESS=1` rewrites the file, for review as a diff.
fn assert_matches_golden(name: &str, text: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(name);
    if std::env::var_os("ROTA_BLESS").is_some() {
        std::fs::write(&path, text).expect("a golden file");
    }
    let golden = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(golden == text, "{name} has changed: ROTA_BLESS=1 writes it anew\n{text}");
}

#[test]
fn examples_match_their_golden_files() {
    for topology in Topology::ALL {
        let plan = generate(topology, example(topology)).unwrap();
        assert_matches_golden(&format!("{}.txt", topology.name()), &render_plan(&plan));
    }
}

/// The cluster members that `topology` produces from another topology's example.
fn members(topology: Topology, spec: Topology) -> Vec<String> {
    let plan = generate(topology, example(spec)).expect("a plan");
    plan.clusters.iter().map(|cluster| cluster.members.join(" ")).collect()
}

#[test]
fn one_spec_serves_several_topologies() {
    use Topology::{Collapsed, Mixed, Segregated};
    assert_eq!(members(Collapsed, Mixed), ["ctl1 ctl2 ctl3"]);
    assert_eq!(members(Collapsed, Segregated), ["ctl1 ctl2 ctl3"]);
    assert_eq!(members(Mixed, Collapsed), ["ctl1 ctl2 ctl3"]);
    // Two hosts are too few for a cluster.
    assert!(generate(Segregated, example(Mixed)).is_err());
}

#[test]
fn rota_agents_match_their_golden_file() {
    let spec = example(Topology::Collapsed).replace("agents = \"upstream\"", "agents = \"rota\"");
    assert_matches_golden(
        "collapsed-rota.txt",
        &render_plan(&generate(Topology::Collapsed, &spec).unwrap()),
    );
}

/// Each case replaces one string in an example. The golden file has the line, the error and the remedy.
#[test]
fn errors_match_their_golden_file() {
    use Topology::{Collapsed, Mixed};
    let cases = [
        (Collapsed, "[vips]", "[vipz]"),
        (Collapsed, "keystone", "keystoned"),
        (Collapsed, "\"cloud\"", "cloud"),
        (Collapsed, "\"cloud\"", "\"my cloud\""),
        (Collapsed, "ctl[1-3]", "ctl[1-2]"),
        (Collapsed, "ctl[1-3]", "ctl[1-"),
        (Collapsed, "[11-13]\", bmcs", "[11,11,12]\", bmcs"),
        (Collapsed, "internal = \"10.3.1.100\"", "inner = \"10.3.1.100\""),
        (Collapsed, "10.3.2.100", "10.4.2.100"),
        (Collapsed, "10.3.2.100", "10.3.2.255"),
        (Collapsed, "10.3.1.100", "10.3.1.11"),
        (Collapsed, "10.3.1.100", "10.3.1.300"),
        (Collapsed, "10.3.1.0/24", "10.3.1.0"),
        (Collapsed, "control =", "compute ="),
        (Collapsed, ", bmcs = \"10.0.1.[11-13]\"", ""),
        (Collapsed, "\"galera\"", "\"shared\""),
        (Collapsed, "[database]", "[units]\nneutron = \"neutron-server\"\n[database]"),
        (Collapsed, "\"ctl[1-3]\"", "[\"ctl1\", \"ctl2 ctl3\"]"),
        (Collapsed, "\"ctl[1-3]\"", "{ first = \"ctl1\" }"),
        (Collapsed, "\"rota\"\npassword", "\"rota\\nroot\"\npassword"),
        (Collapsed, "cipher =", "\"cipher suite\" ="),
        (Collapsed, "[queue]", "provider-options = { gcache.size = \"1G\\\"; x\" }\n[queue]"),
        (Collapsed, "[queue]", "[units]\nhaproxy = false\n[queue]"),
        (Collapsed, "[queue]", "[units]\nkeystone = true\n[queue]"),
        (Collapsed, "[queue]", "[tls]\nouter = \"/etc/a.pem\"\n[queue]"),
        (Collapsed, "[queue]", "[tls]\npublic = \"/etc/a.pem verify none\"\n[queue]"),
        (Collapsed, "[queue]", "[cinder]\nbackends = [\"a]\"]\n[queue]"),
        (Collapsed, "[queue]", "[cinder]\nhost = \"a\\nb\"\n[queue]"),
        (Collapsed, "[queue]", "[timeouts]\nstart = \"soon\"\n[queue]"),
        (Collapsed, "[queue]", "[timeouts]\nstart = -1\n[queue]"),
        (Collapsed, "[queue]", "[timeouts]\nmonitor = 0\n[queue]"),
        (Collapsed, "[queue]", "[timeouts]\ndrain = 90\n[queue]"),
        (Collapsed, "[queue]", "[services.keystoen]\ntimeouts.start = 300\n[queue]"),
        (Collapsed, "[queue]", "[services.manila-api]\ntimeouts.start = 300\n[queue]"),
        (Collapsed, "[queue]", "[services.galera]\nrole = \"control\"\n[queue]"),
        (Collapsed, "[queue]", "[services.keystone]\nport = 5001\n[queue]"),
        (Collapsed, "[queue]", "[services.heat-engine]\ncheck = \"/\"\n[queue]"),
        (Collapsed, "[queue]", "[services.mine]\nrole = \"control\"\nport = 5000\n[queue]"),
        (Collapsed, "[queue]", "[append]\n\"/etc/passwd\" = \"x\"\n[queue]"),
        (Collapsed, "database = \"CHANGE-ME", "database = \"p@ss"),
        (Collapsed, "rabbitmq = \"CHANGE-ME", "rabbitmq = \"a/b"),
        (Collapsed, "rabbitmq =", "rabbit ="),
        (Mixed, "\"[4-5]\"", "\"4;ctl1:5 6\""),
        (Collapsed, "type = \"quorum\"", ""),
        (Collapsed, "sst = \"mariabackup\"", ""),
        (Collapsed, "release =", "#"),
        (Collapsed, "horizon =", "#"),
        (Mixed, "\"[4-5]\"", "\"4,14 5,15\""),
        (Mixed, "\"[4-5]\"", "\"[4-5]\", second-outlets = \"[4-5]\""),
        (Mixed, "\"[4-5]\"", "\"[4-5]\", second-outlets = 14"),
        (Mixed, "options =", "second-address = \"10.0.1.251\"\noptions ="),
        (Mixed, "options =", "second-address = \"10.0.1.250\"\noptions ="),
        (Mixed, "network = {", "database = {"),
        (Mixed, ", outlets = \"[4-5]\"", ""),
        (Mixed, "outlets = \"[4-5]\"", "outlets = \"[1-2]\""),
        (Mixed, "\"lb[1-2]\"", "\"CTL[1-2]\""),
    ];
    let mut text = String::new();
    for (topology, right, wrong) in cases {
        let spec = example(topology);
        assert!(spec.contains(right), "the example has no {right}");
        let error = generate(topology, &spec.replacen(right, wrong, 1)).unwrap_err();
        let (shown, line) = (wrong.replace('\n', " "), error.line);
        text += &format!("{right} -> {shown}\n    line {line}: {error}\n");
    }
    assert_matches_golden("mistakes.txt", &text);
}

#[test]
fn even_member_count_gets_a_warning() {
    // One host less for the balancers leaves eight.
    let spec = example(Topology::Mixed)
        .replace("lb[1-2]", "lb1")
        .replace("10.3.1.[21-22]", "10.3.1.21")
        .replace("10.0.1.[21-22]", "10.0.1.21")
        .replace("[4-5]", "4");
    let warnings = rota_topology::warnings(Topology::Mixed, &spec).unwrap();
    assert!(
        matches!(&warnings[..], [one] if one.starts_with("'cloud' has 8 members")),
        "{warnings:?}"
    );
}

/// HAProxy's errors and warnings for a generated file, or `None` if it is valid.
pub fn haproxy_errors(file: &GeneratedFile) -> Option<String> {
    let mut child = match Command::new("haproxy")
        .args(["-c", "-dW", "-L", &file.host, "-f", "/dev/stdin"])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
    {
        Ok(child) => child,
        Err(error) => {
            skip::missing(&format!("could not run haproxy: {error}"));
            return None;
        }
    };
    let mut input = child.stdin.take().expect("a pipe");
    input.write_all(file.text.as_bytes()).expect("it reads");
    drop(input);
    let output = child.wait_with_output().expect("its end");
    (!output.status.success()).then(|| String::from_utf8_lossy(&output.stderr).into_owned())
}

#[test]
fn haproxy_accepts_the_generated_configuration() {
    for topology in Topology::ALL {
        for agents in ["upstream", "rota"] {
            let spec = example(topology).replace("\"upstream\"", &format!("\"{agents}\""));
            let plan = generate(topology, &spec).unwrap();
            let is_proxy = |file: &&GeneratedFile| file.path.ends_with("haproxy.cfg");
            let proxy = plan.files.iter().find(is_proxy).unwrap();
            assert_eq!(haproxy_errors(proxy), None);
        }
    }
}

#[test]
fn database_kinds_match_their_golden_files() {
    for (kind, more) in [
        ("replication", "password = \"CHANGE-ME\""),
        ("shared", "device = \"/dev/disk/by-id/scsi-1\""),
        ("drbd", "device = \"/dev/vg/database\""),
    ] {
        let spec = example(Topology::Collapsed)
            .replace("kind = \"galera\"", &format!("kind = \"{kind}\"\n{more}"))
            .replace("sst = \"mariabackup\"", "")
            .replace("[vips]", "[vips]\ndatabase = \"10.3.1.101\"");
        let plan = generate(Topology::Collapsed, &spec).unwrap();
        let limits_retransmissions = plan.files.iter().any(|it| it.text.contains("tcp_retries2"));
        assert_eq!(limits_retransmissions, kind == "replication", "{kind}");
        assert_matches_golden(&format!("database-{kind}.txt"), &render_plan(&only_database(plan)));
    }
}

fn only_database(mut plan: DeploymentPlan) -> DeploymentPlan {
    for cluster in &mut plan.clusters {
        cluster.commands.retain(|command| {
            let text = command.to_string();
            !["order set", "tag create"].iter().any(|w| text.contains(w))
                && ["mariadb", "database"].iter().any(|w| text.contains(w))
        });
    }
    plan.files.retain(|file| file.path.contains("mysql") || file.path.contains("drbd"));
    plan
}
