//! The requests of remote nodes that their gateways have denied. Agents often ignore such a failure.
//!
//! They are kept in a private attribute of the remote node, so that every member can show them.

use rota_types::{NodeName, Text, WallTime};

use super::warning::Warning;
use crate::state::ClusterState;

/// The private attribute of a remote node that lists its denied requests, as `TIME REQUEST;…`.
pub const DENIALS_ATTRIBUTE: &str = "#rota-denied";

const DENIALS_MAX: usize = 8;
const REQUEST_CHARS_MAX: usize = 160;

/// How long a denial is shown, in seconds.
const LIFETIME_S: u64 = 24 * 3600;

/// How often a repeated denial is written to the Raft log, in seconds.
const REFRESH_S: u64 = 3600;

fn recent<'s>(state: &'s ClusterState, node: &NodeName, now: WallTime) -> Vec<(i64, &'s str)> {
    let value = state.private.get(node).and_then(|all| all.get(DENIALS_ATTRIBUTE));
    let entries =
        value.into_iter().flat_map(|it| it.split(';')).filter_map(|it| it.split_once(' '));
    let parsed = entries.filter_map(|(at, request)| Some((at.parse().ok()?, request)));
    parsed.filter(|(at, _)| now.0.abs_diff(*at) < LIFETIME_S).collect()
}

/// The value of [`DENIALS_ATTRIBUTE`] after another denial; `None` if it needs no update.
pub fn with_denial(
    state: &ClusterState,
    node: &NodeName,
    request: &str,
    now: WallTime,
) -> Option<Text> {
    let printable = |c: char| if c.is_ascii_graphic() && c != ';' { c } else { ' ' };
    let request: String = request.chars().take(REQUEST_CHARS_MAX).map(printable).collect();
    let mut denials = recent(state, node, now);
    denials.retain(|(at, known)| *known != request || now.0.abs_diff(*at) < REFRESH_S);
    if denials.len() >= DENIALS_MAX || denials.iter().any(|(_, known)| *known == request) {
        return None;
    }
    denials.push((now.0, &request));
    let entries: Vec<_> = denials.iter().map(|(at, request)| format!("{at} {request}")).collect();
    Some(entries.join(";").into())
}

/// One warning for each set of denied requests, however many nodes have it.
pub(super) fn warnings(state: &ClusterState, now: WallTime) -> impl Iterator<Item = Warning> {
    let mut nodes = std::collections::BTreeMap::<_, Vec<_>>::new();
    for node in state.private.keys() {
        let requests: Vec<_> = recent(state, node, now).into_iter().map(|(_, it)| it).collect();
        if !requests.is_empty() {
            nodes.entry(requests.join("; ")).or_default().push(node.clone());
        }
    }
    nodes.into_iter().map(|(requests, nodes)| Warning::RemoteRequestsDenied { nodes, requests })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_denial_is_recorded_once_as_plain_text_and_expires() {
        let (mut state, node) = (ClusterState::default(), NodeName::from("r1"));
        let value = with_denial(&state, &node, "set a;b\nc", WallTime(5)).unwrap();
        assert_eq!(value, "5 set a b c");
        state.private.entry(node.clone()).or_default().insert(DENIALS_ATTRIBUTE.into(), value);
        let add = |request, at| with_denial(&state, &node, request, WallTime(at));
        assert_eq!(add("set a b c", 9), None);
        assert_eq!(add("set a b c", 4000).unwrap(), "4000 set a b c");
        assert_eq!(add("fence n1", 9).unwrap(), "5 set a b c;9 fence n1");
        assert_eq!([9, 90_000].map(|at| warnings(&state, WallTime(at)).count()), [1, 0]);
    }
}
