//! Runs the scheduler in its own thread, so that the main loop stays responsive.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{Receiver, Sender, SyncSender, channel};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use rota_ids::Term;
use rota_node::planner::Cancellation;
use rota_node::{Event, PlanJob, PlanTold};

use crate::inputs::{Input, Inputs};
use crate::plan_inputs::{Plan, PlanInput, PlanInputs};

/// The average rate limit for saved inputs. Serializing one delays the next run, and the Raft log shares the disk, so a
/// very large cluster saves only some.
const KEPT_BYTES_A_SECOND: f64 = 64_000.0;

/// The burst allowance of that limit, because a failover has many transitions.
const KEPT_AHEAD: Duration = Duration::from_secs(60);

/// The scheduler thread, which runs one job at a time.
pub struct Planner {
    jobs: Sender<Asked>,
    latest: Cell<Cancellation>,
}

enum Asked {
    Plan(Box<PlanJob>, Cancellation),
    /// The last result is executed as this transition.
    Told(Term, u64),
}

impl Planner {
    /// Starts the thread. Results go to `inputs`, and the scheduler inputs to `kept`.
    ///
    /// # Errors
    /// When a thread cannot be created.
    pub fn start(inputs: Inputs, kept: PlanInputs) -> Result<Self> {
        let (jobs, asked) = channel();
        let kept =
            kept.writer().context("could not start the thread that saves scheduler inputs")?;
        thread::Builder::new()
            .name("planner".into())
            .spawn(move || work(&asked, &inputs, &kept))
            .context("could not start the scheduler")?;
        Ok(Self { jobs, latest: Cell::default() })
    }

    /// Queues a scheduler run and cancels the previous one, whose result the node no longer wants.
    pub fn ask(&self, job: Box<PlanJob>) {
        let cancellation = Cancellation::default();
        self.latest.replace(cancellation.clone()).cancel();
        // The thread ends only with the process.
        let _ = self.jobs.send(Asked::Plan(job, cancellation));
    }

    /// Saves the input of a reported transition, if this node computed it.
    pub fn told(&self, plan: &PlanTold) {
        let _ = self.jobs.send(Asked::Told(plan.term, plan.number));
    }
}

fn work(asked: &Receiver<Asked>, inputs: &Inputs, kept: &SyncSender<(Plan, PlanInput)>) {
    let (mut last, mut paid_at) = (None, Instant::now());
    for one in asked {
        match one {
            Asked::Plan(job, cancellation) => {
                let is_affordable = paid_at < Instant::now() + KEPT_AHEAD;
                let again = is_affordable.then(|| job.clone());
                let made = make(*job, cancellation);
                let does_something = made.graph.as_ref().is_ok_and(|graph| !graph.is_empty());
                inputs.send(Input::Event(Event::Planned(Box::new(made))));
                // Serialize now: while this job holds the state, the event loop must copy it for the next change.
                let again = again.filter(|_| does_something);
                last = again.map(|job| (job.ticket.term, PlanInput::of(&job)));
                if let Some((_, input)) = &last {
                    let cost = Duration::from_secs_f64(input.bytes() as f64 / KEPT_BYTES_A_SECOND);
                    paid_at = paid_at.max(Instant::now()) + cost;
                }
            }
            Asked::Told(term, number) => {
                if let Some((_, input)) = last.take().filter(|(made_in, _)| *made_in == term) {
                    // A stalled disk loses the input, but must not block the scheduler.
                    let _ = kept.try_send(((term.0, number), input));
                }
            }
        }
    }
}

/// The thread survives a panic or cancellation. The node ignores the result of a cancelled run.
fn make(job: PlanJob, cancellation: Cancellation) -> rota_node::PlanMade {
    let ticket = job.ticket;
    catch_unwind(AssertUnwindSafe(|| job.run_until(cancellation))).unwrap_or_else(|_| {
        PlanJob::failed(ticket, "the scheduler panicked; its message is in the log above".into())
    })
}
