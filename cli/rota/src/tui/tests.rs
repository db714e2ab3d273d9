//! Tests of rendering and key handling, without a terminal or a cluster.

use std::time::Duration;

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use rota_status::{NodeCondition, PendingFencing, Status};
use serde_json::{Value, json};

use super::render::{Size, render_screen};
use super::screen::{Effect, Event, Screen};
use super::theme::Theme;

const WIDE_TERMINAL: Size = Size { width: 90, height: 30 };

fn resource_json(id: &str, parents: &[&str], role: &str, nodes: &[&str]) -> Value {
    json!({"id": id, "agent": "ocf:heartbeat:Dummy", "parents": parents, "role": role,
           "nodes": nodes, "failed": false, "managed": true, "blocked": false})
}

/// Three nodes, one of them lost, and some resources.
fn sample_report(extra_resources: usize) -> Status {
    let node = |id: u32, state: &str| json!({"id": id, "name": format!("n{id}"), "state": state, "votes": true, "life": null});
    let mut resources = vec![
        resource_json("vip", &["shop"], "Started", &["n1"]),
        resource_json("web", &["shop"], "Started", &["n1"]),
        resource_json("db", &[], "Started", &["n2"]),
    ];
    resources.extend(
        (0..extra_resources).map(|n| resource_json(&format!("r{n}"), &[], "Started", &["n3"])),
    );
    serde_json::from_value(json!({
        "cluster": "shop", "via": "n1", "dc": "n1", "quorum": true, "fencing": true, "term": 1, "view": 1,
        "nodes": [node(1, "online"), node(2, "unclean"), node(3, "standby")], "resources": resources,
        "failures": [], "fencing_history": [], "fencing_now": [], "pending": ["fencing n2"],
        "warnings": []
    }))
    .unwrap()
}

fn screen_with_report(report: Status) -> Screen {
    let mut screen = Screen::new();
    screen.handle_event(Event::StatusUpdated(Box::new(report)), &mut Vec::new());
    screen
}

/// Presses one key after the other; `\n` is Enter, `\t` Tab, `\u{1b}` Esc.
fn press_keys(screen: &mut Screen, keys: &str) -> Vec<Effect> {
    let mut effects = Vec::new();
    for key in keys.chars() {
        let code = match key {
            '\n' => KeyCode::Enter,
            '\t' => KeyCode::Tab,
            '\u{1b}' => KeyCode::Esc,
            letter => KeyCode::Char(letter),
        };
        screen.handle_event(Event::Key(KeyEvent::new(code, KeyModifiers::NONE)), &mut effects);
    }
    effects
}

fn render_text(screen: &Screen, size: Size) -> String {
    let lines = render_screen(screen, size, Duration::ZERO, Theme::Plain);
    assert_eq!(lines.len(), size.height);
    lines.iter().map(|line| format!("{}\n", line.to_string().trim_end())).collect()
}

fn split_args(text: &str) -> Vec<String> {
    text.split(' ').map(str::to_owned).collect()
}

fn command_finished(command_line: &str, text: &str, succeeded: bool) -> Event {
    Event::CommandFinished { args: split_args(command_line), output: text.to_owned(), succeeded }
}

const SMALL_TERMINAL: Size = Size { width: 80, height: 24 };

#[test]
fn a_failure_leads_with_the_affected_services_and_the_next_step() {
    let rendered = render_text(&screen_with_report(sample_report(0)), SMALL_TERMINAL);
    let expected = "\
Affected: db
Cause: n2 is lost and not fenced
Next step: verify that n2 is powered off, then confirm its fencing
    rota stonith confirm n2
Cluster shop seen from n1: has quorum, DC is n1
1 of 3 nodes online, 1 in standby, 2 of 3 resources active
! n2 is lost: resources that require fencing wait until it is fenced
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
    assert!(rendered.starts_with(expected), "{rendered}");
}

#[test]
fn long_warnings_and_fence_devices_do_not_hide_the_affected_services() {
    let mut report = sample_report(300);
    report.nodes[2].state = NodeCondition::Unclean;
    report.warnings = vec!["a long warning ".repeat(30).into(); 4];
    report.resources[0].agent = "stonith:fence_x".into();
    report.resources[0].nodes = vec!["n2".into()];
    let rendered = render_text(&screen_with_report(report), SMALL_TERMINAL);
    let lines: Vec<&str> = rendered.lines().collect();
    assert!(
        lines[0].starts_with("Affected: db, r0, r1") && lines[1].ends_with(" more"),
        "{rendered}"
    );
    assert!(lines[3].starts_with("Next step: "), "{rendered}");
    assert!(rendered.matches("(UNCLEAN)").count() >= 6 && !rendered.contains("vip"), "{rendered}");
}

#[test]
fn the_next_step_depends_on_the_failure() {
    let impact_text = |change: &dyn Fn(&mut Status)| {
        let mut report = sample_report(0);
        change(&mut report);
        render_text(&screen_with_report(report), WIDE_TERMINAL)
            .split("Cluster shop")
            .next()
            .unwrap()
            .to_owned()
    };
    let fencing = PendingFencing { target: "n2".into(), phase: "trying".into(), is_blocked: false };
    let waiting = impact_text(&|report| report.fencing_now = vec![fencing.clone()]);
    assert!(waiting.contains("Next step: wait") && !waiting.contains("confirm"), "{waiting}");
    let minority = impact_text(&|report| report.quorum = false);
    assert!(minority.contains("cluster recover") && !minority.contains("confirm"), "{minority}");
    let pair = impact_text(&|report| {
        report.nodes.pop();
        report.quorum = false;
        report.maintenance_mode = true;
        (report.resources[0].agent, report.resources[0].disabled) = ("stonith:x".into(), true);
    });
    let pair = pair.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in ["in maintenance mode", "cannot be used: vip", "rota stonith confirm n2"] {
        assert!(pair.contains(part), "{pair}");
    }
    let failed = impact_text(&|report| {
        report.nodes[1].state = NodeCondition::Online;
        report.resources[1].failed = true;
        let failure = json!([{"resource": "web", "key": "web_start_0", "node": "n1", "rc": 1,
                              "reason": "port in use", "at": 0}]);
        report.failures = serde_json::from_value(failure).unwrap();
    });
    assert!(failed.starts_with("Affected: web\nCause: web_start_0 failed on n1: port in use"));
    assert!(failed.contains("rota resource cleanup web"), "{failed}");
    assert_eq!(impact_text(&|report| report.nodes[1].state = NodeCondition::Online), "");
}

#[test]
fn stopped_resource_shows_its_reason() {
    let mut report = sample_report(0);
    let db = report.resources.iter_mut().find(|one| one.id == "db").unwrap();
    (db.role, db.nodes, db.why) = ("Stopped".into(), Vec::new(), Some("it is disabled".into()));
    let rendered = render_text(&screen_with_report(report), WIDE_TERMINAL);
    assert!(rendered.contains("db        Stopped: it is disabled\n"), "{rendered}");
}

#[test]
fn large_list_scrolls_to_the_selection_and_can_be_filtered() {
    let mut screen = screen_with_report(sample_report(1000));
    press_keys(&mut screen, &" ".repeat(30));
    let rendered = render_text(&screen, WIDE_TERMINAL);
    assert!(rendered.contains("of 1003)") && rendered.contains("> r447"), "{rendered}");
    press_keys(&mut screen, "/r99\n");
    let rendered = render_text(&screen, WIDE_TERMINAL);
    assert!(
        rendered.contains("Resources (11, with 'r99')") && rendered.contains("r999"),
        "{rendered}"
    );
    press_keys(&mut screen, "\u{1b}f");
    assert!(
        render_text(&screen, WIDE_TERMINAL).contains("Resources (1, only what needs attention)")
    );
}

#[test]
fn nothing_is_wider_than_a_narrow_terminal() {
    let size = Size { width: 40, height: 24 };
    let rendered = render_text(&screen_with_report(sample_report(5)), size);
    let body = rendered.lines().take(size.height - 1);
    let wide: Vec<&str> = body.filter(|line| line.chars().count() > size.width).collect();
    assert_eq!(wide, Vec::<&str>::new());
    assert!(rendered.contains("rota stonith confirm n2"), "{rendered}");
}

#[test]
fn change_is_previewed_before_it_runs() {
    let mut screen = screen_with_report(sample_report(0));
    assert_eq!(
        press_keys(&mut screen, "\ts"),
        [Effect::RunCommand(split_args("node standby n2 --dry-run"))]
    );
    // Enter does nothing until the preview arrives.
    assert_eq!(press_keys(&mut screen, "\n"), []);
    screen.handle_event(
        command_finished("node standby n2 --dry-run", "  web moves to n3", true),
        &mut Vec::new(),
    );
    assert!(
        render_text(&screen, WIDE_TERMINAL)
            .contains("web moves to n3\n\nEnter confirms, Esc cancels")
    );
    assert_eq!(press_keys(&mut screen, "\n"), [Effect::RunCommand(split_args("node standby n2"))]);
    screen.handle_event(command_finished("node standby n2", "", true), &mut Vec::new());
    assert!(render_text(&screen, WIDE_TERMINAL).contains("rota node standby n2\ndone"));
}

#[test]
fn refused_command_cannot_be_confirmed() {
    let mut screen = screen_with_report(sample_report(0));
    assert_eq!(
        press_keys(&mut screen, "jm"),
        [Effect::RunCommand(split_args("resource move shop --dry-run"))]
    );
    screen.handle_event(
        command_finished("resource move shop --dry-run", "rota: no", false),
        &mut Vec::new(),
    );
    assert!(render_text(&screen, WIDE_TERMINAL).contains("rota: no"));
    assert_eq!(press_keys(&mut screen, "\n"), []);
}

#[test]
fn stale_status_is_marked() {
    let lines = render_screen(
        &screen_with_report(sample_report(0)),
        WIDE_TERMINAL,
        Duration::from_secs(9),
        Theme::Plain,
    );
    assert_eq!(lines[0].to_string(), "This status is 9 s old: the daemon does not answer");
    let mut screen = Screen::new();
    screen.handle_event(Event::StatusUnavailable("rotad is not there".to_owned()), &mut Vec::new());
    assert!(
        render_text(&screen, WIDE_TERMINAL)
            .starts_with("No status is available: rotad is not there\n")
    );
}

#[test]
fn a_resource_on_an_unclean_node_needs_attention() {
    let mut screen = screen_with_report(sample_report(0));
    press_keys(&mut screen, "f");
    assert!(screen.visible_resources().iter().map(|one| one.id.as_str()).eq(["db"]));
}
