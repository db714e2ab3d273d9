//! A handful of seeds on every run; the program runs thousands.

use rota_sim::run::{RunOptions, run};

#[test]
fn some_seeds_survive_random_faults() {
    for seed in 1..=6 {
        let outcome = run(&RunOptions::new(seed, 4));
        let found = outcome.violation.as_ref().map(|violation| violation.what.as_str());
        assert_eq!(found, None, "seed {seed}:\n{}", outcome.log_tail(120));
    }
}

#[test]
fn a_seed_gives_a_reproducible_run() {
    let (one, other) = (run(&RunOptions::new(3, 3)), run(&RunOptions::new(3, 3)));
    assert_eq!(one.world.events, other.world.events);
    assert_eq!(one.world.story, other.world.story);
}
