//! Tests of rendering and key handling, without a terminal or a cluster.

use std::time::Duration;

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use rota_status::{FencingNow, NodeCondition, StatusReport};
use serde_json::{Value, json};

use super::look::Look;
use super::page::{Size, page};
use super::screen::{Effect, Event, Screen};

const WIDE: Size = Size { width: 90, height: 30 };

fn resource(id: &str, parents: &[&str], role: &str, nodes: &[&str]) -> Value {
    json!({"id": id, "agent": "ocf:heartbeat:Dummy", "parents": parents, "role": role,
           "nodes": nodes, "failed": false, "managed": true, "blocked": false})
}

/// Three nodes, one of them lost, and some resources.
fn shop(more: usize) -> StatusReport {
    let node = |id: u32, state: &str| json!({"id": id, "name": format!("n{id}"), "state": state, "votes": true, "life": null});
    let mut resources = vec![
        resource("vip", &["shop"], "Started", &["n1"]),
        resource("web", &["shop"], "Started", &["n1"]),
        resource("db", &[], "Started", &["n2"]),
    ];
    resources.extend((0..more).map(|n| resource(&format!("r{n}"), &[], "Started", &["n3"])));
    serde_json::from_value(json!({
        "cluster": "shop", "via": "n1", "dc": "n1", "quorum": true, "fencing": true, "term": 1, "view": 1,
        "nodes": [node(1, "online"), node(2, "unclean"), node(3, "standby")], "resources": resources,
        "failures": [], "fencing_history": [], "fencing_now": [], "pending": ["fencing n2"],
        "warnings": []
    }))
    .unwrap()
}

fn seen(report: StatusReport) -> Screen {
    let mut screen = Screen::new();
    let conditions = rota_status::Conditions::from_text(&report);
    screen.step(Event::Seen(Box::new((report, conditions))), &mut Vec::new());
    screen
}

/// Presses one key after the other; `\n` is Enter, `\t` Tab, `\u{1b}` Esc.
fn press(screen: &mut Screen, keys: &str) -> Vec<Effect> {
    let mut todo = Vec::new();
    for key in keys.chars() {
        let code = match key {
            '\n' => KeyCode::Enter,
            '\t' => KeyCode::Tab,
            '\u{1b}' => KeyCode::Esc,
            letter => KeyCode::Char(letter),
        };
        screen.step(Event::Key(KeyEvent::new(code, KeyModifiers::NONE)), &mut todo);
    }
    todo
}

fn text(screen: &Screen, size: Size) -> String {
    let lines = page(screen, size, Duration::ZERO, Look::Plain);
    assert_eq!(lines.len(), size.height);
    lines.iter().map(|line| format!("{}\n", line.to_string().trim_end())).collect()
}

fn words(text: &str) -> Vec<String> {
    text.split(' ').map(str::to_owned).collect()
}

fn answered(words_run: &str, text: &str, is_good: bool) -> Event {
    Event::Answered { words: words(words_run), text: text.to_owned(), is_good }
}

const SMALL: Size = Size { width: 80, height: 24 };

#[test]
fn a_failure_leads_with_the_affected_services_and_the_next_step() {
    let shown = text(&seen(shop(0)), SMALL);
    let expected = "\
Affected: db
Cause: n2 is lost and not fenced
Next step: verify that n2 is powered off, then confirm its fencing
    rota stonith confirm n2
Cluster shop seen from n1: has quorum, DC is n1
1 of 3 nodes online, 1 in standby, 2 of 3 resources active
! n2 is lost: its resources are not recovered until it is fenced
    rota stonith confirm n2   (after verifying that it is off)
Nodes (3)
  n2               UNCLEAN
  n1               online
  n3               standby
Resources (3)
> db        Started n2 (UNCLEAN)
  shop/vip  Started n1
  shop/web  Started n1
Pending actions
  fencing n2
";
    assert!(shown.starts_with(expected), "{shown}");
}

#[test]
fn long_warnings_and_fence_devices_do_not_hide_the_affected_services() {
    let mut report = shop(300);
    report.nodes[2].state = NodeCondition::Unclean;
    report.warnings = vec!["a long warning ".repeat(30).into(); 4];
    report.resources[0].agent = "stonith:fence_x".into();
    report.resources[0].nodes = vec!["n2".into()];
    let shown = text(&seen(report), SMALL);
    let lines: Vec<&str> = shown.lines().collect();
    assert!(lines[0].starts_with("Affected: db, r0, r1") && lines[1].ends_with(" more"), "{shown}");
    assert!(lines[3].starts_with("Next step: "), "{shown}");
    assert!(shown.matches("(UNCLEAN)").count() >= 6 && !shown.contains("vip"), "{shown}");
}

#[test]
fn the_next_step_depends_on_the_failure() {
    let lead = |change: &dyn Fn(&mut StatusReport)| {
        let mut report = shop(0);
        change(&mut report);
        text(&seen(report), WIDE).split("Cluster shop").next().unwrap().to_owned()
    };
    let fencing = FencingNow { target: "n2".into(), phase: "trying".into(), stuck: false };
    let waiting = lead(&|report| report.fencing_now = vec![fencing.clone()]);
    assert!(waiting.contains("Next step: wait") && !waiting.contains("confirm"), "{waiting}");
    let minority = lead(&|report| report.quorum = false);
    assert!(minority.contains("cluster recover") && !minority.contains("confirm"), "{minority}");
    let pair = lead(&|report| {
        report.nodes.pop();
        report.quorum = false;
        report.warnings = vec!["maintenance mode: …".into()];
        (report.resources[0].agent, report.resources[0].disabled) = ("stonith:x".into(), true);
    });
    let pair = pair.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in ["in maintenance mode", "cannot be used: vip", "rota stonith confirm n2"] {
        assert!(pair.contains(part), "{pair}");
    }
    let failed = lead(&|report| {
        report.nodes[1].state = NodeCondition::Online;
        report.resources[1].failed = true;
        let failure = json!([{"resource": "web", "key": "web_start_0", "node": "n1", "rc": 1,
                              "reason": "port in use", "at": 0}]);
        report.failures = serde_json::from_value(failure).unwrap();
    });
    assert!(failed.starts_with("Affected: web\nCause: web_start_0 failed on n1: port in use"));
    assert!(failed.contains("rota resource cleanup web"), "{failed}");
    assert_eq!(lead(&|report| report.nodes[1].state = NodeCondition::Online), "");
}

#[test]
fn stopped_resource_shows_its_reason() {
    let mut report = shop(0);
    let db = report.resources.iter_mut().find(|one| one.id == "db").unwrap();
    (db.role, db.nodes, db.why) = ("Stopped".into(), Vec::new(), Some("it is disabled".into()));
    let shown = text(&seen(report), WIDE);
    assert!(shown.contains("db        Stopped: it is disabled\n"), "{shown}");
}

#[test]
fn large_list_scrolls_to_the_selection_and_can_be_filtered() {
    let mut screen = seen(shop(1000));
    press(&mut screen, &" ".repeat(30));
    let shown = text(&screen, WIDE);
    assert!(shown.contains("of 1003)") && shown.contains("> r447"), "{shown}");
    press(&mut screen, "/r99\n");
    let shown = text(&screen, WIDE);
    assert!(shown.contains("Resources (11, with 'r99')") && shown.contains("r999"), "{shown}");
    press(&mut screen, "\u{1b}f");
    assert!(text(&screen, WIDE).contains("Resources (1, only what needs attention)"));
}

#[test]
fn nothing_is_wider_than_a_narrow_terminal() {
    let size = Size { width: 40, height: 24 };
    let shown = text(&seen(shop(5)), size);
    let body = shown.lines().take(size.height - 1);
    let wide: Vec<&str> = body.filter(|line| line.chars().count() > size.width).collect();
    assert_eq!(wide, Vec::<&str>::new());
    assert!(shown.contains("rota stonith confirm n2"), "{shown}");
}

#[test]
fn change_is_previewed_before_it_runs() {
    let mut screen = seen(shop(0));
    assert_eq!(press(&mut screen, "\ts"), [Effect::Run(words("node standby n2 --dry-run"))]);
    // Enter does nothing until the preview arrives.
    assert_eq!(press(&mut screen, "\n"), []);
    screen.step(answered("node standby n2 --dry-run", "  web moves to n3", true), &mut Vec::new());
    assert!(text(&screen, WIDE).contains("web moves to n3\n\nEnter confirms, Esc cancels"));
    assert_eq!(press(&mut screen, "\n"), [Effect::Run(words("node standby n2"))]);
    screen.step(answered("node standby n2", "", true), &mut Vec::new());
    assert!(text(&screen, WIDE).contains("rota node standby n2\ndone"));
}

#[test]
fn refused_command_cannot_be_confirmed() {
    let mut screen = seen(shop(0));
    assert_eq!(press(&mut screen, "jm"), [Effect::Run(words("resource move shop --dry-run"))]);
    screen.step(answered("resource move shop --dry-run", "rota: no", false), &mut Vec::new());
    assert!(text(&screen, WIDE).contains("rota: no"));
    assert_eq!(press(&mut screen, "\n"), []);
}

#[test]
fn stale_status_is_marked() {
    let lines = page(&seen(shop(0)), WIDE, Duration::from_secs(9), Look::Plain);
    assert_eq!(lines[0].to_string(), "This status is 9 s old: the daemon does not answer");
    let mut screen = Screen::new();
    screen.step(Event::Silent("rotad is not there".to_owned()), &mut Vec::new());
    assert!(text(&screen, WIDE).starts_with("No status is available: rotad is not there\n"));
}

#[test]
fn a_resource_on_an_unclean_node_needs_attention() {
    let mut screen = seen(shop(0));
    press(&mut screen, "f");
    assert!(screen.resources().iter().map(|one| one.id.as_str()).eq(["db"]));
}
