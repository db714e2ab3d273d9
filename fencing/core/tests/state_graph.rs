//! Draws the job's state machine as a Graphviz graph by sending every event in every state. A change of behaviour shows
//! as a changed edge. `ROTA_BLESS=1` rewrites the golden file.

use std::collections::BTreeSet;
use std::path::Path;

use rota_fencing::*;
use rota_types::{BootId, Incarnation, StartId};

use crate::common::*;

const DEVICE: [(&str, &str); 3] =
    [("pcmk_host_list", "n3"), ("pcmk_reboot_retries", "1"), ("pcmk_delay_base", "1s")];

fn delaying_job(goal: FenceGoal) -> FencerHarness {
    let mut harness = FencerHarness::new(
        vec![device_with_params("d", &DEVICE)],
        Topology::new(),
        vec![node(1, &[])],
    );
    harness.submit(request("n3", goal, 7));
    harness
}

fn running_job(goal: FenceGoal) -> FencerHarness {
    let mut harness = delaying_job(goal);
    harness.wake_at(1000);
    harness
}

fn job_in_state(state: &str) -> FencerHarness {
    match state {
        "Delaying" => delaying_job(FenceGoal::Reboot),
        "Trying" => running_job(FenceGoal::Reboot),
        "Trying (off)" => running_job(FenceGoal::Off),
        "Exhausted" => {
            let mut harness = running_job(FenceGoal::Reboot);
            harness.reply(1, unreachable_reply());
            harness
        }
        "TurningOn" => {
            let mut harness = running_job(FenceGoal::Reboot);
            harness.reply(1, off_reply());
            harness
        }
        other => panic!("no way to reach {other}"),
    }
}

fn phase_name(harness: &FencerHarness) -> &'static str {
    match harness.fencer.jobs().next().map(|job| job.phase) {
        Some(Phase::Delaying { .. }) => "Delaying",
        Some(Phase::Trying { .. }) => "Trying",
        Some(Phase::Exhausted { .. }) => "Exhausted",
        Some(Phase::TurningOn) => "TurningOn",
        Some(Phase::Ended) | None => "Ended",
    }
}

type Step = fn(&mut FencerHarness) -> Vec<String>;

const STEPS: [(&str, Step); 12] = [
    ("asked again, same", |harness| harness.submit(request("n3", FenceGoal::Reboot, 7))),
    ("asked for a newer life", |harness| harness.submit(request("n3", FenceGoal::Reboot, 8))),
    ("proven off", |harness| harness.reply(1, off_reply())),
    ("off failed", |harness| harness.reply(1, unreachable_reply())),
    ("on", |harness| harness.reply(2, Reply::On)),
    ("on failed", |harness| harness.reply(2, unreachable_reply())),
    ("woken early", |harness| harness.wake_at(999)),
    ("woken late", |harness| harness.wake_at(100_000)),
    ("nodes changed", |harness| harness.send(Event::Nodes(vec![node(1, &["d"])]))),
    ("confirmed", |harness| {
        harness.send(Event::Confirmed {
            target: "n3".into(),
            incarnation: None,
            who: "root".into(),
        })
    }),
    ("seen as new boot", |harness| {
        let incarnation = Incarnation { boot: BootId(9), start: StartId(1) };
        harness.send(Event::NewIncarnation { target: "n3".into(), incarnation })
    }),
    ("withdrawn", |harness| harness.send(Event::Withdrawn { target: "n3".into() })),
];

#[test]
fn state_machine_matches_the_golden_graph() {
    let mut edges = BTreeSet::new();
    for state in ["Delaying", "Trying", "Trying (off)", "Exhausted", "TurningOn"] {
        for (name, step) in STEPS {
            let mut harness = job_in_state(state);
            let before = phase_name(&harness);
            let effects = step(&mut harness);
            let mut labels: Vec<&str> =
                effects.iter().map(|e| e.split(' ').next().unwrap_or(e)).collect();
            labels.retain(|word| *word != "note");
            if phase_name(&harness) != before || !labels.is_empty() {
                let labels = labels.join(", ");
                edges.insert(format!(
                    "  \"{state}\" -> \"{}\" [label=\"{name} / {labels}\"];\n",
                    phase_name(&harness)
                ));
            }
        }
    }
    let graph = format!("digraph fencing_job {{\n{}}}\n", edges.into_iter().collect::<String>());
    let golden = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden/job.dot");
    if std::env::var_os("ROTA_BLESS").is_some() {
        std::fs::write(&golden, &graph).unwrap();
    }
    assert_eq!(graph, std::fs::read_to_string(golden).unwrap());
}
