//! An agent, and how a word on its command line becomes an exit code.

use std::process::ExitCode;

use super::{Call, Code, Failure, Meta};

/// What a monitor finds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum State {
    /// Cleanly stopped.
    Stopped,
    /// It runs; of something that can be promoted: unpromoted.
    Running,
    /// It runs and is promoted.
    Promoted,
    /// It runs, and people are to know this of it. A restart would not help.
    Degraded(String),
    /// The same of one that is promoted.
    DegradedPromoted(String),
}

/// One kind of service.
///
/// Every action can be repeated without harm: starting what runs and stopping what does not are
/// successes. A stop that returns well means that nothing is left that could write or answer.
pub trait Agent: Sync {
    /// Its description.
    fn meta(&self) -> &'static Meta;

    /// How it is. What answers wrongly is a failure; what is not there is [`State::Stopped`], also
    /// where the program is not installed, or every probe of another host would fail.
    fn monitor(&self, call: &Call) -> Result<State, Failure>;

    /// Ends when the service answers.
    fn start(&self, call: &Call) -> Result<(), Failure>;

    /// Ends when nothing is left of it.
    fn stop(&self, call: &Call) -> Result<(), Failure>;

    /// Checks what the table of parameters cannot express. It may inspect this host.
    fn validate(&self, call: &Call) -> Result<(), Failure> {
        self.validate_parameters(call)
    }

    /// The part of [`Self::validate`] that has the same result on every host: `OCF_CHECK_LEVEL=0`.
    fn validate_parameters(&self, _: &Call) -> Result<(), Failure> {
        Ok(())
    }

    /// Makes it the one that writes.
    fn promote(&self, _: &Call) -> Result<(), Failure> {
        Err(Failure::unimplemented("promote"))
    }

    /// Makes it one of those that follow.
    fn demote(&self, _: &Call) -> Result<(), Failure> {
        Err(Failure::unimplemented("demote"))
    }

    /// Something happened or is about to happen to other instances. Its result counts for nothing.
    fn notify(&self, _: &Call) -> Result<(), Failure> {
        Ok(())
    }

    /// The service reads its configuration again.
    fn reload(&self, _: &Call) -> Result<(), Failure> {
        Err(Failure::unimplemented("reload"))
    }

    /// Takes up changed parameters that are `reloadable`.
    fn reload_agent(&self, _: &Call) -> Result<(), Failure> {
        Err(Failure::unimplemented("reload-agent"))
    }

    /// What the standard does not know: work that the agent gives to itself, in the background, with
    /// the environment of the call that began it.
    fn background(&self, task: &str, _: &Call) -> Result<(), Failure> {
        Err(Failure::unimplemented(task))
    }
}

/// Carries one call out: answers on the standard output, the reason of a failure on the standard
/// error in the form that managers look for.
pub fn run(agent: &dyn Agent, action: Option<&str>) -> ExitCode {
    let environment = std::env::vars_os();
    let texts = environment
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
    let call = Call::new(agent.meta(), texts);
    let done = match action {
        Some("meta-data") => {
            print!("{}", agent.meta().xml());
            Ok(Code::Success)
        }
        Some("usage" | "help") => {
            println!("{}", usage(agent.meta()));
            Ok(Code::Success)
        }
        Some(action) => act(agent, action, &call),
        None => Err(Failure::new(Code::Unimplemented, usage(agent.meta()))),
    };
    done.unwrap_or_else(|failure| {
        eprintln!("ocf-exit-reason:{failure}");
        failure.code
    })
    .into()
}

fn act(agent: &dyn Agent, action: &str, call: &Call) -> Result<Code, Failure> {
    // A stop ends what runs, whatever has become of its parameters since.
    if !matches!(action, "stop" | "notify") {
        call.check()?;
    }
    let done = |()| Code::Success;
    match action {
        "monitor" | "status" => agent.monitor(call).map(found),
        "start" => agent.validate(call).and_then(|()| agent.start(call)).map(done),
        "stop" => agent.stop(call).map(done),
        "validate-all" if call.variable("OCF_CHECK_LEVEL") == Some("0") => {
            agent.validate_parameters(call).map(done)
        }
        "validate-all" => agent.validate(call).map(done),
        "promote" => agent.promote(call).map(done),
        "demote" => agent.demote(call).map(done),
        "notify" => agent.notify(call).map(done),
        "reload" => agent.reload(call).map(done),
        "reload-agent" => agent.reload_agent(call).map(done),
        other => agent.background(other, call).map(done),
    }
}

/// The exit code of a monitor. The reason is shown to people, as that of a failure is.
fn found(state: State) -> Code {
    let (code, reason) = match state {
        State::Stopped => return Code::NotRunning,
        State::Running => return Code::Success,
        State::Promoted => return Code::RunningPromoted,
        State::Degraded(reason) => (Code::Degraded, reason),
        State::DegradedPromoted(reason) => (Code::DegradedPromoted, reason),
    };
    eprintln!("ocf-exit-reason:{reason}");
    code
}

fn usage(meta: &Meta) -> String {
    let mut actions: Vec<&str> = meta.actions.iter().map(|action| action.name).collect();
    actions.dedup();
    format!("usage: {} {}", meta.name, actions.join("|"))
}
