//! `rota config diff` and `rota config apply`.

mod ownership;

use std::fs;
use std::path::Path;
use std::process::Command;

const ROTA: &str = env!("CARGO_BIN_EXE_rota");

const EMPTY_CIB: &str = "<cib validate-with='pacemaker-3.9'><configuration><nodes><node id='1' uname='n1'/>\
    <node id='2' uname='n2'/></nodes></configuration></cib>";

const SHOP: &str = "# The shop
rota property set batch-limit=5
rota node attribute n1 rack=a
rota resource create disk ocf:test:x size=1 op monitor interval=10s --group shop --force
rota resource create db ocf:test:x \\
    password=first --group shop --force
rota resource create web ocf:test:x --force; pcs constraint location web prefers n1=50
";

const METADATA: &str = "<resource-agent name='x'><parameters><parameter name='size'/><parameter name='password'/>\
    <parameter name='url'/><parameter name='erlang_cookie'/></parameters></resource-agent>";

const DEVICES: &str =
    "rota stonith create f1 fence_rota_ipmi ip=127.0.0.1 username=a password=b pcmk_host_list=n1
rota stonith create f2 fence_rota_ipmi ip=127.0.0.2 username=a password=b pcmk_host_list=n2
";

/// A CIB file, and the desired-state file `want`.
pub struct Site(tempfile::TempDir);

impl Site {
    pub fn new(cib: &str) -> Self {
        let site = Self(tempfile::tempdir().unwrap());
        site.write("cib.xml", cib);
        let agents = site.0.path().join("resource.d/test");
        fs::create_dir_all(&agents).unwrap();
        rota_test_programs::write_program(
            &agents.join("x"),
            &format!("#!/bin/sh\necho \"{METADATA}\"\n"),
        );
        site
    }

    fn shop() -> Self {
        let site = Self::new(EMPTY_CIB);
        site.converge(SHOP, "");
        site
    }

    pub fn write(&self, name: &str, text: &str) {
        fs::write(self.0.path().join(name), text).unwrap();
    }

    pub fn cib(&self) -> String {
        fs::read_to_string(self.0.path().join("cib.xml")).unwrap()
    }

    /// Asserts a command's exit code, and returns its output and messages.
    #[track_caller]
    pub fn run(&self, args: &str, code: i32) -> String {
        let done = Command::new(ROTA)
            .args(["-f", "cib.xml"])
            .args(args.split_whitespace())
            .current_dir(&self.0)
            .env("OCF_ROOT", self.0.path())
            .output()
            .unwrap();
        let output = String::from_utf8([done.stdout, done.stderr].concat()).unwrap();
        assert_eq!(done.status.code(), Some(code), "{args}: {output}");
        output
    }

    /// Asserts that the file differs, and matches after one application. Returns the difference.
    #[track_caller]
    pub fn converge(&self, file: &str, options: &str) -> String {
        self.write("want", file);
        let before = self.cib();
        let difference = self.run(&format!("config diff want {options}"), 2);
        assert_eq!(self.cib(), before);
        self.run(&format!("config apply want {options}"), 0);
        self.run(&format!("config diff want {options}"), 0);
        difference
    }

    /// The configuration without the record of owners.
    fn config(&self) -> rota_cib::Config {
        let mut config = rota_cib::xml::read(self.cib().as_bytes()).unwrap().config;
        config.properties.retain(|set| !rota_cib::nvset::is_owners_set(set));
        config
    }

    /// Asserts that applying the file has this result, and at most adopts elements.
    #[track_caller]
    pub fn assert_no_change(&self, file: &str, options: &str, code: i32, message: &str) {
        self.write("want", file);
        let before = self.config();
        let output = self.run(&format!("config apply want {options}"), code);
        assert!(output.contains(message), "{output}");
        assert_eq!(self.config(), before);
    }

    pub fn export(&self) -> String {
        let output = self.run("config --output-format cmd", 0);
        output
            .lines()
            .filter(|it| !it.starts_with("not exported"))
            .flat_map(|it| [it, "\n"])
            .collect()
    }

    fn sorted_export(&self) -> Vec<String> {
        let mut lines = Vec::from_iter(self.export().lines().map(str::to_owned));
        lines.sort();
        lines
    }
}

#[test]
fn an_export_of_every_kind_of_element_changes_nothing() {
    for path in [
        "../../tests/clients/verbs.xml",
        "tests/compat/shop.xml",
        "../../tests/corpus/policy/parameters-of-a-member-before-its-group.xml",
    ] {
        let site = Site::new(
            &fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap(),
        );
        for file in [site.export(), site.cib()] {
            site.assert_no_change(&file, "--prune", 0, "No change");
        }
    }
}

/// A CIB with a promotable clone, and optionally the constraint of DRBD's fence handler under this id.
fn drbd_cib(ban: Option<&str>) -> String {
    let ban = ban.map(|id| {
        format!(
            "<rsc_location id='{id}' rsc='r0-clone'><rule id='{id}-rule' role='Master' score='-INFINITY'>\
             <expression id='{id}-expr' attribute='#uname' operation='ne' value='n2'/></rule></rsc_location>"
        )
    });
    let resources = "<resources><clone id='r0-clone'><meta_attributes id='m'><nvpair id='p' name='promotable' \
        value='true'/></meta_attributes><primitive id='r0' class='ocf' provider='test' type='x'/></clone></resources>";
    let constraints = format!("<constraints>{}</constraints>", ban.unwrap_or_default());
    EMPTY_CIB.replace("</nodes>", &format!("</nodes>{resources}{constraints}"))
}

#[test]
fn a_file_neither_prunes_nor_restores_the_constraint_of_drbds_fence_handler() {
    const ID: &str = "drbd-fence-by-handler-r0-r0-clone";
    let (healthy, degraded) = (Site::new(&drbd_cib(None)), Site::new(&drbd_cib(Some(ID))));
    for file in [healthy.export(), healthy.cib()] {
        degraded.assert_no_change(&file, "--prune", 0, "No change");
    }
    assert!(!degraded.export().contains(ID));
    // An export of an earlier release has the constraint.
    let command = degraded.run("constraint config --output-format cmd", 0);
    assert!(command.contains(ID), "{command}");
    for file in [healthy.export() + &command, degraded.cib()] {
        healthy.assert_no_change(&file, "", 0, "No change");
    }
}

#[test]
fn a_files_own_ban_of_other_replicas_is_pruned_only_by_force() {
    let (healthy, degraded) =
        (Site::new(&drbd_cib(None)), Site::new(&drbd_cib(Some("own-prefix"))));
    degraded.assert_no_change(&healthy.export(), "--prune --force", 0, "No change");
    degraded.assert_no_change(&degraded.export(), "", 0, "No change");
    degraded.assert_no_change(&healthy.export(), "--prune", 1, "outdated replica");
    degraded.converge(&healthy.export(), "--prune --force");
    assert!(!degraded.cib().contains("own-prefix"));
}

#[test]
fn pruning_a_drbd_resource_removes_its_handlers_constraint() {
    let site = Site::new(&drbd_cib(Some("drbd-fence-by-handler-r0-r0-clone")));
    site.converge(SHOP, "--prune --force");
    assert!(!site.cib().contains("drbd-fence"));
}

#[test]
fn a_manual_change_of_what_the_file_declares_is_drift() {
    for (edit, options) in [
        ("resource update disk size=2", ""),
        ("resource update disk op monitor interval=20s", ""),
        ("resource op delete web monitor", ""),
        ("resource delete disk", ""),
        ("resource ungroup shop", ""),
        ("resource group add shop db --before disk", ""),
        ("constraint location web prefers n1=7", ""),
        ("property unset batch-limit", ""),
        ("node attribute n1 rack=b", ""),
        ("resource group add shop web", "--prune"),
    ] {
        let site = Site::shop();
        let (original, expected) = (site.cib(), site.sorted_export());
        for file in [SHOP, &original] {
            site.run(edit, 0);
            site.converge(file, options);
            assert_eq!(site.sorted_export(), expected, "{edit}");
        }
    }
}

#[test]
fn what_leaves_the_file_is_deleted_only_by_prune() {
    for line in [
        "node utilization n2 cpu=1",
        "resource disable web",
        "resource defaults update priority=1",
        "resource op add web start timeout=5s",
        "resource create extra ocf:test:x --group shop --force",
        "resource clone shop",
        "constraint order web then shop",
        "tag create all web shop",
        "acl role create reader read xpath /cib",
        "alert create path=/bin/true",
    ] {
        let site = Site::shop();
        let (original, expected) = (site.cib(), site.sorted_export());
        for file in [SHOP, &original] {
            site.converge(&format!("{SHOP}rota {line}"), "");
            site.assert_no_change(file, "", 0, "kept without --prune");
            site.converge(file, "--prune");
            assert_eq!(site.sorted_export(), expected, "{line}");
        }
    }
}

#[test]
fn the_difference_has_commands_lines_and_no_unrelated_notes() {
    let site = Site::shop();
    let file = format!("{SHOP}{DEVICES}");
    site.converge(&file, "");
    let changed = file.replace("size=1", "size='2 GB'");
    site.write("want", &changed);
    let json = site.run("config diff want --output-format json", 2);
    let json: serde_json::Value = serde_json::from_str(&json).unwrap();
    let (old, new) = ("rota resource update disk size=1", "rota resource update disk 'size=2 GB'");
    let expected = serde_json::json!([
        { "action": "changed", "id": "disk", "line": 4, "old": [old], "new": [new] }
    ]);
    assert_eq!((&json["changed"], &json["differences"]), (&true.into(), &expected));
    let text = site.converge(&changed, "");
    assert!(text.starts_with(&format!("changed: disk (line 4)\n- {old}\n+ {new}\n")), "{text}");
    assert!(!text.contains("can fence"), "{text}");

    let xml = site.cib().replace("2 GB", "3");
    let line = xml.lines().position(|line| line.contains("name=\"size\"")).unwrap() + 1;
    assert!(site.converge(&xml, "").contains(&format!("changed: disk (line {line})")));
    let described = xml.replace("id=\"web\"", "id=\"web\" description=\"front\"");
    assert!(site.converge(&described, "").contains("+ <primitive id=\"web\""));
}

#[test]
fn mistakes_are_reported_with_their_line() {
    let site = Site::shop();
    let bad = format!("{SHOP}rota resource meta db is-managed=flase");
    site.assert_no_change(&bad, "", 1, "line 8: resource create db ocf:test:x: 'flase'");
    for (name, meant) in
        [("is_managed=false", "is-managed"), ("target_role=Stopped", "target-role")]
    {
        let output = site.converge(&format!("{SHOP}rota resource meta db {name}"), "");
        assert!(
            output.contains("line 8: warning") && output.contains(&format!("'{meant}'?")),
            "{output}"
        );
    }
}

#[test]
fn a_file_can_assign_variables() {
    let file = format!("SIZE=1\nexport RACK='a'\n{SHOP}");
    let file = file.replace("size=1", "size=$SIZE").replace("rack=a", "rack=${RACK}");
    Site::shop().assert_no_change(&file, "--prune", 0, "No change");
}

#[test]
fn a_file_builds_what_its_commands_build() {
    let lines = [
        "resource create a ocf:test:x",
        "resource create a-clone ocf:test:x",
        "resource create b ocf:test:x --group g",
        "resource create c ocf:test:x",
        "tag create t a c",
        "constraint order a then g",
        "constraint order t then g",
        "constraint location a prefers n1=5",
        "constraint location a prefers n1=6",
        "constraint colocation add c with a",
        "resource clone a",
        "resource group add h b",
        "resource meta c priority=2",
        "constraint colocation delete c a-clone-1",
    ];
    let (by_hand, by_file) = (Site::new(EMPTY_CIB), Site::new(EMPTY_CIB));
    lines.iter().for_each(|line| drop(by_hand.run(line, 0)));
    by_file.converge(&lines.map(|line| format!("rota {line}\n")).concat(), "");
    assert_eq!(by_file.sorted_export(), by_hand.sorted_export());
}

#[test]
fn a_second_resource_for_the_same_service_is_refused() {
    let site = Site::shop();
    let renamed = SHOP.replace("create disk", "create volume");
    site.assert_no_change(
        &renamed,
        "",
        1,
        "'disk' and 'volume' have the same agent and parameters",
    );
    site.converge(&renamed, "--prune");
    site.run("resource create other ocf:test:x size=2", 0);
    assert!(site.run("resource update other size=1", 1).contains("could run twice"));

    let metadata = "<resource-agent name='y'><parameters><parameter name='ip' unique='1'/><parameter name='mask'/>\
        <parameter name='host' unique-group='a'/><parameter name='port' unique-group='a'/></parameters></resource-agent>";
    let agent = site.0.path().join("resource.d/test/y");
    rota_test_programs::write_program(&agent, &format!("#!/bin/sh\necho \"{metadata}\"\n"));
    for (number, (parameters, code)) in [
        ("ip=1 mask=24", 0),
        ("ip=1 mask=32", 1),
        ("ip=2 mask=24", 0),
        ("host=h port=1", 0),
        ("host=h port=2", 0),
        ("host=h port=1 mask=8", 1),
        ("mask=8", 0),
        ("mask=8", 0),
        ("ip=1 --force", 0),
        ("ip=3", 0),
    ]
    .into_iter()
    .enumerate()
    {
        site.run(&format!("resource create y{number} ocf:test:y {parameters}"), code);
    }
}

/// A generated topology has one clone of a unit for the controllers, and another for the compute hosts.
#[test]
fn two_clones_of_a_service_are_refused_only_if_one_limits_its_instances() {
    for (second, code) in [
        ("clone", 0),
        ("clone interleave=true", 0),
        ("", 1),
        ("clone clone-max=1", 1),
        ("clone globally-unique=true", 1),
        ("promotable", 1),
    ] {
        for (first, second) in [("clone", second), (second, "clone")] {
            let site = Site::new(EMPTY_CIB);
            site.run(&format!("resource create a ocf:test:x size=1 {first}"), 0);
            let output = site.run(&format!("resource create b ocf:test:x size=1 {second}"), code);
            assert_eq!(output.contains("could run twice"), code == 1, "{output}");
        }
    }
    let site = Site::new(EMPTY_CIB);
    site.run("resource create a ocf:test:x size=1 clone", 0);
    site.run("resource create b ocf:test:x size=1 clone", 0);
    assert!(site.run("resource unclone b", 1).contains("could run twice"));
}

#[test]
fn a_changed_interval_replaces_the_monitor_and_a_new_parent_keeps_manual_settings() {
    let site = Site::shop();
    site.run("resource disable web", 0);
    site.converge(&(SHOP.replace("interval=10s", "interval=7s") + "rota resource clone web"), "");
    let export = site.export();
    assert!(!export.contains("interval=10s") && site.cib().contains("Stopped"), "{export}");
    site.assert_no_change(&SHOP.replace("group shop", "group store"), "", 1, "use --prune");
    site.converge(&SHOP.replace("group shop", "group store"), "--prune");
}

#[test]
fn runtime_state_is_neither_restored_nor_pruned() {
    let site = Site::shop();
    site.run("node attribute n1 master-db=1001", 0);
    let files = [site.export(), site.cib()];
    site.run("node attribute n1 master-db=-1 standby=on", 0);
    site.run("property set maintenance-mode=true cluster-name=shop", 0);
    files.iter().for_each(|file| site.assert_no_change(file, "--prune", 0, "No change"));
}

#[test]
fn secrets_come_from_files_and_are_never_printed() {
    let site = Site::shop();
    for (file, secret) in
        [(site.export(), "it's $(second)"), (site.cib().replace("first", "********"), "third")]
    {
        site.assert_no_change(&file, "", 0, "db_password is not provided");
        Site::new(EMPTY_CIB).assert_no_change(&file, "", 1, "a value for 'password' of db");
        site.write("db_password", "\n");
        site.assert_no_change(&file, "--secrets .", 1, "is empty");
        site.write("db_password", secret);
        let difference = site.converge(&file, "--secrets .");
        assert!(
            difference.contains("changed password") && !difference.contains(secret),
            "{difference}"
        );
        assert!(site.run("resource config db --show-secrets", 0).contains(secret));
    }
    site.assert_no_change(
        &SHOP.replace("password=first", "password_file=db_password"),
        "",
        0,
        "No change",
    );
}

#[test]
fn exported_text_stays_text() {
    let site = Site::shop();
    site.converge(&SHOP.replace("size=1", "size='$A `b` \"c\" #d; \\e\u{92}\nf'\\'"), "");
    assert!(site.cib().contains("$A `b` &quot;c&quot; #d; \\e"));
    site.assert_no_change(
        &format!("\u{feff}{}", site.export().replace('\n', "\r\n")),
        "--prune",
        0,
        "No change",
    );
}

#[test]
fn an_invalid_file_applies_nothing() {
    let site = Site::shop();
    for (line, message) in [
        ("rota constraint order web then absent", "line 8: resource 'absent'"),
        ("rota resource cleanup", "does not define configuration"),
        ("rota config", "does not define configuration"),
        ("rota cluster destroy", "line 8"),
        ("rota -f other resource disable web", "do not apply"),
        ("touch file", "not a command of rota"),
        ("rota node attribute n1 a=$(id)", "unexpected character '$'"),
        ("rota node attribute n1 a=“b”", "unexpected character"),
        ("rota node attribute n1 a=$ROTA_TEST_UNSET", "is not set"),
        ("rota node attribute n1 'a=b", "closing ' is missing"),
        ("rota node attribute n1 a=b \\", "ends within a command"),
        ("rota resource update db password=-", "cannot prompt"),
    ] {
        site.assert_no_change(&(SHOP.replace("size=1", "size=2") + line), "--prune", 1, message);
    }
    for (file, message) in [
        ("# nothing\n", "neither"),
        ("<cib/>", "no configuration"),
        (EMPTY_CIB, "delete all services"),
    ] {
        site.assert_no_change(file, "--prune", 1, message);
    }
}

#[test]
fn only_changes_are_validated_and_only_the_force_of_apply_counts() {
    let site = Site::shop();
    site.converge(&format!("{SHOP}{DEVICES}rota resource create old ocf:test:absent"), "--force");
    let (export, xml) = (site.export(), site.cib());
    for (file, message) in [
        (export.replace("web ocf:test:x", "web ocf:test:absent"), "not installed"),
        (export.replace("interval=10s", "interval=abc"), "'abc'"),
        (export.replace("batch-limit=5", "stonith-enabled=ture"), "'ture'"),
        (export.replace("ip=127.0.0.1", ""), "ip: is required"),
        (format!("{export}rota alert create --force path=relative"), "absolute path"),
        (xml.replace("type=\"x\"", "type=\"y\""), "not installed"),
        (xml.replace("name=\"size\"", "name=\"sise\""), "no option 'sise'"),
    ] {
        site.assert_no_change(&file, "--prune", 1, message);
    }
    site.converge(&export.replace("size=1", "size=2").replace("--force", ""), "--prune");
    site.converge(&xml, "--prune");
}

#[test]
fn pruning_all_services_all_devices_or_acl_enforcement_needs_force() {
    let parts = [SHOP, DEVICES, "rota property set enable-acl=true\n"];
    let (site, whole) = (Site::shop(), parts.concat());
    for (part, message) in
        parts.into_iter().zip(["all services", "all fence devices", "enable-acl"])
    {
        site.converge(&whole, "");
        site.assert_no_change(&whole.replace(part, ""), "--prune", 1, message);
        site.converge(&whole.replace(part, ""), "--prune --force");
    }
    site.converge(&format!("{SHOP}rota property set stonith-enabled=false"), "--prune");
}

#[test]
fn fencing_coverage_is_reported_for_the_result() {
    let warning = "no fence device is configured for n2";
    assert!(!Site::shop().converge(DEVICES, "").contains(warning));
    assert!(Site::shop().converge(DEVICES.lines().next().unwrap(), "").contains(warning));
}

#[test]
fn embedded_secrets_are_hidden_and_never_overwritten_by_the_placeholder() {
    let site = Site::shop();
    let file = SHOP.replace(
        "size=1",
        "size='user=a password=HIDDEN' url=a://u:HIDDEN@h/x erlang_cookie=HIDDEN",
    ) + "rota alert create id=a path=/bin/true; rota alert recipient add a id=r value=https://u:HIDDEN@h/";
    for output in [
        site.converge(&file, ""),
        site.export(),
        site.run("config", 0),
        site.run("config --output-format json", 0),
    ] {
        assert!(!output.contains("HIDDEN"), "{output}");
    }
    let export = site.export();
    site.assert_no_change(&export, "--prune", 0, "No change");
    site.converge(&export.replace("interval=10s", "interval=9s"), "--prune");
    site.assert_no_change(&export.replace("id=r", "id=s"), "", 1, "no such secret");
    site.assert_no_change(&SHOP.replace("rack=a", "rack=$n1_rack"), "", 1, "no such secret");
    site.assert_no_change(
        &SHOP.replace("size=1", "size=password=$unset_password"),
        "",
        1,
        "is not set",
    );
    for edit in ["resource update disk url=********", "alert recipient update r value=********"] {
        assert!(site.run(edit, 1).contains("placeholder"));
    }
    assert_eq!(site.cib().matches("HIDDEN").count(), 4);
}

#[test]
fn a_secret_in_the_wrong_place_is_not_printed() {
    let site = Site::shop();
    site.write("bmc", "HIDDEN<&'\">");
    for (typo, force, code) in
        [("pasword=$bmc", "--force", 2), ("password $bmc", "", 1), ("$bmc", "", 1)]
    {
        site.write("want", &SHOP.replace("password=first", typo));
        let output = site.run(&format!("config diff want --secrets . {force}"), code);
        assert!(!output.contains("HIDDEN"), "{output}");
    }
}

#[test]
fn rolling_maintenance_is_not_captured() {
    let site = Site::shop();
    site.run("node attribute n1 rota-rolling=draining:3:0 standby=on", 0);
    site.run("node attribute n2 rota-rolling=queued standby=on", 0);
    let files = [site.export(), site.cib()];
    assert!(!files[0].contains("rota-rolling") && !files[0].contains("standby"));
    for edit in ["rack=a", "rota-rolling= standby="] {
        site.run(&format!("node attribute n1 {edit}"), 0);
        files.iter().for_each(|file| site.assert_no_change(file, "--prune", 0, "No change"));
    }
}

#[test]
fn regrouping_does_not_end_maintenance() {
    let site = Site::shop();
    site.run("resource meta shop maintenance=true", 0);
    let renamed = SHOP.replace("group shop", "group store");
    for file in [&renamed, &SHOP.replacen("--group shop", "", 1)] {
        site.assert_no_change(file, "--prune --force", 1, "end its maintenance");
    }
    for value in ["true", "false"] {
        site.converge(&format!("{renamed}rota resource meta store maintenance={value}"), "--prune");
    }
}

#[test]
fn the_export_hides_every_secret_and_still_matches() {
    let site = Site::new(EMPTY_CIB);
    let file = "rota property set db_pass=S3CRET --force
rota node attribute n1 api_token=S3CRET
rota resource defaults set create id=d meta pwd=S3CRET --force
rota resource create db ocf:test:x test_pass=S3CRET size='mysql -pS3CRET' op monitor interval=5 test_pass=S3CRET2 \\
    meta test_pass=S3CRET3 --force
rota resource clone db meta secret=S3CRET --force
";
    site.converge(file, "--force");
    let export = site.export();
    assert!(!export.contains("S3CRET") && export.matches(":?}").count() == 8, "{export}");
    site.assert_no_change(&export, "", 0, "No change");
    assert_eq!(
        site.run("config --output-format cmd --show-secrets", 0).matches("S3CRET").count(),
        8
    );
}

#[test]
fn a_file_withholds_secrets_only_from_new_remote_nodes() {
    let site = Site::new(EMPTY_CIB);
    site.converge("rota cluster node add-remote r1 10.0.0.1 meta remote-trusted=true\n", "");
    site.run("resource meta r1 remote-trusted=", 0);
    let file =
        "rota cluster node add-remote r1 10.0.0.1\nrota cluster node add-remote r2 10.0.0.2\n";
    site.converge(file, "");
    let is_restricted =
        |id| site.run(&format!("resource config {id}"), 0).contains("remote-trusted=false");
    assert_eq!(["r1", "r2"].map(is_restricted), [false, true]);
    site.converge(&file.replace("0.1", "0.1 meta remote-trusted=false"), "");
    assert!(is_restricted("r1"));
}
