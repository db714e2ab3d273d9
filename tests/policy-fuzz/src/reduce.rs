//! Minimises a document while preserving its failure.

use crate::xml::Element;

/// Removes elements and attributes one at a time while `reproduces` stays true. It must be true for `document`.
pub fn reduce(document: &Element, mut reproduces: impl FnMut(&Element) -> bool) -> Element {
    let mut best = document.clone();
    loop {
        let before = best.to_xml().len();
        prune_elements(&mut best, &mut reproduces);
        prune_attributes(&mut best, &mut reproduces);
        if best.to_xml().len() >= before {
            return best;
        }
    }
}

/// The paths of all elements below the root, breadth first and last sibling first, so that large subtrees are tried
/// before their contents.
fn element_paths(element: &Element) -> Vec<Vec<usize>> {
    let mut all = Vec::new();
    let mut layer = vec![Vec::new()];
    while !layer.is_empty() {
        let mut next = Vec::new();
        for path in layer {
            let children = element_at(element, &path).map_or(0, |e| e.children.len());
            for child in (0..children).rev() {
                let mut path: Vec<usize> = path.clone();
                path.push(child);
                next.push(path);
            }
        }
        all.extend(next.iter().cloned());
        layer = next;
    }
    all
}

fn element_at<'a>(element: &'a Element, path: &[usize]) -> Option<&'a Element> {
    path.iter().try_fold(element, |element, &child| element.children.get(child))
}

fn element_at_mut<'a>(element: &'a mut Element, path: &[usize]) -> Option<&'a mut Element> {
    path.iter().try_fold(element, |element, &child| element.children.get_mut(child))
}

fn prune_elements(best: &mut Element, reproduces: &mut impl FnMut(&Element) -> bool) {
    let mut tried = 0;
    loop {
        let paths = element_paths(best);
        let Some(path) = paths.get(tried) else { return };
        let mut smaller = best.clone();
        let Some((&last, above)) = path.split_last() else { return };
        let Some(parent) = element_at_mut(&mut smaller, above) else { return };
        let removed = parent.children.remove(last);
        if removed.name == "node" || removed.name == "node_state" {
            // Remove a node and its state together.
            remove_node(&mut smaller, removed.get("id").unwrap_or_default());
        }
        if !is_required(&removed) && reproduces(&smaller) {
            *best = smaller;
        } else {
            tried += 1;
        }
    }
}

/// Whether an element must stay: the schema requires it, or removing it would change the fencing setup and obscure the
/// original failure.
fn is_required(removed: &Element) -> bool {
    let parts = ["lrm", "lrm_resources", "crm_config", "constraints", "resources", "expression"];
    let fencing = |e: &Element| {
        (e.name == "nvpair" && e.get("name") == Some("stonith-enabled"))
            || (e.name == "primitive" && e.get("class") == Some("stonith"))
    };
    parts.contains(&removed.name.as_str())
        || fencing(removed)
        || removed.children.iter().any(fencing)
}

fn remove_node(element: &mut Element, id: &str) {
    element.children.retain(|child| {
        !(matches!(child.name.as_str(), "node" | "node_state") && child.get("id") == Some(id))
    });
    element.children.iter_mut().for_each(|child| remove_node(child, id));
}

fn prune_attributes(best: &mut Element, reproduces: &mut impl FnMut(&Element) -> bool) {
    for path in element_paths(best) {
        let mut index = 0;
        while let Some((name, _)) =
            element_at(best, &path).and_then(|element| element.attributes.get(index)).cloned()
        {
            let mut smaller = best.clone();
            // Keep these elements complete, or the result would only show how malformed ones are parsed.
            let whole = element_at(best, &path).is_some_and(|e| {
                matches!(e.name.as_str(), "node" | "node_state" | "lrm" | "lrm_resource")
                    || matches!(e.name.as_str(), "lrm_rsc_op" | "nvpair" | "primitive" | "rule")
            });
            if let Some(element) = element_at_mut(&mut smaller, &path) {
                element.attributes.remove(index);
            }
            if name != "id" && !whole && reproduces(&smaller) {
                *best = smaller;
            } else {
                index += 1;
            }
        }
    }
}
