//! Sandbox tests with custom agents: a reloadable one and a promotable one.

use super::*;

/// An agent that can reload `tone`, and needs a restart for other parameters.
const RELOADABLE_AGENT: &str = r#"#!/bin/sh
if [ "$1" = meta-data ]; then
    cat <<'END'
<?xml version="1.0"?>
<resource-agent name="modes" version="1.0"><version>1.1</version>
<longdesc lang="en">writes down what it is told</longdesc><shortdesc lang="en">modes</shortdesc>
<parameters>
<parameter name="log"><longdesc lang="en">where</longdesc><shortdesc lang="en">where</shortdesc>
<content type="string"/></parameter>
<parameter name="tone" reloadable="1"><longdesc lang="en">how</longdesc><shortdesc lang="en">how</shortdesc>
<content type="string"/></parameter>
</parameters>
<actions><action name="start" timeout="5s"/><action name="stop" timeout="5s"/>
<action name="monitor" timeout="5s" interval="10s"/><action name="reload-agent" timeout="5s"/>
<action name="meta-data" timeout="5s"/></actions></resource-agent>
END
    exit 0
fi
on=$OCF_RESKEY_log.on-$OCF_RESKEY_CRM_meta_on_node
if [ "$1" = monitor ]; then [ -e "$on" ] || exit 7; exit 0; fi
echo "$1 $OCF_RESKEY_tone" >> "$OCF_RESKEY_log"
while [ -e "$OCF_RESKEY_log.hold" ]; do sleep 0.1; done
case $1 in start) : > "$on" ;; stop) rm -f "$on" ;; esac
exit 0
"#;

#[test]
fn slow_parameter_change_reloads_if_possible_and_restarts_otherwise() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up"]);
    let agent = sandbox.dir.join("ocf/resource.d/rota-sandbox/modes");
    write_program(&agent, RELOADABLE_AGENT);
    let log = sandbox.dir.join("modes.log");
    let agent_log = |log: &Path| -> String {
        let text = std::fs::read_to_string(log).unwrap_or_default();
        text.split_inclusive('\n').filter(|line| !line.starts_with("validate-all")).collect()
    };
    let on_n1 = |args: &[&str]| sandbox.run_ok(&[&["exec", "n1"], args].concat());

    let at = format!("log={}", log.display());
    let create = ["resource", "create", "m", "ocf:rota-sandbox:modes", &at, "tone=low"];
    on_n1(&[&create[..], &["op", "monitor", "interval=10s", "--wait"]].concat());
    on_n1(&["resource", "update", "m", "tone=high", "--force", "--wait"]);
    on_n1(&["resource", "update", "m", "tone=higher", "--force", "--wait"]);
    assert_eq!(agent_log(&log), "start low\nreload-agent high\nreload-agent higher\n");
    let history = on_n1(&["history", "m"]);
    assert_eq!(history.matches("reload-agent of m").count(), 2, "a reload is no start: {history}");

    // The reload is recorded, so a daemon crash does not repeat it.
    sandbox.run_ok(&["crash", "n1"]);
    on_n1(&["wait"]);
    assert_eq!(agent_log(&log), "start low\nreload-agent high\nreload-agent higher\n");

    let other = sandbox.dir.join("other.log");
    on_n1(&["resource", "update", "m", &format!("log={}", other.display()), "--force", "--wait"]);
    assert_eq!(agent_log(&other), "start higher\n");
    assert!(
        agent_log(&log).ends_with("stop higher\n"),
        "stopped as what it was: {}",
        agent_log(&log)
    );

    // A restart must survive a daemon crash, or its bans would keep the service down until they expire.
    let hold = sandbox.dir.join("other.log.hold");
    std::fs::write(&hold, "").expect("a file");
    std::thread::scope(|threads| {
        let restart = threads.spawn(|| on_n1(&["resource", "restart", "m"]));
        while !agent_log(&other).contains("stop") && !restart.is_finished() {
            std::thread::sleep(Duration::from_millis(50));
        }
        sandbox.run_ok(&["crash", "n1"]);
        std::fs::remove_file(&hold).expect("it is there");
    });
    let restarted = "start higher\nstop higher\nstart higher\n";
    assert_eq!(agent_log(&other), restarted);

    on_n1(&["resource", "delete", "m"]);
    on_n1(&["wait"]);
    assert_eq!(agent_log(&other), format!("{restarted}stop higher\n"), "its definition is gone");
}

/// An agent with roles that rates n1 highest, and cannot be promoted on n3.
const PROMOTABLE_AGENT: &str = r#"#!/bin/sh
if [ "$1" = meta-data ]; then
    cat <<'END'
<?xml version="1.0"?>
<resource-agent name="roles" version="1.0"><version>1.1</version>
<longdesc lang="en">has roles</longdesc><shortdesc lang="en">roles</shortdesc>
<parameters><parameter name="state"><longdesc lang="en">where</longdesc><shortdesc lang="en">where</shortdesc>
<content type="string"/></parameter></parameters>
<actions><action name="start" timeout="9s"/><action name="stop" timeout="9s"/>
<action name="promote" timeout="9s"/><action name="demote" timeout="9s"/>
<action name="monitor" timeout="9s" interval="10s"/><action name="meta-data" timeout="5s"/></actions>
</resource-agent>
END
    exit 0
fi
node=$OCF_RESKEY_CRM_meta_on_node
state=$OCF_RESKEY_state.$node
case $1 in
monitor) exit "$(cat "$state" 2>/dev/null || echo 7)" ;;
start) echo 0 > "$state"; crm_master -l reboot -v "$((100 - ${node#n}))" ;;
promote) [ "$node" != n3 ] && echo 8 > "$state" ;;
demote) echo 0 > "$state" ;;
stop) rm -f "$state" ;;
esac
"#;

#[test]
fn slow_role_move_reports_its_score_and_is_cancelled_if_promotion_fails() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up"]);
    write_program(&sandbox.dir.join("ocf/resource.d/rota-sandbox/roles"), PROMOTABLE_AGENT);
    let on_n1 = |args: &str| sandbox.run(&Vec::from_iter(format!("exec n1 {args}").split(' ')));
    let output = |args: &str| {
        let result = on_n1(args);
        String::from_utf8_lossy(&[result.stdout, result.stderr].concat()).into_owned()
    };
    let state = sandbox.dir.join("db");
    let create = format!("resource create db ocf:rota-sandbox:roles state={}", state.display());
    let created = output(&format!("{create} promotable --wait"));
    assert!(created.contains("is promoted on n1"), "{created}");

    let moved = output("resource move db-clone n2 --promoted");
    assert!(moved.contains("master-db on n2 to 100"), "{moved}");

    let failed = output("resource move db-clone n3 --promoted --wait=60");
    assert!(failed.contains("promoting db failed on n3"), "{failed}");
    assert!(on_n1("wait --timeout=60").status.success());
    let status = output("resource status db-clone");
    assert!(status.contains(" Promoted n2"), "{status}");
}

#[test]
fn slow_wait_reports_that_nothing_is_promoted() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up"]);
    let unrated = PROMOTABLE_AGENT.replace("crm_master", ":");
    write_program(&sandbox.dir.join("ocf/resource.d/rota-sandbox/roles"), &unrated);
    let state = format!("state={}", sandbox.dir.join("db").display());
    let create = ["exec", "n1", "resource", "create", "db", "ocf:rota-sandbox:roles", &state];
    let output = sandbox.run_ok(&[&create[..], &["promotable", "--wait"]].concat());
    assert!(output.contains("db is not promoted anywhere"), "{output}");
}

#[test]
fn slow_stopping_a_node_reports_the_resources_left_running() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up"]);
    write_program(&sandbox.dir.join("ocf/resource.d/rota-sandbox/modes"), RELOADABLE_AGENT);
    let on_n1 = |args: &str| sandbox.run_ok(&Vec::from_iter(format!("exec n1 {args}").split(' ')));
    let log = sandbox.dir.join("modes.log");
    on_n1(&format!("resource create m ocf:rota-sandbox:modes log={} clone --wait", log.display()));
    on_n1("resource unmanage m --wait");
    let output = on_n1("cluster stop n2");
    assert!(output.contains("keep running on n2: m") && !output.contains("on n3"), "{output}");
    assert!(sandbox.dir.join("modes.log.on-n2").exists(), "it was stopped after all");
    let why = sandbox.run(&["exec", "n1", "resource", "why", "m-clone"]);
    let why = String::from_utf8_lossy(&why.stderr);
    assert!(why.contains("n2 left the cluster without stopping it"), "{why}");
}

/// Treating it as stopped would start a second instance elsewhere.
#[test]
fn slow_monitor_result_not_installed_does_not_mean_stopped() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up"]);
    let blind = r#"[ "$1" = monitor ] && [ -e "$on" ] && rm "$OCF_RESKEY_log.blind" && exit 5"#;
    let agent = RELOADABLE_AGENT
        .replace("if [ \"$1\" = monitor ]", &format!("{blind}\nif [ \"$1\" = monitor ]"));
    write_program(&sandbox.dir.join("ocf/resource.d/rota-sandbox/modes"), &agent);
    let on_n1 = |args: &str| sandbox.run_ok(&Vec::from_iter(format!("exec n1 {args}").split(' ')));
    let log = sandbox.dir.join("modes.log");
    let create = format!("resource create m ocf:rota-sandbox:modes log={}", log.display());
    on_n1(&format!("{create} op monitor interval=1h --wait"));
    let is_on = |node: &&str| sandbox.dir.join(format!("modes.log.on-{node}")).exists();
    let home = ["n1", "n2", "n3"].into_iter().find(is_on).unwrap();
    on_n1(&format!("constraint location m prefers {home}"));
    std::fs::write(sandbox.dir.join("modes.log.blind"), "").unwrap();
    on_n1("resource refresh m");
    on_n1("wait --timeout=60");
    let agent_log = std::fs::read_to_string(log).unwrap();
    assert!(agent_log.starts_with("start \nstop \n"), "{agent_log}");
    assert_eq!(["n1", "n2", "n3"].into_iter().filter(is_on).count(), 1, "{agent_log}");
}
