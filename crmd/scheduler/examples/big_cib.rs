//! Helper for `tests/bench/policy`. `big_cib NODES INSTANCES start|failed` prints a large CIB. `big_cib plan FILE`
//! prints the seconds spent parsing and scheduling one.

#[path = "../benches/big/mod.rs"]
mod big;

use std::error::Error;
use std::hint::black_box;
use std::time::Instant;

use big::{NOW, Scenario, cluster};
use rota_scheduler::{Options, plan};

fn main() -> Result<(), Box<dyn Error>> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    match args.as_slice() {
        [verb, file] if verb == "plan" => {
            let bytes = std::fs::read(file)?;
            let started = Instant::now();
            let cib = rota_cib::xml::read(&bytes)?;
            let read = started.elapsed().as_secs_f64();
            let once = |_| {
                let started = Instant::now();
                black_box(plan(&cib, NOW, &Options::default()));
                started.elapsed().as_secs_f64()
            };
            let fastest = (0..5).map(once).fold(f64::MAX, f64::min);
            println!("read {read:.4} planned {fastest:.4}");
        }
        [nodes, instances, scenario] => {
            let scenario =
                if scenario == "failed" { Scenario::NodeLost } else { Scenario::ColdStart };
            print!(
                "{}",
                rota_cib::xml::write(&cluster(nodes.parse()?, instances.parse()?, scenario))
            );
        }
        _ => return Err("usage: big_cib NODES INSTANCES start|failed, or big_cib plan FILE".into()),
    }
    Ok(())
}
