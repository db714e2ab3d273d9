//! Runs the scheduler in its own thread, so that the main loop stays responsive.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{Receiver, Sender, SyncSender, channel};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use rota_engine::planner::Cancellation;
use rota_engine::{Input, SchedulerJob, TransitionSummary};
use rota_types::Term;

use crate::inputs::{InputSender, LoopInput};
use crate::scheduler_inputs::{SchedulerInput, SchedulerInputStore, TransitionId};

/// The average rate limit for saved inputs. Serializing one delays the next run, and the Raft log shares the disk, so a
/// very large cluster saves only some.
const SAVE_BYTES_PER_SECOND: f64 = 64_000.0;

/// The burst allowance of the rate limit on saved inputs, needed because a failover has many transitions.
const SAVE_BURST: Duration = Duration::from_secs(60);

/// The scheduler thread, which runs one job at a time.
pub struct SchedulerThread {
    jobs: Sender<SchedulerCommand>,
    current_run: Cell<Cancellation>,
}

enum SchedulerCommand {
    Schedule(Box<SchedulerJob>, Cancellation),
    /// Saves the last scheduler run's input as that of the transition with this term and number.
    SaveInput(Term, u64),
}

impl SchedulerThread {
    /// Starts the thread. Results go to `inputs`, and the scheduler inputs to `input_store`.
    ///
    /// # Errors
    /// When a thread cannot be created.
    pub fn start(inputs: InputSender, input_store: SchedulerInputStore) -> Result<Self> {
        let (jobs, commands) = channel();
        let input_store = input_store
            .spawn_writer()
            .context("could not start the thread that saves scheduler inputs")?;
        thread::Builder::new()
            .name("planner".into())
            .spawn(move || run_worker(&commands, &inputs, &input_store))
            .context("could not start the scheduler")?;
        Ok(Self { jobs, current_run: Cell::default() })
    }

    /// Queues a scheduler run and cancels the previous one, whose result the node no longer wants.
    pub fn submit(&self, job: Box<SchedulerJob>) {
        let cancellation = Cancellation::default();
        self.current_run.replace(cancellation.clone()).cancel();
        // Ignore the send result: the scheduler thread runs until the process exits.
        let _ = self.jobs.send(SchedulerCommand::Schedule(job, cancellation));
    }

    /// Saves the input of a reported transition, if this node computed it.
    pub fn save_input(&self, plan: &TransitionSummary) {
        let _ = self.jobs.send(SchedulerCommand::SaveInput(plan.term, plan.number));
    }
}

fn run_worker(
    commands: &Receiver<SchedulerCommand>,
    inputs: &InputSender,
    input_store: &SyncSender<(TransitionId, SchedulerInput)>,
) {
    let (mut last, mut throttled_until) = (None, Instant::now());
    for command in commands {
        match command {
            SchedulerCommand::Schedule(job, cancellation) => {
                let may_save = throttled_until < Instant::now() + SAVE_BURST;
                let job_copy = may_save.then(|| job.clone());
                let result = run_job(*job, cancellation);
                let has_actions = result.graph.as_ref().is_ok_and(|graph| !graph.is_empty());
                inputs.send(LoopInput::Node(Input::Scheduled(Box::new(result))));
                // Serialize now: while this job holds the state, the event loop must copy it for the next change.
                let job_copy = job_copy.filter(|_| has_actions);
                last = job_copy.map(|job| (job.ticket.term, SchedulerInput::from_job(&job)));
                if let Some((_, input)) = &last {
                    let cost =
                        Duration::from_secs_f64(input.size_bytes() as f64 / SAVE_BYTES_PER_SECOND);
                    throttled_until = throttled_until.max(Instant::now()) + cost;
                }
            }
            SchedulerCommand::SaveInput(term, number) => {
                if let Some((_, input)) = last.take().filter(|(input_term, _)| *input_term == term)
                {
                    // Drop the input if the write queue is full: a stalled disk must not block the scheduler.
                    let _ = input_store.try_send(((term.0, number), input));
                }
            }
        }
    }
}

/// Runs a scheduler job, turning a panic or cancellation into a failed result. The node ignores cancelled runs.
fn run_job(job: SchedulerJob, cancellation: Cancellation) -> rota_engine::SchedulerResult {
    let ticket = job.ticket;
    catch_unwind(AssertUnwindSafe(|| job.run_until(cancellation))).unwrap_or_else(|_| {
        SchedulerJob::failed_result(
            ticket,
            "the scheduler panicked; its message is in the log above".into(),
        )
    })
}
