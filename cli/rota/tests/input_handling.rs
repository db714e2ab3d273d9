//! Files as people save them, text that needs escaping, and input beyond the limits.

use std::process::Command;

const CIB: &str = "<cib validate-with='pacemaker-3.9'><configuration><crm_config><cluster_property_set id='site'>\
    <nvpair id='p' name='batch-limit' value='3'/></cluster_property_set></crm_config>\
    <nodes><node id='1' uname='left'/></nodes><resources><primitive id='x' class='lsb' type='t' description='é'>\
    <instance_attributes id='i'><nvpair id='v' name='text' value='a&#146;&#13;b'/>\
    <nvpair id='s' name='password' value='lrm://'/></instance_attributes></primitive>\
    </resources></configuration></cib>";

/// Runs a script with 1 GiB of memory, `CIB_file=c.xml`, and `input` as a second file. Returns success and output.
fn run_script(script: &str, input: &[u8]) -> (bool, String) {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("c.xml"), CIB).unwrap();
    std::fs::write(directory.path().join("input"), input).unwrap();
    let script = format!("exec 2>&1; ulimit -v 1048576; rota() {{ \"$0\" \"$@\"; }}; {script}");
    let result = Command::new("sh")
        .args(["-ec", &script, env!("CARGO_BIN_EXE_rota")])
        .env("CIB_file", "c.xml")
        .env("ROTA_SOCKET", "none")
        .current_dir(&directory)
        .output()
        .unwrap();
    (result.status.success(), String::from_utf8(result.stdout).unwrap())
}

#[track_caller]
fn run_ok(script: &str, input: &[u8]) -> String {
    let (is_good, output) = run_script(script, input);
    assert!(is_good, "{script}: {output}");
    output
}

#[test]
fn a_cib_is_read_in_its_declared_encoding() {
    let declared = |name| format!("<?xml version='1.0' encoding='{name}'?>\r{CIB}");
    let latin1 = declared("ISO-8859-1").chars().map(|c| u8::try_from(c).unwrap()).collect();
    let utf16 = format!("\u{feff}{}", declared("UTF-16"))
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    for file in [latin1, utf16, format!("\u{feff}{CIB}").into_bytes()] {
        for script in ["rota -f input resource config", "CIB_file=- rota compat cibadmin -Q <input"]
        {
            assert!(run_ok(script, &file).contains('é'));
        }
    }
}

#[test]
fn import_reads_corosync_conf_together_with_the_cib() {
    let conf = "\u{feff}totem {\rcluster_name: my shop\r}\rnodelist {\rnode {\rring0_addr: 10.0.0.1\rnodeid: 1\r}\rnode {\rname: b\r}\r}";
    let output = run_ok(
        "CIB_file= rota cluster import --cib c.xml --corosync input --dry-run",
        conf.as_bytes(),
    );
    for expected in [
        "init 'my shop' --node left --link 10.0.0.1",
        "node b is only in corosync.conf",
        "cibsecret",
    ] {
        assert!(output.contains(expected), "{output}");
    }
}

#[test]
fn every_output_format_preserves_control_characters() {
    let value = "a\u{92}\rb";
    let json: serde_json::Value =
        serde_json::from_str(&run_ok("rota config --output-format json", b"")).unwrap();
    let pairs = &json["resources"]["primitives"][0]["instance_attributes"][0]["nvpairs"];
    assert_eq!([&pairs[0]["value"], &pairs[1]["value"]], [value, "********"]);
    let through_xml = "rota compat cibadmin -Q >input; cp input c.xml";
    let through_cmd = "rota resource config --output-format cmd --show-secrets >input; rota resource delete x; . ./input";
    for script in [through_xml, through_cmd] {
        assert_eq!(
            run_ok(&format!("({script}) 2>log; rota compat crm_resource -r x -g text"), b"")
                .trim_end(),
            value
        );
    }
}

#[test]
fn a_property_is_removed_from_whichever_set_has_it() {
    for command in ["unset batch-limit", "set batch-limit="] {
        assert!(
            !run_ok(&format!("rota property {command}; cat c.xml"), b"").contains("batch-limit")
        );
    }
}

#[test]
fn and_and_or_apply_from_left_to_right_and_a_repeated_rule_is_refused() {
    let add = "rota constraint location x rule defined a or defined b and defined c";
    let (is_good, output) = run_script(&format!("{add}; rota constraint; {add}"), b"");
    assert!(!is_good && output.contains("(defined a or defined b) and defined c"), "{output}");
}

#[test]
fn slow_input_beyond_a_limit_is_refused_with_that_limit() {
    let pair = |n| format!("<nvpair id='n{n}' name='n{n}' value='{}'/>", "v".repeat(100_000));
    let parameters = format!(
        "<instance_attributes id='i'>{}</instance_attributes>",
        String::from_iter((0..11).map(pair))
    );
    let xpath = "rota compat cibadmin -Q -A \"$(cat input)\"";
    for (script, input, limit) in [
        ("rota -f /dev/zero config", String::new(), "64 MiB"),
        ("rota topology generate collapsed --spec /dev/zero", String::new(), "4 MiB"),
        ("rota resource update x password_file=/dev/zero", String::new(), "4 MiB"),
        ("rota resource update x password=- </dev/zero", String::new(), "1 MiB"),
        ("rota compat cibadmin -M -x input", parameters, "limit is 1048576"),
        (
            "rota resource update x --force text=$(cat input)",
            "v".repeat(131_000),
            "limit is 130816",
        ),
        ("rota resource create $(cat input) lsb:t --force", "v".repeat(2_000), "limit is 1024"),
        (
            "rota constraint location x rule $(cat input) defined z",
            "defined a or defined b and ".repeat(20),
            "32 nested",
        ),
        ("rota compat cibadmin -M -x input", "<a>".repeat(100), "deeper than 64"),
        (xpath, "/a".repeat(3_000), "4096 bytes"),
        (xpath, "(".repeat(40), "32 levels"),
        (xpath, "1+".repeat(900), "800 operands"),
        (xpath, format!("//*{}[@x]{}", "[ancestor::*//*".repeat(9), "]".repeat(9)), "work limit"),
    ] {
        let (is_good, output) = run_script(script, input.as_bytes());
        assert!(!is_good && output.contains(limit), "{script}: {output:.300}");
    }
}

#[test]
fn output_that_could_not_be_written_is_an_error() {
    let (is_good, output) = run_script("rota compat cibadmin -Q >/dev/full", b"");
    assert!(!is_good && output.contains("No space left"), "{output}");
}

#[test]
fn under_the_name_pcs_a_missing_file_is_created_and_usage_errors_exit_with_1() {
    let script = "ln -s \"$0\" pcs; ./pcs -f new.xml property set batch-limit=4; ./pcs -f new.xml property; \
                  ./pcs resource status x; ./pcs tag create || echo pcs=$?; rota tag create || echo rota=$?";
    let output = run_ok(script, b"");
    for part in ["batch-limit: 4", "* x", "pcs=1", "rota=64"] {
        assert!(output.contains(part), "{part}: {output}");
    }
}

#[test]
fn ineffective_and_placeholder_input_is_reported() {
    let generate = "rota topology generate collapsed --spec spec";
    for (script, message) in [
        ("rota --debug config", "--debug has no effect"),
        ("rota compat cibadmin -Q --local -V", "--local has no effect"),
        ("rota compat crm_mon --help", "--disable-ncurses  (no effect"),
        (
            "rota resource defaults set create meta priority=1 rule date lt 2001-01-01; rota resource defaults",
            "(expired)",
        ),
        (
            &format!("! {generate} --output files --force && test ! -e files"),
            "example password CHANGE-ME in bmc.password, keys.horizon, passwords.database",
        ),
        (
            "! rota resource create mq ocf:heartbeat:rabbitmq-cluster clone",
            "deletes a broker's data",
        ),
        (
            &format!("sed -i 's/ctl.1-3/ctl[1-65/; s/11-13/11-75/g' spec; ! {generate}"),
            "at most 64 members",
        ),
    ] {
        let output = run_ok(&format!("rota topology example collapsed >spec; {script}"), b"");
        assert!(output.contains(message), "{script}: {output}");
    }
    assert!(!run_ok("rota compat cibadmin -Q --local", b"").contains("no effect"));
}
