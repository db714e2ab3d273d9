//! The output of the compatibility tools.

use std::path::Path;
use std::process::{Command, Stdio};

use rota_test_programs::skip;

use super::{ROTA, fixtures_dir, run_tool, split_args};

/// `crm_simulate -LS`, as agents call it, and what `pcs resource move` reads of it.
#[test]
fn live_simulation_saves_its_input_and_graph() {
    let directory = tempfile::tempdir().unwrap();
    let (cib, saved) = (directory.path().join("cib.xml"), directory.path().join("saved.xml"));
    let graph = directory.path().join("graph.xml");
    std::fs::copy(fixtures_dir().join("shop.xml"), &cib).unwrap();
    let line = format!("crm_simulate -LS -I {} -G {}", saved.display(), graph.display());
    let output = run_tool(&split_args(&line), &[], &cib, false);
    assert!(output.contains("out: Transition Summary:\n"), "{output}");
    assert_eq!(std::fs::read(&saved).unwrap(), std::fs::read(&cib).unwrap());
    let graph = std::fs::read_to_string(graph).unwrap();
    assert!(graph.starts_with("<transition_graph cluster-delay=\"60s\""), "{graph}");
    assert!(graph.contains("operation=\"start\" operation_key=\"vip_start_0\" on_node=\"alpha\""));
}

#[test]
fn dates_without_a_zone_use_local_time() {
    let odd = std::fs::read_to_string(fixtures_dir().join("odd.xml")).unwrap();
    // 06:00 UTC on the day of the rule.
    let then = odd.replacen("dc-uuid", "execution-date=\"1795327200\" dc-uuid", 1);
    let rule = r#"<cluster_property_set id="noon" score="1"><rule id="noon-rule" score="INFINITY">
        <date_expression id="noon-date" operation="gt" start="2026-11-22 12:00:00"/></rule>
        <nvpair id="noon-mode" name="maintenance-mode" value="true"/></cluster_property_set>
        </crm_config>"#;
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::write(&cib, then.replacen("</crm_config>", rule, 1)).unwrap();
    let is_unmanaged = |zone| {
        let args = ["crm_mon", "-1", "-r"].map(str::to_owned);
        run_tool(&args, &[("TZ", zone)], &cib, false).contains("(unmanaged)")
    };
    assert!(!is_unmanaged("UTC"), "it is morning");
    assert!(is_unmanaged("JST-9"), "it is afternoon");
}

/// The lines that depend on neither the time nor a daemon.
fn stable_lines(text: &str) -> Vec<String> {
    let marks = ["<pacemakerd ", "<last_update ", "Status of pacemakerd", "Last updated"];
    let keeps = |line: &&str| !marks.iter().any(|mark| line.contains(mark));
    text.lines().filter(keeps).map(str::to_owned).collect()
}

#[test]
fn crm_mon_matches_recorded_pacemaker_output() {
    let Some(golden) = skip::reference_data("reference/golden") else { return };
    for state in ["up", "n3dead"] {
        let directory = tempfile::tempdir().unwrap();
        let cib = directory.path().join("cib.xml");
        std::fs::copy(golden.join(format!("{state}_cibadmin_--query_--local.txt")), &cib).unwrap();
        for line in ["crm_mon -X --inactive", "crm_mon -1 -r"] {
            let recorded = golden.join(format!("{state}_{}.txt", line.replace(' ', "_")));
            let real = std::fs::read_to_string(recorded).unwrap();
            let output = Command::new(ROTA)
                .arg("compat")
                .args(line.split(' '))
                .env("CIB_file", &cib)
                .output()
                .unwrap();
            let ours = String::from_utf8(output.stdout).unwrap();
            assert_eq!(stable_lines(&ours), stable_lines(&real), "{state}: {line}");
        }
    }
}

#[test]
fn the_xml_of_crm_mon_follows_its_schema() {
    const SCHEMA: &str = "/usr/share/pacemaker/api/api-result.rng";
    let has_xmllint = Command::new("xmllint").arg("--version").output().is_ok();
    if !has_xmllint || !Path::new(SCHEMA).exists() {
        skip::missing(&format!("xmllint and {SCHEMA} are needed"));
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let shown = directory.path().join("shown.xml");
    for (cib, line) in [
        ("shop.xml", "crm_mon --output-as=xml"),
        ("shop.xml", "crm_mon -n --output-as xml"),
        ("odd.xml", "crm_mon --output-as=xml"),
        ("remote.xml", "crm_mon --output-as=xml"),
        ("../../../../tests/corpus/policy/stop-failed-where-fenced.xml", "crm_mon --output-as=xml"),
        ("shop.xml", "crm_resource --why --output-as=xml"),
        ("shop.xml", "crm_resource --digests -r vip -N alpha --output-as=xml"),
        ("rules.xml", "crm_rule -c -r past --output-as=xml"),
    ] {
        let output = Command::new(ROTA)
            .arg("compat")
            .args(line.split(' '))
            .env("CIB_file", fixtures_dir().join(cib))
            .output()
            .unwrap();
        std::fs::write(&shown, &output.stdout).unwrap();
        let check =
            Command::new("xmllint").args(["--noout", "--relaxng", SCHEMA]).arg(&shown).output();
        let check = check.unwrap();
        assert!(check.status.success(), "{line}: {}", String::from_utf8_lossy(&check.stderr));
    }
}

/// As `ocf:pacemaker:ClusterMon` calls it, with an HTML file and a pid file.
#[test]
fn daemonized_crm_mon_writes_html_until_killed() {
    let directory = tempfile::tempdir().unwrap();
    let (page, pid) = (directory.path().join("page.html"), directory.path().join("pid"));
    let cib = directory.path().join("cib.xml");
    std::fs::copy(fixtures_dir().join("shop.xml"), &cib).unwrap();
    let line = format!("crm_mon -p {} -d -i 1 -h {}", pid.display(), page.display());
    let output = run_tool(&split_args(&line), &[], &cib, false);
    assert_eq!(output, "  rc=0\n");
    let number = std::fs::read_to_string(&pid).unwrap().trim().to_owned();
    let deadline = std::time::Instant::now() + std::time::Duration::from_secs(60);
    let is_whole = || std::fs::read_to_string(&page).is_ok_and(|text| text.contains("</html>"));
    while !is_whole() && std::time::Instant::now() < deadline {
        std::thread::sleep(std::time::Duration::from_millis(20));
    }
    let text = std::fs::read_to_string(&page).unwrap_or_default();
    let ended = Command::new("kill").arg(&number).status().unwrap();
    assert!(ended.success(), "{number} did not live");
    assert!(text.contains("<h2>Active Resources</h2>\n"), "{text}");
}

#[test]
fn one_shot_exits_on_a_terminal() {
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::copy(fixtures_dir().join("shop.xml"), &cib).unwrap();
    for once in ["-1", "--one-shot", "-1r"] {
        let line = format!("'{ROTA}' compat crm_mon {once}");
        let output = Command::new("timeout")
            .args(["60", "script", "-qec", &line, "/dev/null"])
            .env("CIB_file", &cib)
            .stdin(Stdio::null())
            .output()
            .unwrap();
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && text.contains("alpha"), "crm_mon {once}: {text}");
    }
}

#[test]
fn simulation_can_add_a_new_node() {
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    std::fs::copy(fixtures_dir().join("shop.xml"), &cib).unwrap();
    let output = run_tool(&split_args("crm_simulate -LS -u fresh"), &[], &cib, false);
    assert!(output.contains("Start      ping:2     ( fresh )"), "{output}");
}

#[test]
fn output_to_and_output_as_are_honoured() {
    let directory = tempfile::tempdir().unwrap();
    let (cib, output) = (directory.path().join("cib.xml"), directory.path().join("said"));
    std::fs::copy(fixtures_dir().join("shop.xml"), &cib).unwrap();
    let line = format!("crm_resource -W -r vip --output-to={}", output.display());
    assert_eq!(run_tool(&split_args(&line), &[], &cib, false), "  rc=0\n");
    let output = std::fs::read_to_string(output).unwrap();
    assert_eq!(output, "resource vip is running on: alpha\n");
    let output = run_tool(&split_args("crm_resource -L --output-as=xml"), &[], &cib, false);
    assert!(
        output.contains("<resources>")
            && !output.contains("Full List")
            && output.ends_with("rc=0\n"),
        "{output}"
    );
}

#[test]
fn node_attributes_show_lost_and_degraded_connectivity() {
    let directory = tempfile::tempdir().unwrap();
    let cib = directory.path().join("cib.xml");
    let ping = "id='p' class='ocf' provider='pacemaker' type='ping'";
    for (score, remark) in [(0, "Connectivity is lost"), (5, "degraded (Expected=10)"), (10, "10")]
    {
        let xml = format!(
            "<cib><configuration><nodes><node id='1' uname='n1'/></nodes><resources><primitive {ping}>
               <instance_attributes id='i'><nvpair id='h' name='host_list' value='a b'/>
               <nvpair id='m' name='multiplier' value='5'/></instance_attributes></primitive></resources></configuration>
             <status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'>
               <transient_attributes id='1'><instance_attributes id='s'><nvpair id='v' name='pingd' value='{score}'/>
               </instance_attributes></transient_attributes><lrm id='1'><lrm_resources><lrm_resource {ping}>
               <lrm_rsc_op id='p_last_0' operation_key='p_start_0' operation='start' call-id='1' rc-code='0'
                 op-status='0' interval='0' transition-magic='0:0;1:1:0:x'/>
             </lrm_resource></lrm_resources></lrm></node_state></status></cib>"
        );
        std::fs::write(&cib, xml).unwrap();
        let output = run_tool(&split_args("crm_mon -1 -A"), &[], &cib, false);
        let line = output.lines().find(|line| line.contains("pingd")).unwrap();
        assert!(line.trim_end().ends_with(remark), "{output}");
    }
}
