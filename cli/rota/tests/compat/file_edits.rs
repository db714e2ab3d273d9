//! Edits of CIB files by the compatibility tools.

use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Stdio};

use super::{ROTA, fixtures_dir, run_tool, split_args};

/// `pcs` keeps its file open, lets tools work on it, and reads it again from there.
#[test]
fn file_is_edited_in_place_and_otherwise_preserved() {
    use std::io::{Read, Seek};
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::copy(fixtures_dir().join("shop.xml"), &cib).unwrap();
    let mut open = std::fs::File::open(&cib).unwrap();
    let output = run_tool(&split_args("crm_resource --ban -r vip --node alpha"), &[], &cib, false);
    assert!(output.ends_with("rc=0\n"), "{output}");
    let mut text = String::new();
    open.rewind().unwrap();
    open.read_to_string(&mut text).unwrap();
    assert!(text.contains("cli-ban-vip-on-alpha"), "{text}");
    assert!(text.contains("have-quorum=\"1\" dc-uuid=\"2\""), "{text}");
}

#[test]
fn shadow_commit_applies_only_its_own_changes() {
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::copy(fixtures_dir().join("rules.xml"), &cib).unwrap();
    let on_copy = [("CIB_shadow", "try")];
    let good = |line: &str, environment| {
        let output = run_tool(&split_args(line), environment, &cib, false);
        assert!(output.ends_with("rc=0\n"), "{line}: {output}");
        output
    };
    good("crm_attribute -n cluster-name -v shop", &[]);
    good("crm_shadow -b -c try", &[]);
    // Copies contain passwords.
    for copy in std::fs::read_dir(directory.path()).unwrap().map(Result::unwrap) {
        let mode = copy.metadata().unwrap().permissions().mode() & 0o777;
        assert!(copy.path() == cib || mode == 0o600, "{copy:?}: {mode:o}");
    }
    good("crm_attribute -n batch-limit -v 3", &on_copy);
    // Another client changes the cluster meanwhile.
    good("crm_attribute -n migration-limit -v 4", &[]);
    good("crm_shadow -b -C try -f", &on_copy);
    assert!(good("crm_attribute -n batch-limit -G", &[]).contains("value=3"));
    assert!(good("crm_attribute -n migration-limit -G", &[]).contains("value=4"));
    // Committed changes are not applied twice.
    good("crm_attribute -n batch-limit -v 5", &[]);
    good("crm_attribute -n cluster-delay -v 61s", &on_copy);
    good("crm_shadow -b -C try -f", &on_copy);
    assert!(good("crm_attribute -n batch-limit -G", &[]).contains("value=5"));
    assert!(good("crm_attribute -n cluster-delay -G", &[]).contains("value=61s"));
}

#[test]
fn duplicate_ids_and_invalid_xpath_are_refused() {
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::copy(fixtures_dir().join("shop.xml"), &cib).unwrap();
    let code = |line: &str| {
        let output = run_tool(&split_args(line), &[], &cib, false);
        output.trim_end().rsplit_once("rc=").map(|(_, code)| code.to_owned()).unwrap()
    };
    assert_eq!(code("crm_attribute -N alpha -n rack -v 1 -s racks"), "0");
    assert_eq!(code("crm_attribute -N beta -n rack -v 1 -s racks"), "78", "the set is alpha's");
    assert_eq!(code("crm_attribute -N beta -n rack -v 1"), "0");
    assert_eq!(code("crm_attribute -N beta -n rack -G"), "0");
    assert_eq!(code("cibadmin -D --xpath '//primitive['"), "64");
}

#[test]
fn file_edits_are_atomic_and_never_touch_the_cluster() {
    use std::os::unix::fs::PermissionsExt;
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::copy(fixtures_dir().join("shop.xml"), &cib).unwrap();
    std::fs::set_permissions(&cib, std::fs::Permissions::from_mode(0o640)).unwrap();
    let before = std::fs::read(&cib).unwrap();
    let rota = |line: &str| {
        let mut command = Command::new(ROTA);
        command.args(split_args(line)).env("CIB_file", &cib).stdin(Stdio::null());
        command.env("ROTA_SOCKET", directory.path().join("no-such-socket")).output().unwrap()
    };
    let done = rota("resource move vip beta");
    let output = String::from_utf8_lossy(&done.stderr);
    assert!(!done.status.success() && output.contains("not a file"), "{output}");
    assert_eq!(std::fs::read(&cib).unwrap(), before);
    // The command uses the file, not a daemon.
    let spec = directory.path().join("spec");
    let example = String::from_utf8(rota("topology example collapsed").stdout).unwrap();
    std::fs::write(&spec, example.replace("CHANGE-ME", "secret")).unwrap();
    let done = rota(&format!("topology generate collapsed --spec {} --apply", spec.display()));
    let output = String::from_utf8_lossy(&done.stderr);
    assert!(output.contains("this cluster has the members"), "{output}");

    let link = directory.path().join("link.xml");
    std::os::unix::fs::symlink(&cib, &link).unwrap();
    assert!(rota(&format!("-f {} property set batch-limit=7", link.display())).status.success());
    assert!(std::fs::read_to_string(&cib).unwrap().contains("batch-limit"));
    assert!(link.is_symlink());
    assert_eq!(std::fs::metadata(&cib).unwrap().permissions().mode() & 0o777, 0o640);
    let left = std::fs::read_dir(directory.path()).unwrap().count();
    assert_eq!(left, 3, "nothing is left beside it");
}

/// For example, `stonith_admin --reboot n1 --help` must not fence.
#[test]
fn help_and_version_flags_prevent_changes() {
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::copy(fixtures_dir().join("shop.xml"), &cib).unwrap();
    let before = std::fs::read(&cib).unwrap();
    for line in [
        "crm_attribute -n x -v 1 --help",
        "crm_attribute -n x -v 1 -h",
        "crm_resource -r vip --ban -N alpha -?",
        "crm_standby -N alpha -v on --version",
    ] {
        let output = run_tool(&split_args(line), &[], &cib, false);
        assert!(output.ends_with("rc=0\n") && output.contains("  out: "), "{line}: {output}");
        assert_eq!(std::fs::read(&cib).unwrap(), before, "{line}");
    }
    let output = run_tool(&split_args("crm_attribute -n x -v --help"), &[], &cib, false);
    assert!(output.ends_with("rc=0\n"), "{output}");
    assert!(std::fs::read_to_string(&cib).unwrap().contains("value=\"--help\""));
    let install = Command::new(ROTA)
        .args(["compat", "install", "--help"])
        .current_dir(directory.path())
        .output()
        .unwrap();
    assert!(
        install.stdout.starts_with(b"Create links") && !directory.path().join("--help").exists()
    );
}

/// `cibadmin -D -o constraints -x FILE`, the file being a section as `-Q` gives it.
#[test]
fn deleting_a_section_removes_only_the_listed_children() {
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::copy(fixtures_dir().join("shop.xml"), &cib).unwrap();
    let left = |line: &str| {
        let output = run_tool(&split_args(line), &[], &cib, false);
        assert_eq!(output, "  rc=0\n", "{line}");
        run_tool(&split_args("cibadmin -Q -o constraints"), &[], &cib, false)
    };
    let location = "<rsc_location id=\"vip-likes-alpha\"/>";
    let all = left("cibadmin -D -o constraints -X '<constraints/>'");
    assert!(all.contains("vip-likes-alpha"), "{all}");
    let elsewhere = format!("cibadmin -D -o resources -X '<constraints>{location}</constraints>'");
    assert_eq!(left(&elsewhere), all);
    let fewer =
        left(&format!("cibadmin -D -o constraints -X '<constraints>{location}</constraints>'"));
    assert!(!fewer.contains("vip-likes-alpha") && fewer.contains("web-with-db"), "{fewer}");
    let order = "<cib><configuration><constraints><rsc_order id=\"db-before-web\"/></constraints>\
                 </configuration></cib>";
    let fewest = left(&format!("cibadmin -D -X '{order}'"));
    assert!(!fewest.contains("db-before-web") && fewest.contains("web-with-db"), "{fewest}");
}

/// A child's value overrides its clone's. A member of a cloned group does not stand for the clone.
#[test]
fn meta_attribute_is_changed_only_where_it_takes_effect() {
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::copy(fixtures_dir().join("odd.xml"), &cib).unwrap();
    let changed = |line: &str| {
        let output = run_tool(&split_args(&format!("crm_resource -m {line}")), &[], &cib, false);
        assert!(output.ends_with("rc=0\n"), "{line}: {output}");
        // Members with their own value are reported first.
        let set = output
            .lines()
            .rev()
            .find_map(|line| line.split_once("ed '").or(line.split_once("Set '")));
        let id = set.and_then(|(_, rest)| rest.split_once('\'')).map(|(id, _)| id.to_owned());
        (id.unwrap(), output.contains("Performing "))
    };
    let of = |id: &str, is_told| (id.to_owned(), is_told);
    assert_eq!(changed("-r two -p target-role -v Stopped"), of("two", false));
    assert_eq!(changed("-r pair -p target-role -v Stopped"), of("pairs", true));
    assert_eq!(changed("-r pair -p target-role -v Started --force"), of("pair", false));
    assert_eq!(changed("-r pairs -p target-role -v Stopped"), of("pair", true));
    assert_eq!(changed("-r pairs -d target-role"), of("pair", true));
    assert_eq!(changed("-r pairs -d target-role"), of("pairs", false));
}

/// Some agents pass the host name in lower case.
#[test]
fn node_names_match_without_case() {
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::copy(fixtures_dir().join("shop.xml"), &cib).unwrap();
    let ban = run_tool(&split_args("crm_resource -B -r vip -N ALPHA"), &[], &cib, false);
    assert!(ban.contains("'cli-ban-vip-on-alpha'") && ban.ends_with("rc=0\n"), "{ban}");
    let clear = run_tool(&split_args("crm_resource -U -r vip -N Alpha"), &[], &cib, false);
    assert_eq!(clear, "  out: Removing constraint: cli-ban-vip-on-alpha\n  rc=0\n");
    let why = run_tool(&split_args("crm_resource --why -r vip -N ALPHA"), &[], &cib, false);
    assert!(why.ends_with("rc=0\n"), "{why}");
}

#[test]
fn ban_defaults_to_the_current_or_promoted_node() {
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::copy(fixtures_dir().join("shop.xml"), &cib).unwrap();
    for (line, made) in [
        ("crm_resource --move -r vip -N beta --force", ["cli-prefer-vip", "cli-ban-vip-on-alpha"]),
        ("crm_resource --ban -r db-clone", ["cli-ban-db-clone-on-beta", ""]),
    ] {
        let output = run_tool(&split_args(line), &[], &cib, false);
        assert!(output.ends_with("rc=0\n"), "{line}: {output}");
        let constraints = run_tool(&split_args("cibadmin -Q -o constraints"), &[], &cib, false);
        assert!(made.iter().all(|id| constraints.contains(id)), "{line}: {constraints}");
    }
}

#[test]
fn cleanup_covers_whole_groups_and_deleted_resources() {
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    let stray = "<lrm_resources><lrm_resource id=\"old\" class=\"ocf\" provider=\"pacemaker\" \
                 type=\"Dummy\"><lrm_rsc_op id=\"old_last_0\" operation_key=\"old_stop_0\" \
                 operation=\"stop\" transition-key=\"1:1:0:x\" transition-magic=\"0:1;1:1:0:x\" \
                 call-id=\"90\" rc-code=\"1\" op-status=\"0\" interval=\"0\"/></lrm_resource>";
    let shop = std::fs::read_to_string(fixtures_dir().join("shop.xml")).unwrap();
    std::fs::write(&cib, shop.replacen("<lrm_resources>", stray, 1)).unwrap();
    let cleaned = |line: &str, id: &str| {
        let output = run_tool(&split_args(line), &[], &cib, false);
        assert!(output.ends_with("rc=0\n"), "{line}: {output}");
        output.contains(&format!("skipping clean-up of {id} on"))
    };
    assert!(
        cleaned("crm_resource -C -r disk", "disk") && cleaned("crm_resource -C -r disk", "site")
    );
    assert!(!cleaned("crm_resource -C -r disk --force", "site"));
    assert!(cleaned("crm_resource -C -r old", "old") && cleaned("crm_resource -C", "old"));
    let warns = |line| run_tool(&split_args(line), &[], &cib, false).contains("is recorded");
    assert!(warns("crm_resource -C -r old -n strat") && warns("crm_resource -C -n strat"));
    assert!(!warns("crm_resource -C -r old") && !warns("crm_resource --refresh -n strat"));
}
