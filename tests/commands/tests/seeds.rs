//! Runs a check on a range of seeds.

use std::ops::Range;

use rota_sim::world::World;

/// Fails with the end of the log of each seed whose world has a violation.
pub fn assert_seeds(default: Range<u64>, run: impl Fn(u64) -> World) {
    let seeds = std::env::var("ROTA_SEEDS").map_or(default, |text| {
        let (first, end) = text.split_once("..").expect("ROTA_SEEDS is FIRST..END");
        first.parse().unwrap()..end.parse().unwrap()
    });
    let tail = std::env::var("ROTA_SIM_TAIL").map_or(40, |lines| lines.parse().unwrap());
    let mut failed = Vec::new();
    for seed in seeds {
        let world = run(seed);
        let Some(violation) = &world.violation else { continue };
        for (at, line) in world.story.iter().rev().take(tail).rev() {
            println!("{:>9.3} {line}", rota_sim::world::seconds(*at));
        }
        println!("seed {seed}: {}", violation.what);
        failed.push(seed);
    }
    assert!(failed.is_empty(), "failed seeds: {failed:?}");
}
