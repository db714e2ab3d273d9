//! Agent parameter metadata, for the digests that are recorded with results.
//!
//! The scheduler has no agent metadata. The node that records a result adds the digests and parameter names
//! ([`AgentParams::digests`]), and the scheduler uses the recorded names to compute comparable digests.

use rota_cib::Text;
use rota_transition::Digests;
use serde::{Deserialize, Serialize};

use crate::model::{Call, Rid, World};

/// The parameter properties from an agent's metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentParams {
    /// Parameters whose change needs a restart; none when the agent cannot reload (OCF 1.1:
    /// `reload-agent` is offered and the others are marked `reloadable`).
    pub fixed: Option<Vec<Text>>,
    /// Parameters that are secrets (OCF 1.1: marked `private`; `password` and `passwd` always).
    pub secret: Vec<Text>,
}

impl AgentParams {
    /// The digests that depend on the agent, of the parameters of one operation. `all` is left
    /// empty: it depends on the parameters alone.
    pub fn digests(&self, params: &[(Text, Text)], interval_ms: u32, is_device: bool) -> Digests {
        let own = || params.iter().filter(|(n, _)| !n.starts_with("CRM_meta_"));
        // A recurring operation is rescheduled, never reloaded.
        let fixed = self.fixed.as_deref().filter(|_| interval_ms == 0);
        let restart = fixed.map(|names| {
            let kept: Vec<_> = own().filter(|(n, _)| names.contains(n)).cloned().collect();
            crate::digest::of(&kept)
        });
        let secure = (!self.secret.is_empty()).then(|| {
            let open: Vec<_> = own()
                .filter(|(n, _)| !self.secret.contains(n))
                .filter(|(n, _)| !(is_device && n.starts_with("pcmk_")))
                .cloned()
                .collect();
            crate::digest::of(&open)
        });
        Digests {
            all: Text::default(),
            restart,
            // If all parameters are reloadable, the list is empty rather than absent.
            force_restart: fixed.map(|names| listed(names).unwrap_or_else(|| " ".into())),
            secure,
            secure_params: listed(&self.secret),
            start: Text::default(),
        }
    }
}

/// Formats names as in the history, with a space on both sides of each.
fn listed(names: &[Text]) -> Option<Text> {
    let mut sorted: Vec<&str> = names.iter().map(Text::as_str).collect();
    sorted.sort_unstable();
    sorted.dedup();
    (!sorted.is_empty()).then(|| format!(" {} ", sorted.join("  ")).into())
}

fn split(names: Option<&Text>) -> Option<Vec<Text>> {
    names.map(|n| n.split_whitespace().map(Text::from).collect())
}

impl World<'_> {
    /// The agent's parameter properties as recorded in the resource's history.
    fn agent(&self, rid: Rid) -> AgentParams {
        let records = self.recorded_names.get(&rid);
        AgentParams {
            fixed: records.and_then(|r| split(r.0.as_ref())),
            secret: records.and_then(|r| split(r.1.as_ref())).unwrap_or_default(),
        }
    }

    /// All digests of an operation as it would be run now.
    pub(crate) fn digests(&self, call: Call<'_>) -> Digests {
        let all = self.digest(call);
        let agent = self.agent(call.rid);
        if agent == AgentParams::default() {
            return Digests { all, ..Digests::default() };
        }
        let params = self.op_params(call);
        Digests { all, ..agent.digests(&params, call.interval_ms, self.is_fencing(call.rid)) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_recorded_with_blanks_around_each() {
        assert_eq!(listed(&["state".into(), "op_sleep".into()]), Some(" op_sleep  state ".into()));
        assert_eq!(listed(&[]), None);
        assert_eq!(split(Some(&" passwd  password ".into())).map(|n| n.len()), Some(2));
    }
}
