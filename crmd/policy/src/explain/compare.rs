//! Explains the difference between a resource's scores on two nodes.

use rota_cib::Text;
use smol_str::format_smolstr;

use super::reason::{Fact, Reason};
use super::whole::about;
use crate::assign::Assignment;
use crate::model::{Nid, Rid};

/// The maximum number of differences reported per node.
const TOLD: usize = 4;

/// Whether two facts, on two nodes, are about the same thing.
fn alike(a: &Fact, b: &Fact) -> bool {
    match (&a.reason, &b.reason) {
        (Reason::Colocation { constraint: x, .. }, Reason::Colocation { constraint: y, .. }) => {
            x == y
        }
        (x, y) => x == y,
    }
}

/// Explains why `to` scores higher than `from`. `facts` returns the contributions on a node.
pub(super) fn better(
    world: &Assignment<'_>,
    rid: Rid,
    from: Nid,
    to: Nid,
    facts: impl Fn(Nid) -> Vec<Fact>,
) -> Option<Fact> {
    if from == to {
        return None;
    }
    let score = |nid: Nid| world.choice[rid].allowed[nid].effective();
    let name = |nid: Nid| world.nodes[nid].name.clone();
    let (here, there) = (facts(from), facts(to));
    // Omit contributions that are equal on both nodes.
    let told = |facts: &[Fact], others: &[Fact], wanted: fn(i32) -> bool, at: Text| -> Vec<Text> {
        let common = |f: &Fact| others.iter().any(|o| o.score == f.score && alike(o, f));
        let differs = facts.iter().filter(|f| f.score.is_some_and(wanted) && !common(f));
        differs.map(|f| format_smolstr!("{at}: {}", f.text)).take(TOLD).collect()
    };
    let mut by = told(&there, &here, |s| s > 0, name(to));
    by.extend(told(&here, &there, |s| s < 0, name(from)));
    let (score_from, score_to) = (score(from), score(to));
    let reason = Reason::Better { from: name(from), score_from, to: name(to), score_to, by };
    Some(Fact { decisive: true, ..Fact::new(reason, None, about(world, rid, from)) })
}
