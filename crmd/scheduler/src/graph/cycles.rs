//! Breaks ordering cycles, which would deadlock a transition.
//!
//! Only edges within a cycle are removed.

use rota_execution::transition::ActionId;

/// The cost of removing an edge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum EdgeWeight {
    /// A precaution that must not displace any other ordering.
    Tentative,
    /// An optional or serializing order constraint, or an advisory ordering.
    Optional,
    /// An implicit ordering without other effects.
    Implicit,
    /// An ordering that also requires or blocks an action.
    Mandatory,
}

/// Removes the lightest edges until the graph is acyclic. `weights` parallels `inputs`.
pub(crate) fn break_cycles(inputs: &mut [Vec<ActionId>], weights: &mut [Vec<EdgeWeight>]) {
    let count = inputs.len();
    let mut outputs: Vec<Vec<usize>> = vec![Vec::new(); count];
    let mut waits: Vec<usize> = vec![0; count];
    for (then, list) in inputs.iter().enumerate() {
        waits[then] = list.len();
        for first in list {
            outputs[first.index()].push(then);
        }
    }
    let mut done = vec![false; count];
    let mut ready: Vec<usize> = (0..count).filter(|&i| waits[i] == 0).collect();
    loop {
        while let Some(i) = ready.pop() {
            if std::mem::replace(&mut done[i], true) {
                continue;
            }
            for &o in &outputs[i] {
                waits[o] = waits[o].saturating_sub(1);
                if waits[o] == 0 && !done[o] {
                    ready.push(o);
                }
            }
        }
        if done.iter().all(|&d| d) {
            return;
        }
        let cycles = find_cycles(&outputs, &done);
        for cut in cheapest_cuts(inputs, weights, &cycles) {
            let keep: Vec<bool> = inputs[cut.action]
                .iter()
                .zip(&weights[cut.action])
                .map(|(first, weight)| {
                    cycles[first.index()] != cycles[cut.action] || *weight > cut.max_removed_weight
                })
                .collect();
            for (first, _) in inputs[cut.action].iter().zip(&keep).filter(|(_, keep)| !**keep) {
                outputs[first.index()].retain(|&o| o != cut.action);
                waits[cut.action] = waits[cut.action].saturating_sub(1);
            }
            let mut k = keep.iter();
            inputs[cut.action].retain(|_| *k.next().unwrap_or(&true));
            let mut k = keep.iter();
            weights[cut.action].retain(|_| *k.next().unwrap_or(&true));
            if waits[cut.action] == 0 {
                ready.push(cut.action);
            }
        }
    }
}

const NO_INDEX: usize = usize::MAX;

/// A way to break a cycle: an action whose inputs from within the cycle are removed.
#[derive(Clone, Copy)]
struct CycleCut {
    action: usize,
    /// Inputs up to this weight are removed.
    max_removed_weight: EdgeWeight,
    /// The heaviest remaining input within the cycle, and the heaviest removed one.
    cost: (Option<EdgeWeight>, EdgeWeight),
}

/// Picks the action in each cycle that is cheapest to detach from the cycle. If every action has a `Mandatory` input,
/// picks an action that also has a lighter input to remove.
fn cheapest_cuts(
    inputs: &[Vec<ActionId>],
    weights: &[Vec<EdgeWeight>],
    cycles: &[usize],
) -> Vec<CycleCut> {
    let mut chosen: Vec<Option<CycleCut>> = vec![None; cycles.len()];
    for (action, &cycle) in cycles.iter().enumerate() {
        if cycle == NO_INDEX {
            continue;
        }
        let within = || {
            inputs[action]
                .iter()
                .zip(&weights[action])
                .filter(|(first, _)| cycles[first.index()] == cycle)
                .map(|(_, weight)| *weight)
        };
        let (Some(least), Some(most)) = (within().min(), within().max()) else { continue };
        let cut = if most < EdgeWeight::Mandatory || least == EdgeWeight::Mandatory {
            CycleCut { action, max_removed_weight: most, cost: (None, most) }
        } else {
            let max_removed_weight =
                within().filter(|w| *w < EdgeWeight::Mandatory).max().unwrap_or(least);
            CycleCut { action, max_removed_weight, cost: (Some(most), max_removed_weight) }
        };
        // Removing a `Mandatory` edge is the last resort.
        let rank = |v: &CycleCut| (v.cost.1 == EdgeWeight::Mandatory, v.cost);
        if chosen[cycle].is_none_or(|other| rank(&cut) < rank(&other)) {
            chosen[cycle] = Some(cut);
        }
    }
    chosen.into_iter().flatten().collect()
}

/// The cycle number of each unfinished action, or [`NO_INDEX`] if it is in no cycle.
///
/// Finds strongly connected components with an iterative version of Tarjan's algorithm.
fn find_cycles(outputs: &[Vec<usize>], done: &[bool]) -> Vec<usize> {
    let count = outputs.len();
    let mut cycle = vec![NO_INDEX; count];
    let mut order = vec![NO_INDEX; count];
    let mut low = vec![0; count];
    let mut on_stack = vec![false; count];
    let mut stack: Vec<usize> = Vec::new();
    let mut next = 0;
    for root in (0..count).filter(|&i| !done[i]) {
        if order[root] != NO_INDEX {
            continue;
        }
        let mut path: Vec<(usize, usize)> = vec![(root, 0)];
        while let Some(&(at, edge)) = path.last() {
            if edge == 0 && order[at] == NO_INDEX {
                order[at] = next;
                low[at] = next;
                next += 1;
                stack.push(at);
                on_stack[at] = true;
            }
            let Some(&to) = outputs[at].get(edge) else {
                path.pop();
                if let Some(&(above, _)) = path.last() {
                    low[above] = low[above].min(low[at]);
                }
                if low[at] == order[at] {
                    pop_component(at, outputs, &mut stack, &mut on_stack, &mut cycle);
                }
                continue;
            };
            if let Some(last) = path.last_mut() {
                last.1 += 1;
            }
            if order[to] == NO_INDEX && !done[to] {
                path.push((to, 0));
            } else if on_stack[to] {
                low[at] = low[at].min(order[to]);
            }
        }
    }
    cycle
}

/// Pops a component off the stack. A single action is a cycle only if it waits for itself.
fn pop_component(
    head: usize,
    outputs: &[Vec<usize>],
    stack: &mut Vec<usize>,
    on_stack: &mut [bool],
    cycle: &mut [usize],
) {
    let single = stack.last() == Some(&head) && !outputs[head].contains(&head);
    while let Some(member) = stack.pop() {
        on_stack[member] = false;
        if !single {
            cycle[member] = head;
        }
        if member == head {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::EdgeWeight::{Implicit, Mandatory, Optional};
    use super::*;

    fn inputs_after_cut(edges: &[(u32, u32, EdgeWeight)], count: usize) -> Vec<Vec<u32>> {
        let mut inputs = vec![Vec::new(); count];
        let mut weights = vec![Vec::new(); count];
        for &(first, then, weight) in edges {
            inputs[then as usize].push(ActionId(first));
            weights[then as usize].push(weight);
        }
        break_cycles(&mut inputs, &mut weights);
        inputs.iter().map(|list| list.iter().map(|id| id.0).collect()).collect()
    }

    #[test]
    fn only_the_lightest_edge_of_a_cycle_is_removed() {
        let edges = [
            (0, 1, Mandatory),
            (1, 2, Implicit),
            (2, 1, Optional),
            (2, 3, Mandatory),
            (0, 3, Optional),
        ];
        let none: Vec<u32> = Vec::new();
        assert_eq!(inputs_after_cut(&edges, 4), [none, vec![0], vec![1], vec![2, 0]]);
    }

    #[test]
    fn every_cycle_is_broken_including_self_loops() {
        let edges = [
            (0, 1, Mandatory),
            (1, 0, Mandatory),
            (2, 2, Mandatory),
            (1, 3, Mandatory),
            (3, 4, Mandatory),
            (4, 3, Mandatory),
        ];
        let left = inputs_after_cut(&edges, 5);
        assert_eq!(left.iter().map(Vec::len).sum::<usize>(), 3);
        assert!(left[3].contains(&1), "what leads from one circle to the next stays");
    }

    #[test]
    fn optional_input_is_removed_before_mandatory_input() {
        let edges = [
            (0, 1, Mandatory),
            (1, 0, Mandatory),
            (2, 1, Optional),
            (1, 2, Mandatory),
            (0, 2, Mandatory),
        ];
        let left = inputs_after_cut(&edges, 3);
        assert!(!left[1].contains(&2), "{left:?}");
        assert_eq!(left.iter().map(Vec::len).sum::<usize>(), 3);
    }
}
