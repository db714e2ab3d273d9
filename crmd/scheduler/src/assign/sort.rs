//! Sorting with comparisons that are not total orders, on which the standard library may panic. Capacity is one: nodes
//! with different amounts of memory and CPU can outrank each other in a cycle.

use std::cmp::Ordering;

use crate::model::{NodeIdx, WorkingSet};

/// A stable, deterministic sort that tolerates any comparison.
pub(super) fn merge_sort<T>(list: &mut Vec<T>, compare: &impl Fn(&T, &T) -> Ordering) {
    if list.len() < 2 {
        return;
    }
    let mut right = list.split_off(list.len() / 2);
    merge_sort(list, compare);
    merge_sort(&mut right, compare);
    let (left, mut right) = (std::mem::take(list), right.into_iter().peekable());
    for item in left {
        while let Some(other) = right.next_if(|r| compare(&item, r).is_gt()) {
            list.push(other);
        }
        list.push(item);
    }
    list.extend(right);
}

/// The item that [`merge_sort`] would put first, found in linear time.
pub(super) fn first_sorted<T: Copy>(
    list: &[T],
    compare: &impl Fn(&T, &T) -> Ordering,
) -> Option<T> {
    if list.len() < 2 {
        return list.first().copied();
    }
    let (left, right) = list.split_at(list.len() / 2);
    let (left, right) = (first_sorted(left, compare)?, first_sorted(right, compare)?);
    Some(if compare(&left, &right).is_gt() { right } else { left })
}

/// The order in which nodes are compared, which picks the winner if comparisons form a cycle. Any order is valid. This
/// one reproduces Pacemaker's recorded results: it is the order of the ids in a GLib hash table (`1 3 5 7 2 4 6`).
pub(super) fn nodes_in_hash_order(world: &WorkingSet<'_>) -> Vec<NodeIdx> {
    let count = world.nodes.iter().len();
    let size = (count + count / 16 + 1).next_power_of_two().max(8);
    let is_prime = |&n: &usize| (2..n).take_while(|d| d * d <= n).all(|d| n % d != 0);
    let prime = (2..size).rfind(is_prime).unwrap_or(size);
    let mut slots: Vec<Option<NodeIdx>> = vec![None; size];
    for (nid, node) in world.nodes.enumerate() {
        let hash =
            node.id.bytes().fold(0u32, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte.into()));
        let (mut at, mut step) = (hash.wrapping_mul(11) as usize % prime, 0);
        // Growing steps reach every slot of a table whose size is a power of two.
        while slots[at].is_some() {
            step += 1;
            at = (at + step) % size;
        }
        slots[at] = Some(nid);
    }
    slots.into_iter().flatten().collect()
}
