//! `rota` against a real daemon: a cluster of one node, asked as people ask it.

#![expect(clippy::unwrap_used, reason = "a test may fail")]

#[path = "live/backup.rs"]
mod backup;
#[path = "live/mistakes.rs"]
mod mistakes;
#[path = "live/past.rs"]
mod past;

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use nix::unistd::{Group, User, geteuid};

const ROTA: &str = env!("CARGO_BIN_EXE_rota");

/// A cluster of one node; it ends with the test.
struct Cluster {
    directory: tempfile::TempDir,
    daemon: Child,
}

impl Drop for Cluster {
    fn drop(&mut self) {
        let _ = self.daemon.kill();
        let _ = self.daemon.wait();
    }
}

impl Cluster {
    /// Starts one, if the daemon has been built; in CI it has been.
    fn start() -> Option<Self> {
        let rotad = rota_test_programs::rotad_beside(ROTA)?;
        let directory = tempfile::tempdir().unwrap();
        let config = directory.path().join("etc");
        let port = {
            let socket = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
            socket.local_addr().unwrap().port()
        };
        let link = format!("127.0.0.1:{port}");
        let init = Command::new(ROTA)
            .args(["cluster", "init", "--node", "n1", "--link", &link, "--no-start", "--config"])
            .arg(&config)
            .output()
            .unwrap();
        assert!(init.status.success(), "{}", String::from_utf8_lossy(&init.stderr));
        let daemon = Command::new(rotad)
            .arg("--config")
            .arg(&config)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let cluster = Self { directory, daemon };
        let deadline = Instant::now() + Duration::from_secs(30);
        while !cluster.run("status").1.contains("has quorum") {
            assert!(Instant::now() < deadline, "the cluster of one node has no quorum after 30 s");
            std::thread::sleep(Duration::from_millis(20));
        }
        Some(cluster)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Exit code and all that was said; files are meant in the cluster's directory.
    fn run(&self, words: &str) -> (i32, String) {
        let done = Command::new(ROTA)
            .args(words.split_whitespace())
            .current_dir(self.directory.path())
            .env("ROTA_SOCKET", self.path("etc/run/rota.sock"))
            .env_remove("CIB_file")
            .output()
            .unwrap();
        let said = [done.stdout, done.stderr].concat();
        (done.status.code().unwrap_or(-1), String::from_utf8_lossy(&said).into_owned())
    }

    #[track_caller]
    fn good(&self, words: &str) -> String {
        let (code, said) = self.run(words);
        assert_eq!(code, 0, "rota {words}: {said}");
        said
    }

    /// It must be refused, with these words in the answer.
    #[track_caller]
    fn bad(&self, words: &str, why: &str) {
        let (code, said) = self.run(words);
        assert!(code != 0 && said.contains(why), "rota {words}: {code}: {said}");
    }
}

#[test]
fn a_stale_document_takes_nothing_away() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.good("tag");
    cluster.good("property set batch-limit=7");
    cluster.good("cluster cib mine.xml");
    cluster.good("cluster cib part.xml scope=crm_config");
    std::fs::copy(cluster.path("mine.xml"), cluster.path("original.xml")).unwrap();
    // Edited as it was read, a document can be pushed.
    cluster.good("-f mine.xml property set cluster-delay=61s");
    cluster.good("cluster cib-push mine.xml");
    cluster.good("cluster cib mine.xml");
    std::fs::copy(cluster.path("mine.xml"), cluster.path("original.xml")).unwrap();

    cluster.good("property set cluster-recheck-interval=5min");
    cluster.good("-f mine.xml property set batch-limit=9");
    for stale in ["cluster cib-push mine.xml", "cib replace mine.xml", "cib push mine.xml"] {
        cluster.bad(stale, "diff-against=ORIGINAL");
    }
    cluster.bad("cluster cib-push part.xml scope=crm_config", "would be lost");
    cluster.good("cluster cib-push mine.xml diff-against=original.xml --wait=30");
    let said = cluster.good("property");
    for kept in ["cluster-recheck-interval=5min", "batch-limit=9", "cluster-delay=61s"] {
        assert!(said.contains(kept), "no {kept} in {said}");
    }
    // Where two changed the same, nobody wins in silence.
    cluster.good("property set batch-limit=11");
    cluster.good("-f mine.xml property set batch-limit=12");
    cluster.bad("cluster cib-push mine.xml diff-against=original.xml", "batch-limit");
    cluster.good("cluster cib-push mine.xml --force");
    assert!(cluster.good("property config").contains("batch-limit=12"));
}

#[test]
fn what_is_not_understood_is_not_done() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.bad("cluster stop n2", "no node 'n2'");
    for (words, why) in [
        ("status nodez", "rota status nodes"),
        ("status wait 10 x", "'x'"),
        ("status query resource a is-state started", "resource 'a'"),
        ("cluster cib scope=resource", "no part"),
        ("cluster cib-push F scope=tags words", "cib-push FILE"),
        ("cluster setup c n1 n2", "not among n1, n2"),
        ("-f F stonith fence n1", "not a file"),
    ] {
        cluster.bad(words, why);
    }
    cluster.good("status wait 10");
    assert!(cluster.good("status").contains("has quorum"), "nobody was stopped");
}

#[test]
fn an_empty_document_deletes_nothing_in_silence() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.good("resource create a ocf:pacemaker:Dummy --disabled --force");
    std::fs::write(cluster.path("empty.xml"), "<cib/>").unwrap();
    for words in ["cib replace empty.xml", "cib replace empty.xml --force"] {
        cluster.bad(words, "holds no configuration");
    }
    cluster.good("cluster cib bare.xml");
    cluster.good("-f bare.xml resource delete a");
    cluster.bad("cluster cib-push bare.xml", "a would be stopped");
    assert!(cluster.good("resource config").contains("Resource: a"));
    assert!(
        cluster.good("cluster cib-push bare.xml --force").contains("deleting all resources: a")
    );
}

#[test]
fn what_pcs_asks_a_cluster_is_answered() {
    let Some(cluster) = Cluster::start() else { return };
    for (words, answer) in [
        ("resource", "No resources"),
        ("stonith", "No fence devices"),
        ("status", "n1"),
        ("cluster status", "n1"),
        ("status nodes", "Online: n1"),
        ("status nodes config", "n1"),
        ("status quorum", "Quorate:          Yes"),
        ("quorum", "Quorate:          Yes"),
        ("quorum config", "no-quorum-policy"),
        ("status xml", "<pacemaker-result"),
        ("status resources", "No resources"),
        ("config", "n1"),
        ("cluster config --config etc", "Link 0 address"),
        ("cluster verify", ""),
        ("stonith history", ""),
        ("stonith history n1", ""),
        ("stonith history show n1", ""),
        ("stonith history update", "the same"),
        ("status n1", "n1"),
        ("status failures", "has quorum"),
        ("help simulate", "rota simulate"),
        ("help compat", "rota compat install"),
        ("simulate --help", "crm_simulate"),
        ("wait --timeout=5", ""),
        ("node standby --all", ""),
        ("status nodes", "Standby: n1"),
        ("node unstandby", ""),
        ("cluster report all --config etc", "all.tar.gz"),
        ("help resource move", "rota resource move"),
        ("resource --help", "rota resource create"),
    ] {
        let said = cluster.good(words);
        assert!(said.contains(answer), "rota {words}: {said}");
    }
    cluster.bad("cluster report all --config etc", "--overwrite");
    let listed = Command::new("tar").arg("-tzf").arg(cluster.path("all.tar.gz")).output().unwrap();
    let listed = String::from_utf8_lossy(&listed.stdout).into_owned();
    assert!(listed.contains("cib.xml") && listed.contains("status.json"), "{listed}");
}

/// A restart that takes longer than somebody wants to wait for leaves nothing behind that keeps the service
/// from starting, and where nobody manages it, it is refused.
#[test]
fn a_restart_that_is_not_waited_for_bans_nothing() {
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        eprintln!("skipped: there is no ocf:pacemaker:Dummy");
        return;
    }
    let Some(cluster) = Cluster::start() else { return };
    cluster.good("property set stonith-enabled=false --force");
    let state = cluster.path("d.state");
    cluster.good(&format!(
        "resource create d ocf:pacemaker:Dummy op_sleep=3 state={} --wait=60",
        state.display()
    ));
    cluster.bad("resource restart d --wait=1", "It starts again once it has stopped");
    assert!(!cluster.good("constraint --full").contains("cli-restart"));
    cluster.good("wait --timeout=60");
    assert!(cluster.good("resource status d").contains("Started n1"));

    cluster.good("property set maintenance-mode=true");
    cluster.bad("resource restart d", "nobody manages 'd'");
    cluster.good("property set maintenance-mode=false");
    cluster.good("history d");

    assert!(state.exists(), "d runs");
    cluster.good("resource delete d");
    assert!(!state.exists(), "what was deleted runs no more when the command has ended");
}

/// A volume and its filesystem were deleted as one group, and stopped at once: the volume was in use, did not stop,
/// and its host was fenced for that.
#[test]
fn what_is_deleted_together_stops_in_its_order() {
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        eprintln!("skipped: there is no ocf:pacemaker:Dummy");
        return;
    }
    let Some(cluster) = Cluster::start() else { return };
    cluster.good("property set stonith-enabled=false --force");
    let state = |id: &str| cluster.path(id);
    let create = |id: &str, more: &str| {
        let state = state(id);
        format!(
            "resource create {id} ocf:pacemaker:Dummy state={} {more} --wait=60",
            state.display()
        )
    };
    cluster.good(&create("volume", "--group storage"));
    cluster.good(&create("mount", "op_sleep=1 --group storage"));
    cluster.good(&create("web", ""));
    cluster.good("constraint order storage then web");
    std::thread::scope(|scope| {
        let deleted = scope.spawn(|| cluster.good("resource delete storage"));
        while !deleted.is_finished() {
            let is_mounted = state("mount").exists();
            assert!(state("volume").exists() || !is_mounted, "the volume went first");
            assert!(state("web").exists(), "it stays, and has nothing to wait for");
        }
    });
    assert!(!state("mount").exists() && !state("volume").exists());
    cluster.good("resource unmanage web");
    cluster.bad("resource delete web", "nothing has changed");
    let left = cluster.good("resource config");
    assert!(!left.contains("storage") && !left.contains("volume"), "{left}");
}

/// The daemon had died, and its database ran on when nobody knew of it any more.
#[test]
fn a_cluster_is_not_forgotten_over_what_still_runs() {
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        eprintln!("skipped: there is no ocf:pacemaker:Dummy");
        return;
    }
    let Some(mut cluster) = Cluster::start() else { return };
    cluster.good("property set stonith-enabled=false --force");
    let state = cluster.path("db.state").display().to_string();
    cluster.good(&format!("resource create db ocf:pacemaker:Dummy state={state} --wait=60"));
    cluster.daemon.kill().unwrap();
    cluster.daemon.wait().unwrap();
    cluster.bad("cluster destroy --yes --config etc", "may run on: db. ");
    assert!(cluster.path("etc/rotad.toml").exists(), "its daemon can be started again");
    cluster.good("cluster destroy --force --config etc");
}

/// Something else takes long to start, or a host is being fenced: the service was down for all of that time.
#[test]
fn a_restart_waits_for_its_own_service_alone() {
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        eprintln!("skipped: there is no ocf:pacemaker:Dummy");
        return;
    }
    let Some(cluster) = Cluster::start() else { return };
    cluster.good("property set stonith-enabled=false --force");
    let make = |id: &str, more: &str| {
        let state = cluster.path(id);
        format!("resource create {id} ocf:pacemaker:Dummy state={} {more}", state.display())
    };
    cluster.good(&make("d", "--wait=60"));
    cluster.good(&make("slow", "op_sleep=15 op start timeout=120 op monitor timeout=60"));
    assert!(cluster.good("resource restart d").contains("d runs on n1."));
    cluster.bad("wait --timeout=1", "still going on");
}

/// What older programs let in can be seen, and nobody is let in any more.
#[test]
fn a_document_with_two_equal_ids_does_not_get_in() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.good("acl group create web");
    cluster.bad("resource create web ocf:pacemaker:Dummy --force", "in use already");
    cluster.good("cluster cib part.xml scope=resources");
    let part = std::fs::read_to_string(cluster.path("part.xml")).unwrap();
    let web = "<resources><primitive id=\"web\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\"/></resources>";
    let part = part.replace("<resources/>", web);
    std::fs::write(cluster.path("part.xml"), part).unwrap();
    cluster.bad("cluster cib-push part.xml scope=resources --force", "in use already");
    cluster.good("config");
}

#[test]
fn who_changes_one_resource_leaves_the_others_and_may_name_them() {
    let Some(cluster) = Cluster::start() else { return };
    for id in ["a", "b", "c"] {
        cluster.good(&format!("resource create {id} ocf:pacemaker:Dummy --force --disabled"));
    }
    cluster.good("constraint order a then b");
    cluster.good("tag create both a c");
    cluster.good("resource meta b priority=7");
    cluster.good("resource unmanage both");
    cluster.bad("resource disable bb", "'b'");
    let said = cluster.good("config");
    for (text, times) in [("priority=7", 1), ("is-managed=false", 2), ("'a' then start", 1)] {
        assert_eq!(said.matches(text).count(), times, "{text} in {said}");
    }
}

/// Where systemd runs the daemon, its log is the journal; a file may be left from before.
#[test]
fn a_report_has_the_end_of_the_journal_beside_an_old_log() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::create_dir(directory.path().join("etc")).unwrap();
    std::fs::write(directory.path().join("etc/rotad.log"), "all was well\n").unwrap();
    let (tools, archive) = (directory.path().join("bin"), directory.path().join("all"));
    std::fs::create_dir(&tools).unwrap();
    let journal = "#!/bin/sh\n[ \"$1 $5\" = '--unit=rotad --since=2026-1-5 10:00:00' ] && echo 'it was the \
                   cable'\n";
    rota_test_programs::write_program(&tools.join("journalctl"), journal);
    let done = Command::new(ROTA)
        .args(["cluster", "report", "--from", "2026-1-5 10:00:00"])
        .arg(&archive)
        .arg("--config")
        .arg(directory.path().join("etc"))
        .env("PATH", format!("{}:/usr/bin:/bin", tools.display()))
        .env("ROTA_SOCKET", directory.path().join("no-such-socket"))
        .output()
        .unwrap();
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    let archive = archive.with_extension("tar.gz");
    let parts = [("./journal.log", "it was the cable\n"), ("./rotad.log", "all was well\n")];
    for (part, text) in parts {
        let log = Command::new("tar").arg("-xOzf").arg(&archive).arg(part).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&log.stdout), text, "{part}");
    }
}

/// `rota status | head -1`
#[test]
fn a_reader_that_has_gone_is_no_error() {
    let Some(cluster) = Cluster::start() else { return };
    for words in ["status", "help"] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let done = Command::new(ROTA)
            .arg(words)
            .env("ROTA_SOCKET", cluster.path("etc/run/rota.sock"))
            .env_remove("CIB_file")
            .stdout(writer)
            .output()
            .unwrap();
        let said = String::from_utf8_lossy(&done.stderr);
        assert!(done.status.success() && !said.contains("panicked"), "rota {words}: {said}");
    }
}

/// Agents write their promotion scores with them: without, nobody is promoted.
#[test]
fn agents_find_our_tools_though_no_setting_names_them() {
    let Some(cluster) = Cluster::start() else { return };
    // Where the programs were built there may be such a directory, and then it is named.
    let settings = std::fs::read_to_string(cluster.path("etc/rotad.toml")).unwrap();
    let named = settings.lines().find_map(|line| line.strip_prefix("tools_dir = "));
    let tools = named.map_or(cluster.path("etc/run/tools"), |dir| dir.trim_matches('"').into());
    for tool in ["crm_attribute", "crm_master", "attrd_updater"] {
        assert!(tools.join(tool).exists(), "{tool}");
    }
}

/// A configuration from elsewhere, before all hosts have joined: services that ask for what was said of a
/// host started there nowhere, and nobody knew why.
#[test]
fn what_a_document_says_of_strangers_is_not_lost_without_a_word() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.good("cluster cib all.xml");
    let all = std::fs::read_to_string(cluster.path("all.xml")).unwrap();
    let n2 = "<node id=\"2\" uname=\"n2\"><instance_attributes id=\"a\"><nvpair id=\"b\" name=\"host-role\" \
              value=\"control\"/></instance_attributes></node></nodes>";
    // It is of another cluster, whose hosts are all lost; this one has nothing to lose.
    let all = all.replace("</nodes>", n2).replace(" epoch=\"", " epoch=\"9");
    std::fs::write(cluster.path("all.xml"), all).unwrap();
    let told = cluster.good("cluster cib-push all.xml");
    assert!(told.contains("no nodes of this cluster: n2"), "{told}");
}

/// Its disk hangs, say: just then somebody wants to know what happens.
#[test]
fn slow_a_daemon_that_stands_still_is_not_waited_for_for_ever() {
    let Some(cluster) = Cluster::start() else { return };
    let daemon = nix::unistd::Pid::from_raw(cluster.daemon.id().try_into().unwrap());
    nix::sys::signal::kill(daemon, nix::sys::signal::Signal::SIGSTOP).unwrap();
    let done = Command::new("timeout")
        .args(["30", ROTA, "status"])
        .env("ROTA_SOCKET", cluster.path("etc/run/rota.sock"))
        .env_remove("CIB_file")
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&done.stderr);
    assert!(said.contains("has stood still for 10 s"), "{:?}: {said}", done.status);
}

/// A Pacemaker cluster of n1, n2 and a remote node, whose `web` runs on one of the two.
fn pacemakers(runs_on: &str, maintenance: bool) -> String {
    format!(
        "<cib validate-with='pacemaker-3.9' epoch='7' have-quorum='1'><configuration><crm_config>
           <cluster_property_set id='p'><nvpair id='p1' name='maintenance-mode' value='{maintenance}'/>
             <nvpair id='p2' name='dc-deadtime' value='60s'/></cluster_property_set></crm_config>
           <nodes><node id='n1' uname='n1'/><node id='n2' uname='n2'/></nodes>
           <resources><primitive id='web' class='ocf' provider='shop' type='Web'/>
             <primitive id='far' class='ocf' provider='pacemaker' type='remote'/></resources>
           <constraints><rsc_order id='far-web' first='far' then='web' kind='Optional'/>
             <rsc_location id='web-n2' rsc='web' node='n2' score='5'/></constraints></configuration>
         <status><node_state id='{runs_on}' uname='{runs_on}' in_ccm='true' crmd='online' join='member'
           expected='member'><lrm id='l'><lrm_resources><lrm_resource id='web' class='ocf' provider='shop' type='Web'>
           <lrm_rsc_op id='web_last_0' operation_key='web_start_0' operation='start' call-id='1' rc-code='0'
             op-status='0' interval='0' transition-magic='0:0;1:1:0:x'/>
         </lrm_resource></lrm_resources></lrm></node_state></status></cib>"
    )
}

#[test]
fn an_import_says_what_does_not_hold_and_lets_nothing_run_twice() {
    let Some(cluster) = Cluster::start() else { return };
    let import = "cluster import --cib old.xml";
    let write = |text: String| std::fs::write(cluster.path("old.xml"), text).unwrap();
    write(pacemakers("n2", true));
    cluster.bad(import, "web runs on n2, which is no node here");
    write(pacemakers("n1", false));
    cluster.bad(import, "maintenance-mode=true");
    cluster.good(&format!("{import} --dry-run"));
    assert!(!cluster.good("cluster cib").contains("web"));

    write(pacemakers("n1", true));
    let said = cluster.good(import);
    for line in [
        "left out: 'far'",
        "far-web",
        "no effect: dc-deadtime",
        "ocf:shop:Web",
        "n2 has not joined",
    ] {
        assert!(said.contains(line), "{line}: {said}");
    }
    let kept = cluster.good("cluster cib");
    assert!(
        kept.contains("web-n2") && !kept.contains("far") && !kept.contains("uname=\"n2\""),
        "{kept}"
    );

    cluster.good(import);
    cluster.good("property set batch-limit=7");
    cluster.bad(import, "has a configuration already");
}

/// clients.md 5: they stayed listed, and no command took them away.
#[test]
fn failures_go_with_their_resource() {
    let Some(cluster) = Cluster::start() else { return };
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        return println!("skipped: ocf:pacemaker:Dummy is not installed");
    }
    cluster.good("property set stonith-enabled=false");
    cluster.good("resource create doomed ocf:pacemaker:Dummy state=/nonexistent/state");
    cluster.good("resource create absent ocf:nobody:Nothing --force");
    cluster.good("status wait 30");
    assert!(cluster.good("status").contains("doomed_"), "it has not failed");
    cluster.good("resource delete doomed absent");
    cluster.good("status wait 30");
    for shown in [cluster.good("status"), cluster.good("compat crm_mon -1 -f")] {
        assert!(!shown.contains("doomed") && !shown.contains("absent"), "{shown}");
    }
}

#[test]
fn an_alert_hears_what_an_agent_did() {
    let Some(cluster) = Cluster::start() else { return };
    // Alert agents do not run as root.
    let (agent, heard) = (cluster.path("alert"), cluster.path("heard"));
    std::fs::write(&heard, "").unwrap();
    std::fs::set_permissions(&heard, Permissions::from_mode(0o666)).unwrap();
    std::fs::set_permissions(cluster.path(""), Permissions::from_mode(0o755)).unwrap();
    let script = "#!/bin/sh\necho $CRM_alert_task $CRM_alert_rsc >>\"$CRM_alert_recipient\"\n";
    rota_test_programs::write_program(&agent, script);
    cluster.good(&format!("alert create id=ear path={}", agent.display()));
    cluster.good(&format!("alert recipient add ear value={}", heard.display()));
    cluster.good("resource create web ocf:test:None --force");
    let deadline = Instant::now() + Duration::from_secs(30);
    while !std::fs::read_to_string(&heard).unwrap().contains(" web") {
        assert!(Instant::now() < deadline, "no alert: {}", cluster.good("status"));
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn access_rules_bind_whoever_is_not_root() {
    let group = Group::from_name("haclient").unwrap().filter(|_| geteuid().is_root());
    let Some((user, group)) = User::from_name("nobody").unwrap().zip(group) else {
        assert!(std::env::var_os("CI").is_none(), "CI has root and the group haclient");
        return eprintln!("skipped: it takes root and the group haclient");
    };
    let Some(cluster) = Cluster::start() else { return };
    for directory in ["", "etc"] {
        std::fs::set_permissions(cluster.path(directory), Permissions::from_mode(0o755)).unwrap();
    }
    let may = |words: &str| {
        // The program may lie where only root can go.
        let mut command = Command::new("/proc/self/fd/0");
        command.arg0("rota").stdin(std::fs::File::open(ROTA).unwrap()).args(words.split(' '));
        command.uid(user.uid.as_raw()).gid(group.gid.as_raw()).current_dir("/");
        let done = command.env("ROTA_SOCKET", cluster.path("etc/run/rota.sock")).output().unwrap();
        done.status.success().then_some(()).ok_or_else(|| String::from_utf8(done.stderr).unwrap())
    };
    cluster.good("resource create web ocf:test:None --force --disabled");
    assert_eq!(may("property set batch-limit=7"), Ok(()));
    cluster.good("acl role create reader read xpath /cib");
    cluster.good("acl role create operator write id web");
    cluster.good("acl user create nobody reader");
    cluster.good("acl enable");
    for words in ["property set batch-limit=8", "stonith fence n1", "resource unmanage web"] {
        assert!(may(words).is_err_and(|why| why.contains("roles")), "{words}: {:?}", may(words));
    }
    cluster.good("acl role assign operator to nobody");
    assert_eq!(may("resource unmanage web"), Ok(()));
    // What is hidden from somebody is neither in their way nor lost by them.
    for made in ["a --group g", "b --group g", "c --group g", "d clone"] {
        let (id, place) = made.split_once(' ').unwrap();
        cluster.good(&format!("resource create {id} ocf:test:None {place} --force --disabled"));
    }
    cluster.good("acl permission add operator write id g deny id b deny id d");
    cluster.good("acl permission add operator read xpath //nvpair[@name='target-role']");
    assert_eq!(may("status"), Ok(()));
    assert_eq!(may("resource meta c priority=1"), Ok(()));
    assert_eq!(cluster.good("resource group list"), "g: a b c\n");
}

/// A cluster of one node that runs `a`, `b` and a group; none without the agent for that.
fn shop() -> Option<Cluster> {
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        assert!(std::env::var_os("CI").is_none(), "CI has ocf:pacemaker:Dummy");
        eprintln!("skipped: there is no ocf:pacemaker:Dummy");
        return None;
    }
    let cluster = Cluster::start()?;
    cluster.good("property set stonith-enabled=false");
    for (id, place) in [("a", ""), ("b", ""), ("g1", "--group g"), ("g2", "--group g")] {
        // Others run the same agent on this host.
        let state = cluster.path(id).display().to_string();
        cluster.good(&format!("resource create {id} ocf:pacemaker:Dummy state={state} {place}"));
    }
    cluster.good("constraint order a then b id=first --wait=60");
    Some(cluster)
}
