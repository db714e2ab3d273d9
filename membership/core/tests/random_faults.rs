//! Random faults on some nodes never make the others lose each other, and full connectivity returns afterwards.
//! `ROTA_SEED=n` runs a single seed.

use crate::simulation::Simulation;

const NODES: u64 = 5;
/// Faults affect only the nodes up to this id and their links.
const FAULTY_NODES: u64 = 2;
const SEEDS: u64 = 100;
const FAULTS: u64 = 25;

/// A small deterministic random number generator.
struct Rng(u64);

impl Rng {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_889);
        (self.0 >> 33) % bound
    }
}

fn random_fault(rng: &mut Rng) -> String {
    let victim = 1 + rng.below(FAULTY_NODES);
    let other = (victim + rng.below(NODES - 1)) % NODES + 1;
    match rng.below(18) {
        0 => format!("kill {victim}"),
        1 | 2 => format!("start {victim}"),
        3 => format!("boot {victim}"),
        4 => format!("pause {victim}"),
        5 | 6 => format!("resume {victim}"),
        7 => format!("hang {victim}"),
        8 => format!("unhang {victim}"),
        9 => format!("leave {victim}"),
        10 => format!("cut {victim} {other} {}", rng.below(2)),
        11 => format!("cut {victim} {other}"),
        12 => format!("oneway {victim} {other}"),
        13 => format!("heal {victim} 0"),
        14 => format!("loss {victim} {other} {} {}%", rng.below(2), rng.below(100)),
        15 => format!("flap {victim} {other} {}ms", 50 + rng.below(900)),
        16 => format!("replay {victim} {other}"),
        _ => format!("forget {other} {victim}"),
    }
}

/// Whether the node was killed or left and was not started again.
fn is_down(node: u64, commands: &[String]) -> bool {
    let applies_to = |verbs: &[&str], command: &str| {
        verbs.iter().any(|verb| command == format!("{verb} {node}"))
    };
    let newest_first = commands.iter().rev();
    newest_first
        .map(|command| {
            (applies_to(&["kill", "leave"], command), applies_to(&["start", "boot"], command))
        })
        .find(|(down, up)| *down || *up)
        .is_some_and(|(down, _)| down)
}

/// Loss reports between nodes to which nothing happened.
fn false_alarms(output: &str) -> Vec<&str> {
    let is_healthy = |id: &str| id.parse::<u64>().is_ok_and(|id| id > FAULTY_NODES);
    let alarm = |line: &&str| {
        let words: Vec<&str> = line.split_whitespace().collect();
        words[2] == "LOST" && is_healthy(words[1].trim_end_matches(':')) && is_healthy(words[3])
    };
    output.lines().filter(alarm).collect()
}

fn run_seed(seed: u64) {
    let mut rng = Rng(seed);
    let mut world = Simulation::default();
    let mut commands = vec![format!("cluster {NODES} links 2"), "run 1s".into()];
    // The unaffected nodes have some packet loss too.
    for pair in ["3 4", "3 5", "4 5"] {
        commands.extend([format!("loss {pair} 0 30%"), format!("loss {pair} 1 10%")]);
    }
    for _ in 0..FAULTS {
        let fault = random_fault(&mut rng);
        // A real reboot is preceded by silence.
        if let Some(host) = fault.strip_prefix("boot ") {
            commands.extend([format!("kill {host}"), "run 450ms".into()]);
        }
        commands.push(fault);
        commands.push(format!("run {}ms", rng.below(1500)));
    }
    commands.push("calm".into());
    for node in 1..=NODES {
        commands.extend(["resume", "unhang", "know"].map(|verb| format!("{verb} {node}")));
        if is_down(node, &commands) {
            commands.push(format!("boot {node}"));
        }
    }
    // The probation of a flapping node lasts up to ten seconds.
    commands.push("run 12s".into());
    for command in &commands {
        let output = world.command(command);
        assert!(
            false_alarms(&output).is_empty(),
            "seed {seed}, {command}:\n{output}\n{commands:#?}"
        );
    }
    for node in 1..=NODES {
        let choice = world.command(&format!("choose {node}"));
        let all = format!("{node} would choose: [1, 2, 3, 4, 5]\n");
        assert_eq!(choice, all, "seed {seed} did not converge: {commands:#?}");
    }
    let output = world.command("run 10s");
    assert_eq!(output, "", "seed {seed} is not quiet: {commands:#?}");
}

#[test]
fn random_faults_spare_healthy_nodes_and_the_cluster_converges() {
    let one = std::env::var("ROTA_SEED").ok().and_then(|seed| seed.parse().ok());
    match one {
        Some(seed) => run_seed(seed),
        None => (0..SEEDS).for_each(run_seed),
    }
}

/// A daemon that restarts within the detection time changes no membership, even on lossy links and at any point in the
/// heartbeat interval.
#[test]
fn quick_restarts_never_make_an_incomplete_matrix() {
    let mut rng = Rng(7);
    let mut world = Simulation::default();
    world.command("cluster 3 links 2");
    for pair in ["1 2", "1 3", "2 3"] {
        world.command(&format!("loss {pair} 0 30%"));
    }
    world.command("run 2s");
    for restart in 0..300 {
        // Rotate through the nodes and pause, to avoid crash-loop detection.
        let node = 1 + restart % 3;
        let mut output = world.command(&format!("kill {node}"));
        output += &world.command(&format!("run {}ms", rng.below(250)));
        output += &world.command(&format!("start {node}"));
        output += &world.command(&format!("run {}ms", 500 + rng.below(100)));
        let wrong = output.lines().find(|line| {
            let incomplete = line.contains("hearing") && !line.ends_with("1>2,3 2>1,3 3>1,2");
            incomplete || line.contains("LOST")
        });
        assert_eq!(wrong, None, "restart {restart} of {node}:\n{output}");
        world.command("rest 2s");
    }
}
