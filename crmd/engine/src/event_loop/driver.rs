//! One iteration of the event loop.

use super::BATCH_MAX;
use crate::event::{Input, Now, Output};
use crate::node::{Error, Node};

/// What a node runs on: sockets, processes and a clock, real or simulated.
pub trait Driver {
    /// The node; none once its daemon has exited, which any output may cause.
    fn node(&mut self) -> Option<&mut Node>;

    /// The time.
    fn now(&self) -> Now;

    /// The next input, without blocking.
    fn next_input(&mut self) -> Option<Input>;

    /// Executes an output.
    fn execute(&mut self, output: Output);
}

/// Handles the pending inputs, sends the leader's new Raft entries, then executes the node's outputs until none are
/// left.
///
/// # Errors
/// Every error is fatal for the node.
pub fn run_iteration(driver: &mut impl Driver) -> Result<(), Error> {
    for _ in 0..BATCH_MAX {
        let (Some(input), now, Some(node)) = (driver.next_input(), driver.now(), driver.node())
        else {
            break;
        };
        node.handle(now, input)?;
    }
    let now = driver.now();
    let early = driver.node().map(|node| node.take_early_outputs(now));
    execute_all(driver, early.unwrap_or_default());
    while let Some(node) = driver.node() {
        let (outputs, has_more) = (node.take_outputs(now)?, node.has_more_effects());
        execute_all(driver, outputs);
        if !has_more {
            break;
        }
    }
    Ok(())
}

fn execute_all(driver: &mut impl Driver, outputs: Vec<Output>) {
    for output in outputs {
        if driver.node().is_some() {
            driver.execute(output);
        }
    }
}
