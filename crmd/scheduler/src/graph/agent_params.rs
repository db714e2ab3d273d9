//! Agent parameter metadata, for the digests that are recorded with results.
//!
//! The scheduler has no agent metadata. The node that records a result adds the digests and parameter names
//! ([`AgentParams::digests`]), and the scheduler uses the recorded names to compute comparable digests.

use rota_cib::Text;
use rota_execution::transition::Digests;
pub use rota_execution::transition::digest::AgentParams;

use crate::model::{OpCall, ResourceIdx, WorkingSet};

fn parse_name_list(names: Option<&Text>) -> Option<Vec<Text>> {
    names.map(|n| n.split_whitespace().map(Text::from).collect())
}

impl WorkingSet<'_> {
    /// The agent's parameter properties as recorded in the resource's history.
    fn recorded_agent_params(&self, rid: ResourceIdx) -> AgentParams {
        let records = self.digest_param_names.get(&rid);
        AgentParams {
            fixed: records.and_then(|r| parse_name_list(r.0.as_ref())),
            secret: records.and_then(|r| parse_name_list(r.1.as_ref())).unwrap_or_default(),
        }
    }

    /// All digests of an operation as it would be run now.
    pub(crate) fn digests(&self, call: OpCall<'_>) -> Digests {
        let all = self.digest(call);
        let agent = self.recorded_agent_params(call.rid);
        if agent == AgentParams::default() {
            return Digests { all, ..Digests::default() };
        }
        let params = self.op_params(call);
        Digests { all, ..agent.digests(&params, call.interval_ms, self.is_fence_device(call.rid)) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_parameters_have_the_known_digest() {
        assert_eq!(crate::parameters_digest(&[]), "f2317cad3d54cec5d7d7aa7d0bf35cf8");
    }

    #[test]
    fn recorded_parameter_names_are_surrounded_by_spaces() {
        let listed = |names: &[Text]| {
            AgentParams { fixed: None, secret: names.to_vec() }.digests(&[], 0, false).secure_params
        };
        assert_eq!(listed(&["state".into(), "op_sleep".into()]), Some(" op_sleep  state ".into()));
        assert_eq!(listed(&[]), None);
        assert_eq!(parse_name_list(Some(&" passwd  password ".into())).map(|n| n.len()), Some(2));
    }
}
