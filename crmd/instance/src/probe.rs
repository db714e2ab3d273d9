//! Probes an instance whose definition (agent and parameters) may have changed since it started.
//!
//! An agent detects only the service that its parameters identify, so an instance counts as stopped only after it was
//! probed with every parameter set that it may be running with.

use serde::{Deserialize, Serialize};

use crate::instance::{Instance, ProbeCause};
use crate::operation::{OcfCode, Outcome};
use crate::role::Role;

/// A probe or monitor in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Probe<D> {
    #[serde(rename = "configured")]
    configured_definition: Option<D>,
    #[serde(rename = "retained")]
    retained_definitions: Vec<D>,
    is_refresh: bool,
    was_running: bool,
    results: Vec<(D, OcfCode)>,
}

/// The executor's next step in a probe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProbeStep<D> {
    /// Call the agent with this definition.
    Call(D),
    /// Report this outcome.
    Report {
        /// The combined result of all of the probe's agent calls.
        outcome: Outcome<D>,
        /// The index of the agent call that determined the result.
        call: usize,
    },
}

impl<D: Clone + PartialEq> Probe<D> {
    /// A probe of an instance; `configured_definition` is none for an orphan.
    pub fn new<P>(instance: &Instance<D, P>, configured_definition: Option<D>) -> Self {
        Self {
            configured_definition,
            retained_definitions: instance.definitions.clone(),
            is_refresh: instance.probe_due == Some(ProbeCause::Refresh),
            was_running: instance.was_running,
            results: Vec::new(),
        }
    }

    /// Records the result of the call that [`Self::next`] asks for.
    pub fn record(&mut self, code: OcfCode) {
        if let ProbeStep::Call(definition) = self.next() {
            self.results.push((definition, code));
        }
    }

    /// The probe's next step: another agent call, or the final result.
    pub fn next(&self) -> ProbeStep<D> {
        let call_of = |wanted: &D| self.results.iter().position(|(tried, _)| tried == wanted);
        let code = |call: usize| self.results[call].1;
        let is_running = |call: &usize| code(*call).role() > Some(Role::Stopped);
        let configured = self.configured_definition.as_ref().and_then(call_of);
        let untried = self.configured_definition.clone().filter(|_| configured.is_none());
        if self.is_refresh {
            if let Some(definition) = untried {
                return ProbeStep::Call(definition);
            }
            // The instance runs with the configured parameters, so an administrator applied them manually.
            if let Some(call) = configured.filter(is_running) {
                return self.report(call, &[call]);
            }
        }
        if let Some(definition) = self.retained_definitions.iter().find(|it| call_of(it).is_none())
        {
            return ProbeStep::Call(definition.clone());
        }
        // Old parameters that never ran and cannot be probed count as a corrected configuration error.
        let is_corrected = self.is_refresh && configured.map(code) == Some(OcfCode::NotRunning);
        let is_absent = |call: &usize| match code(*call).role() {
            Some(role) => role == Role::Stopped,
            // The administrator has replaced a definition under which nothing could stop the service any more.
            None if self.was_running => is_corrected && code(*call).is_rejection(),
            None => is_corrected || code(*call).is_unavailable(),
        };
        let retained = self.retained_definitions.iter().filter_map(call_of);
        let mut present: Vec<usize> = retained.filter(|call| !is_absent(call)).collect();
        if let Some(definition) = untried.filter(|_| present.is_empty()) {
            return ProbeStep::Call(definition);
        }
        // New parameters that the agent rejects have started nothing, so usable old ones decide.
        let first_retained = self.retained_definitions.iter().find_map(call_of);
        let configured = configured.filter(|call| {
            first_retained.is_none_or(|old| code(old).is_rejection()) || !code(*call).is_rejection()
        });
        if !present.iter().any(is_running) {
            let other = configured.filter(|call| !is_absent(call) && !present.contains(call));
            present.extend(other);
        }
        let severity = |call: &usize| {
            let code = code(*call);
            (code == OcfCode::FailedPromoted, code.role().is_none(), code.role())
        };
        let worst = present.iter().copied().max_by_key(severity);
        self.report(worst.or(configured).or(first_retained).unwrap_or(0), &present)
    }

    fn report(&self, call: usize, present: &[usize]) -> ProbeStep<D> {
        let code = self.results.get(call).map_or(OcfCode::Error, |(_, code)| *code);
        let definitions = present.iter().map(|call| self.results[*call].0.clone()).collect();
        ProbeStep::Report { outcome: Outcome { code, definitions }, call }
    }
}
