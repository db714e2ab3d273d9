//! Applies each spec in docs/openstack, and compares the placement with Pacemaker's.

use std::fs;
use std::path::Path;
use std::process::Command;

use rota_test_programs::skip;

const TOPOLOGIES: [&str; 3] = ["collapsed", "mixed", "segregated"];

fn doc_page(name: &str) -> String {
    let pages = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/openstack");
    fs::read_to_string(pages.join(format!("{name}.md"))).expect("it is there")
}

/// The documented spec, with real passwords.
fn documented_spec(name: &str) -> String {
    documented_example(name).replace("CHANGE-ME", "secret")
}

fn documented_example(name: &str) -> String {
    let page = doc_page(name);
    let (_, rest) = page.split_once("```toml\n").expect("a spec");
    rest.split_once("```").expect("its end").0.to_owned()
}

/// Runs a command that must succeed, and returns its output.
fn run_ok(program: &str, args: &[&str]) -> String {
    let output = Command::new(program).args(args).output().expect("it is there");
    let (out, errors) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{program} {}\n{out}{errors}", args.join(" "));
    out.into_owned()
}

fn run_rota(args: &[&str]) -> String {
    run_ok(env!("CARGO_BIN_EXE_rota"), args)
}

fn write_spec(directory: &Path, name: &str) -> String {
    let path = directory.join("spec.toml");
    fs::write(&path, documented_spec(name)).expect("a spec");
    path.display().to_string()
}

/// A file with a cluster of these members, all there and nothing configured.
fn write_empty_cib(directory: &Path, members: &str) -> String {
    let (mut nodes, mut states) = (String::new(), String::new());
    for (at, name) in members.split(' ').enumerate() {
        let id = at + 1;
        nodes += &format!("<node id=\"{id}\" uname=\"{name}\"/>");
        states += &format!(
            "<node_state id=\"{id}\" uname=\"{name}\" in_ccm=\"true\" crmd=\"online\" join=\"member\" \
             expected=\"member\"/>"
        );
    }
    let path = directory.join("cib.xml");
    let text = format!(
        "<cib crm_feature_set=\"3.16.1\" validate-with=\"pacemaker-3.9\" have-quorum=\"1\" epoch=\"1\" \
         num_updates=\"0\" admin_epoch=\"0\"><configuration><crm_config/><nodes>{nodes}</nodes>\
         <resources/><constraints/></configuration><status>{states}</status></cib>"
    );
    fs::write(&path, text).expect("it is there");
    path.display().to_string()
}

#[test]
fn documented_specs_match_the_output_of_topology_example() {
    for name in TOPOLOGIES {
        assert_eq!(run_rota(&["topology", "example", name]), documented_example(name));
    }
}

/// Applies a spec to a CIB file. It is forced, because most services are not installed here.
fn apply(name: &str, spec: &str, cib: &str) -> String {
    run_rota(&["-f", cib, "topology", "generate", name, "--spec", spec, "--apply", "--force"])
}

#[test]
fn each_spec_is_applied_once_and_placed_as_by_pacemaker() {
    let directory = tempfile::tempdir().unwrap();
    for name in TOPOLOGIES {
        let path = write_spec(directory.path(), name);
        let plan = run_rota(&["topology", "generate", name, "--spec", &path]);
        let headings = plan.lines().filter_map(|line| line.strip_prefix("# The cluster "));
        let members: Vec<&str> = headings.map(|line| line.split_once(": ").unwrap().1).collect();
        assert_eq!(members.len(), if name == "segregated" { 5 } else { 1 });
        for members in members {
            let cib = write_empty_cib(directory.path(), members);
            assert!(apply(name, &path, &cib).contains("new: topology"));
            assert_placement_matches_pacemaker(&cib);
            assert!(apply(name, &path, &cib).contains("nothing to change"));
        }
    }
}

#[test]
fn reapplying_keeps_user_changes() {
    let directory = tempfile::tempdir().unwrap();
    let path = write_spec(directory.path(), "collapsed");
    let cib = write_empty_cib(directory.path(), "ctl1 ctl2 ctl3");
    apply("collapsed", &path, &cib);
    run_rota(&["-f", &cib, "resource", "disable", "topology"]);
    run_rota(&["-f", &cib, "resource", "create", "mine", "ocf:heartbeat:Dummy", "--force"]);
    run_rota(&["-f", &cib, "resource", "meta", "vip-public", "priority=5"]);
    run_rota(&["-f", &cib, "resource", "meta", "cinder-volume", "migration-threshold=9"]);
    run_rota(&["-f", &cib, "resource", "update", "galera", "check_user=monitor", "--force"]);
    let before = fs::read_to_string(&cib).unwrap();
    let output = apply("collapsed", &path, &cib);
    assert!(output.contains("nothing to change"), "{output}");
    assert_eq!(fs::read_to_string(&cib).unwrap(), before);
}

#[test]
fn a_dry_run_says_what_would_change_and_writes_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let path = write_spec(directory.path(), "collapsed");
    let cib = write_empty_cib(directory.path(), "ctl1 ctl2 ctl3");
    apply("collapsed", &path, &cib);
    let before = fs::read_to_string(&cib).unwrap();
    fs::write(&path, documented_spec("collapsed").replace("10.3.2.100", "10.3.2.109")).unwrap();
    let output = directory.path().join("files");
    let args = format!(
        "-f {cib} topology generate collapsed --spec {path} --apply --force --dry-run --output {}",
        output.display()
    );
    let messages = run_rota(&args.split(' ').collect::<Vec<_>>());
    for part in ["would write", "changed: vip-public", "10.3.2.100", "10.3.2.109"] {
        assert!(messages.contains(part), "{part}: {messages}");
    }
    assert!(!output.exists());
    assert_eq!(fs::read_to_string(&cib).unwrap(), before);
}

#[test]
fn reapplying_keeps_members_added_to_a_generated_group() {
    let directory = tempfile::tempdir().unwrap();
    let path = write_spec(directory.path(), "collapsed");
    let shared = documented_spec("collapsed")
        .replace("kind = \"galera\"", "kind = \"shared\"\ndevice = \"/dev/first\"")
        .replace("sst = \"mariabackup\"", "")
        .replace("[vips]", "[vips]\ndatabase = \"10.3.1.101\"");
    fs::write(&path, &shared).unwrap();
    let cib = write_empty_cib(directory.path(), "ctl1 ctl2 ctl3");
    apply("collapsed", &path, &cib);
    run_rota(&["-f", &cib, "resource", "create", "mine", "ocf:heartbeat:Dummy", "--force"]);
    let add = ["resource", "group", "add", "database", "mine", "--after", "database-disk"];
    run_rota(&[&["-f", &cib], &add[..]].concat());
    let before = fs::read_to_string(&cib).unwrap();
    let output = apply("collapsed", &path, &cib);
    assert!(
        output.contains("mine in database") && output.contains("nothing to change"),
        "{output}"
    );
    assert_eq!(fs::read_to_string(&cib).unwrap(), before);
    fs::write(&path, shared.replace("/dev/first", "/dev/second")).unwrap();
    assert!(apply("collapsed", &path, &cib).contains("changed: database"));
    let after = fs::read_to_string(&cib).unwrap();
    assert_eq!(after, before.replace("/dev/first", "/dev/second"));
}

#[test]
fn host_lists_in_another_order_are_kept() {
    let directory = tempfile::tempdir().unwrap();
    let path = write_spec(directory.path(), "collapsed");
    let cib = write_empty_cib(directory.path(), "ctl1 ctl2 ctl3");
    apply("collapsed", &path, &cib);
    // As an earlier release wrote it for a spec in this order.
    let unsorted = fs::read_to_string(&cib).unwrap().replace("ctl1,ctl2,ctl3", "ctl3,ctl1,ctl2");
    assert!(unsorted.contains("gcomm://ctl3,"));
    fs::write(&cib, unsorted).unwrap();
    assert!(apply("collapsed", &path, &cib).contains("nothing to change"));
}

#[test]
fn a_new_host_gets_its_fence_device_before_it_joins_and_a_dry_run_shows_restarts() {
    let directory = tempfile::tempdir().unwrap();
    let path = write_spec(directory.path(), "collapsed");
    let cib = write_empty_cib(directory.path(), "ctl1 ctl2 ctl3");
    apply("collapsed", &path, &cib);
    let running = directory.path().join("running.xml").display().to_string();
    run_rota(&["compat", "crm_simulate", "-S", "-x", &cib, "-O", &running]);
    let grown =
        documented_spec("collapsed").replace("[1-3]", "[1-4]").replace("[11-13]", "[11-14]");
    fs::write(&path, grown.replace("10.3.2.100", "10.3.2.109")).unwrap();
    let args =
        format!("-f {running} topology generate collapsed --spec {path} --apply --force --dry-run");
    let output = run_rota(&args.split(' ').collect::<Vec<_>>());
    assert!(
        output.lines().any(|line| line.contains("Restart") && line.contains("vip-public")),
        "{output}"
    );
    let output = apply("collapsed", &path, &running);
    assert!(
        output.contains("not joined yet: ctl4") && output.contains("new: bmc-ctl4"),
        "{output}"
    );
    assert!(!fs::read_to_string(&running).unwrap().contains("uname=\"ctl4\""));
    write_spec(directory.path(), "collapsed");
    assert!(apply("collapsed", &path, &running).contains("rota stonith delete bmc-ctl4"));
}

#[test]
fn a_spec_that_conflicts_with_what_it_leaves_behind_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let path = write_spec(directory.path(), "collapsed");
    let cib = write_empty_cib(directory.path(), "ctl1 ctl2 ctl3");
    let write = |names: &str, last_bytes: &str, tail: &str| {
        let hosts = format!(
            "[hosts]\ncompute = {{ names = \"{names}\", addresses = \"10.3.1.{last_bytes}\", bmcs = \"10.0.1.{last_bytes}\" }}\n"
        );
        let spec = documented_spec("collapsed");
        let mut lines: Vec<&str> = spec.lines().collect();
        lines.retain(|line| {
            !["distribution", "compute", "[compute]", "remote"]
                .iter()
                .any(|it| line.starts_with(it))
        });
        let spec = lines.join("\n").replace("[hosts]\n", &hosts);
        fs::write(
            &path,
            format!("distribution = \"rhel\"\n{spec}\n[compute]\nremote = true\n{tail}"),
        )
        .unwrap();
    };
    let assert_refused = |reason: &str| {
        let before = fs::read(&cib).unwrap();
        let args = [
            "-f",
            &cib,
            "topology",
            "generate",
            "collapsed",
            "--spec",
            &path,
            "--apply",
            "--force",
        ];
        let output = Command::new(env!("CARGO_BIN_EXE_rota")).args(args).output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && errors.contains(reason), "{errors}");
        assert_eq!(fs::read(&cib).unwrap(), before);
    };
    write("cmp[1-2]", "[21-22]", "");
    apply("collapsed", &path, &cib);
    write("cmp[2-3]", "[21-22]", "");
    assert_refused("the wrong host could be fenced");
    write("cmp[1-2]", "[21-22]", "[volumes]\nmode = \"active-active\"\n");
    assert_refused("could run twice");
    write("cmp1", "21", "");
    assert!(apply("collapsed", &path, &cib).contains("rota cluster node remove-remote cmp2"));
}

#[test]
fn disabled_stops_only_new_openstack_services() {
    let directory = tempfile::tempdir().unwrap();
    let path = write_spec(directory.path(), "collapsed");
    let cib = write_empty_cib(directory.path(), "ctl1 ctl2 ctl3");
    let args =
        format!("-f {cib} topology generate collapsed --spec {path} --apply --force --disabled");
    let stopped_after_apply = || {
        run_rota(&args.split(' ').collect::<Vec<_>>());
        fs::read_to_string(&cib).unwrap().matches("value=\"Stopped\"").count()
    };
    assert_eq!(stopped_after_apply(), 21);
    run_rota(&["-f", &cib, "resource", "enable", "topology-openstack"]);
    assert_eq!(stopped_after_apply(), 0);
    fs::write(
        &path,
        documented_spec("collapsed") + "[services.barbican-api]\nrole = \"control\"\n",
    )
    .unwrap();
    assert_eq!(stopped_after_apply(), 1);
}

fn assert_placement_matches_pacemaker(cib: &str) {
    if let Err(error) = Command::new("crm_simulate").arg("--version").output() {
        skip::missing(&format!("could not run crm_simulate: {error}"));
        return;
    }
    let args = ["-S", "-x", cib];
    let ours = run_rota(&[&["compat", "crm_simulate"], &args[..]].concat());
    assert_eq!(final_placement(&ours), final_placement(&run_ok("crm_simulate", &args)));
    assert!(final_placement(&ours).contains("Started"), "{ours}");
}

/// The last state that a simulation prints: what runs where.
fn final_placement(simulation: &str) -> &str {
    simulation.split_once("Revised Cluster Status:").expect("an end").1
}

#[test]
fn the_export_of_each_topology_is_a_desired_state() {
    let directory = tempfile::tempdir().unwrap();
    for name in TOPOLOGIES {
        let path = write_spec(directory.path(), name);
        let plan = run_rota(&["topology", "generate", name, "--spec", &path]);
        for heading in plan.lines().filter_map(|line| line.strip_prefix("# The cluster ")) {
            let members = heading.split_once(": ").unwrap().1;
            let cib = write_empty_cib(directory.path(), members);
            apply(name, &path, &cib);
            let site = crate::desired_state::Site::new(&fs::read_to_string(&cib).unwrap());
            let (commands, device) =
                (site.export(), format!("bmc-{}", members.split(' ').next().unwrap()));
            for file in [&commands, &site.cib()] {
                site.assert_no_change(file, "--prune", 0, "No change");
                site.run(&format!("stonith update {device} ip=192.0.2.77"), 0);
                site.run("resource disable topology", 0);
                site.assert_no_change(&format!("{file}<broken"), "--prune", 1, "want: ");
                let drift = site.converge(file, "--prune");
                assert!(drift.contains("192.0.2.77") && drift.contains("Start"), "{drift}");
                assert_eq!(site.export(), commands);
            }
        }
    }
}
