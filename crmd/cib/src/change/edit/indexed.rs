//! Applies many edits of one list in linear time, with the same result as applying them one by one.

use rustc_hash::FxHashMap;

use super::{Edit, Identified, InsertPosition, Item};

/// The link that precedes the first item and follows the last.
const ENDS: usize = 0;

struct Link<'a, T> {
    item: Option<&'a T>,
    previous: usize,
    next: usize,
}

/// A circular, doubly linked list with an index by id.
struct LinkedItems<'a, T> {
    links: Vec<Link<'a, T>>,
    by_id: FxHashMap<&'a str, usize>,
}

impl<'a, T: Identified> LinkedItems<'a, T> {
    fn last(&self) -> usize {
        self.links[ENDS].previous
    }

    fn insert_after(&mut self, previous: usize, item: &'a T) {
        let (at, next) = (self.links.len(), self.links[previous].next);
        self.links.push(Link { item: Some(item), previous, next });
        self.links[previous].next = at;
        self.links[next].previous = at;
        self.by_id.insert(item.key(), at);
    }

    /// Removes an item, and returns the link before it.
    fn remove(&mut self, id: &str) -> Option<usize> {
        let Link { previous, next, .. } = self.links[self.by_id.remove(id)?];
        self.links[previous].next = next;
        self.links[next].previous = previous;
        Some(previous)
    }

    fn put(&mut self, item: &'a T, place: &InsertPosition) {
        let old_place = self.remove(item.key());
        let previous = match place {
            InsertPosition::Same => old_place,
            InsertPosition::First => Some(ENDS),
            InsertPosition::After(id) => self.by_id.get(id.as_str()).copied(),
        };
        self.insert_after(previous.unwrap_or(self.last()), item);
    }
}

/// Returns false, and changes nothing, if the list has duplicate ids or an edit fails.
pub(super) fn apply<T: Identified + Clone>(
    list: &mut Vec<T>,
    edits: &[Edit],
    unwrap: fn(&Item) -> Option<&T>,
) -> bool {
    let links = vec![Link { item: None, previous: ENDS, next: ENDS }];
    let mut items = LinkedItems { links, by_id: FxHashMap::default() };
    list.iter().for_each(|item| items.insert_after(items.last(), item));
    let is_done = items.by_id.len() == list.len()
        && edits.iter().all(|edit| match edit {
            Edit::Put { item, place } => unwrap(item).map(|item| items.put(item, place)).is_some(),
            Edit::Remove { id, .. } => items.remove(id).is_some(),
            Edit::SetProperties { .. } | Edit::ReplaceAll(_) => false,
        });
    if is_done {
        let links = std::iter::successors(Some(&items.links[ENDS]), |it| items.links.get(it.next));
        *list = links.skip(1).map_while(|link| link.item.cloned()).collect();
    }
    is_done
}
