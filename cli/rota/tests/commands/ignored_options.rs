//! Every option is either used or reported as ignored.

use std::path::{Path, PathBuf};

use rota_cib::options::{CLUSTER, META, OPERATION, OptionSpec};
use rota_edit::ignored_options::IGNORED_OPTIONS;

use super::run;
use super::stories::split_args;

/// Informational properties.
const INFORMATIONAL_OPTIONS: [&str; 2] = ["dc-version", "last-lrm-refresh"];

/// In the plans that `crm_simulate` shows; no node acts upon them.
const DISPLAY_ONLY_OPTIONS: [&str; 3] =
    ["cluster-delay", "enable-startup-probes", "node-pending-timeout"];

/// Whether a source file counts as using the options that it names. Tests and option tables do not.
fn is_option_consumer(path: &Path) -> bool {
    let path = path.to_string_lossy();
    let is_table = path.contains("cib/src/options/") || path.ends_with("cib/src/xml/upgrade.rs");
    path.ends_with(".rs") && !path.contains("/tests/") && !is_table
}

fn collect_sources(folder: &Path, into: &mut Vec<PathBuf>) {
    for path in std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path())
    {
        match path.is_dir() {
            true => collect_sources(&path, into),
            false => into.extend(is_option_consumer(&path).then_some(path)),
        }
    }
}

#[test]
fn every_option_is_used_or_listed_as_ignored() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut files = Vec::new();
    for part in ["crmd", "fencing", "membership", "resource-agents"] {
        collect_sources(&root.join(part), &mut files);
    }
    let text: String = files
        .iter()
        .map(|path| std::fs::read_to_string(path).expect("a readable source"))
        .collect();
    let is_ignored = |name: &str| IGNORED_OPTIONS.iter().any(|(idle, _)| *idle == name);
    let is_read = |known: &&OptionSpec| {
        let is_named = |name: &str| text.contains(&format!("\"{name}\""));
        known.names().any(is_named) && !DISPLAY_ONLY_OPTIONS.contains(&known.name)
    };
    let all = || CLUSTER.iter().chain(META).chain(OPERATION);
    let silent: Vec<&str> = all()
        .filter(|known| {
            !is_read(known)
                && !is_ignored(known.name)
                && !INFORMATIONAL_OPTIONS.contains(&known.name)
                && !command_warnings(&format!("property set {}=1 --force", known.name))
                    .contains("has no effect")
        })
        .map(|known| known.name)
        .collect();
    assert!(silent.is_empty(), "taken in silence, and read by nobody: {silent:?}");
    let read: Vec<&str> =
        all().filter(is_read).map(|known| known.name).filter(|name| is_ignored(name)).collect();
    assert!(read.is_empty(), "read, though they are said to have no effect: {read:?}");
}

/// The remarks on a command in a cluster that has a clone `c-clone`, promotable `p` and `q`, and a service `web`.
fn command_warnings(line: &str) -> String {
    let text = r#"<cib><configuration><nodes><node id="1" uname="n1"/></nodes><resources>
        <clone id="c-clone"><primitive id="c" class="ocf" provider="pacemaker" type="Stateful"/></clone>
        <master id="p-clone"><primitive id="p" class="ocf" provider="pacemaker" type="Stateful"/></master>
        <master id="q-clone"><primitive id="q" class="ocf" provider="pacemaker" type="Stateful">
        <operations><op id="q-look" name="monitor" interval="8s"/></operations></primitive></master>
        <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></resources></configuration></cib>"#;
    let cib = rota_cib::xml::read(text.as_bytes()).expect("a readable Cib");
    let outcome = run(&split_args(line), &super::file_context(&cib));
    outcome.unwrap_or_else(|error| panic!("{line}: {error}")).messages.concat()
}

#[test]
fn ineffective_settings_cause_a_warning() {
    for (line, expected) in [
        ("resource op add web start on-fail=demote", "no effect on the start of web"),
        ("resource op add web stop on-fail=demote", "no effect on the stop of web"),
        ("resource op add c monitor interval=9s on-fail=demote", "role=Promoted"),
        (
            "resource op add c promote interval=1s",
            "the promote of c with interval=1s has no effect",
        ),
        ("resource op add web stop interval=9s timeout=90s", "nor have its timeout"),
        ("resource op add web start start-delay=5s", "'start-delay=5s' has no effect"),
        ("resource op add web stop on-fail=restart", "retried endlessly"),
        ("resource op add web monitor interval=9s role=Promoted", "while it is Started"),
        ("resource op add p monitor interval=9s", "while it is Promoted"),
        ("resource op add p monitor interval=9s role=Promoted", "while it is Unpromoted"),
        ("property set no-quorum-policy=ignore", "acts as 'freeze'"),
        ("property set no-quorum-policy=suicide", "acts as 'stop'"),
        ("property set node-pending-timeout=2h", "has no effect"),
        ("resource op add web monitor interval=9s requires=quorum", "'requires' has no effect"),
        ("stonith create f fence_rota_ipmi retry_on=2 --force", "'retry_on' has no effect"),
        (
            "resource bundle create b container podman image=i network control-port=9",
            "has no effect",
        ),
        ("constraint order web then web", "cycle: web -> web"),
        ("resource meta c clone-max=2", "rota resource meta c-clone clone-max=2"),
        ("constraint location web rule date-spec hours=25-30", "hours run from 0 to 23"),
        ("constraint location web rule date-spec hours=22-6", "begin with the lower value"),
        ("constraint location web rule date in_range 2031-01-01 to 2030-01-01", "is never true"),
    ] {
        assert!(command_warnings(line).contains(expected), "{line}: {}", command_warnings(line));
    }
    for line in [
        "resource op add q monitor interval=9s role=Promoted on-fail=demote",
        "resource op add web monitor interval=9s start-delay=5s",
        "resource op add web monitor interval=9s role=Stopped",
        "resource op add c promote on-fail=demote",
        "resource meta c-clone clone-max=2",
        "constraint order c-clone then web",
        "constraint location web rule date-spec hours=20-24 weekdays=6-",
        "constraint location web rule date in_range 2030-01-01 to 2031-01-01",
    ] {
        assert_eq!(command_warnings(line), "", "{line}");
    }
}

#[test]
fn resources_without_fencing_cause_a_warning() {
    let is_warned = |resources: &str| {
        let text =
            format!("<cib><configuration><resources>{resources}</resources></configuration></cib>");
        let cib = rota_cib::xml::read(text.as_bytes()).expect("a good document");
        rota_edit::no_fencing_warning(&cib, rota_types::WallTime(0), &rota_cib::zone::UTC).is_some()
    };
    let service = "<primitive id='a' class='ocf' provider='p' type='T'/>";
    assert!(is_warned(service) && !is_warned(""));
    assert!(!is_warned(&format!("{service}<primitive id='f' class='stonith' type='fence_x'/>")));
}
