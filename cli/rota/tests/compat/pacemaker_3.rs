//! Options that Pacemaker 3's tools have added.

use rota_cib::options::{CLUSTER, FENCE_DEVICE};

use super::{run_tool, split_args};

const CIB: &str = "<cib validate-with='pacemaker-3.9' epoch='1' num_updates='0' admin_epoch='0'><configuration>\
    <crm_config/><nodes><node id='1' uname='n1'/></nodes>\
    <resources><group id='g'><primitive id='a' class='lsb' type='a'/></group></resources>\
    <constraints><rsc_ticket id='needs' ticket='site' rsc='g'/></constraints></configuration><status/></cib>";

/// Runs each line on one file, and checks its exit code and a part of its output.
fn check(lines: &[(&str, u8, &str)]) {
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::write(&cib, CIB).unwrap();
    for (line, code, part) in lines {
        let shown = run_tool(&split_args(line), &[], &cib, false);
        assert!(
            shown.ends_with(&format!("rc={code}\n")) && shown.contains(part),
            "{line}: {shown}"
        );
    }
}

#[test]
fn option_lists_follow_the_tables_and_need_no_cluster() {
    let list = |line| run_tool(&split_args(line), &[], "/nonexistent/cib.xml".as_ref(), false);
    for (line, table) in [
        ("crm_attribute --list-options cluster --output-as xml", CLUSTER),
        ("crm_resource --list-options=fencing --output-as=xml", FENCE_DEVICE),
    ] {
        let shown = list(line);
        assert_eq!(shown.matches("<parameter ").count(), table.len(), "{shown}");
        assert!(table.iter().all(|it| shown.contains(&format!("<parameter name=\"{}\"", it.name))));
    }
    let meta = list("crm_resource --list-options=primitive");
    assert!(meta.contains("* target-role: ") && !meta.contains("* clone-max: "), "{meta}");
    assert!(!list("crm_attribute -L cluster").contains("* cluster-delay: "));
    assert!(list("crm_attribute -L cluster --all").contains("* cluster-delay: "));
    assert!(list("crm_attribute -L primitive").ends_with("give cluster\n  rc=64\n"));
}

#[test]
fn descriptions_are_set_and_shown() {
    check(&[
        ("crm_resource -r a --element -p description -v 'the app'", 0, "Set attribute"),
        ("crm_resource -r g --element -p description -v all", 0, "Set attribute"),
        ("crm_resource -r a --element -g description", 0, "out: the app\n"),
        ("crm_mon -1 -r --show-description", 0, "Resource Group: g (all):\n"),
        ("crm_mon -1 -r --show-description", 0, "Stopped (the app)\n"),
        ("crm_resource -r a --element -p bogus -v x", 78, ""),
        ("crm_resource -r a --element -d description", 0, "Deleted attribute"),
        ("crm_resource -r a --element -g description", 0, "not found"),
    ]);
}

#[test]
fn more_tools_answer_in_xml() {
    check(&[
        ("crm_ticket -t site -g --force --output-as=xml", 0, "<status code=\"0\""),
        ("crm_ticket -l --output-as=xml", 0, "status=\"granted\""),
        (
            "crm_ticket -t site -G granted --output-as=xml",
            0,
            "<attribute name=\"granted\" value=\"true\"/>",
        ),
        ("crm_ticket -t site -c --output-as=xml", 0, "<resource id=\"g\"/>"),
        ("crm_ticket -t none -l --output-as=xml", 105, "<status code=\"105\""),
        (
            "iso8601 -d 2020-01-02T00:00:00Z -D P1D --output-as=xml",
            0,
            "<duration_ends>2020-01-03 00:00:00Z<",
        ),
        ("pacemakerd --features --output-as=xml", 0, "<feature>systemd</feature>"),
        ("crm_shadow -c trial --output-as=xml", 0, "<instruction>"),
    ]);
}

#[test]
fn schema_and_score_options_are_accepted() {
    check(&[
        ("cibadmin --empty=pacemaker-3.0", 0, "validate-with=\"pacemaker-3.0\""),
        ("cibadmin -a pacemaker-3.0", 0, "validate-with=\"pacemaker-3.0\""),
        ("cibadmin -M --score -X '<cib admin_epoch=\"admin_epoch++\"/>'", 0, ""),
        ("cibadmin -Q -n", 0, "admin_epoch=\"1\""),
        ("crm_attribute -N n1 -n count --score --wait=no -v count+=2", 0, ""),
        ("crm_attribute -N n1 -n count -G", 0, "value=2"),
    ]);
}
