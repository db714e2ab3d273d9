//! A path is public only if a release has it, or if `public-paths.txt` lists it.

use std::collections::BTreeSet;
use std::fs;

use crate::source::modules::Workspace;
use crate::source::{repo_root, rust_files};

/// The paths that the generated code in `tests/api` imports.
fn released_paths() -> BTreeSet<String> {
    let generated = rust_files(&repo_root().join("tests/api/src"));
    let generated: String = generated.iter().map(|it| fs::read_to_string(it).unwrap()).collect();
    let imports =
        generated.lines().filter_map(|it| it.strip_prefix("use ")?.strip_suffix(" as _;"));
    imports.map(str::to_owned).collect()
}

fn listed_paths() -> BTreeSet<String> {
    let list = fs::read_to_string(repo_root().join("tests/tidy/public-paths.txt")).unwrap();
    list.lines().filter(|it| !it.is_empty() && !it.starts_with('#')).map(str::to_owned).collect()
}

#[test]
fn every_public_path_is_released_or_listed() {
    let (current, released) = (Workspace::read().public_paths(), released_paths());
    // The rest of the released paths come from macros and protobuf files.
    assert!(
        current.intersection(&released).count() > released.len() * 9 / 10,
        "modules were missed"
    );
    let (new, listed) = (&current - &released, listed_paths());
    let unlisted = &new - &listed;
    assert!(
        unlisted.is_empty(),
        "make these pub(crate), or move them into the crate's `#[doc(hidden)] pub mod internal`. \
         List new API in tests/tidy/public-paths.txt: {unlisted:#?}"
    );
    let stale = &listed - &new;
    assert!(stale.is_empty(), "remove these from tests/tidy/public-paths.txt: {stale:#?}");
}

#[test]
fn the_rule_follows_reexports_and_leaves_out_hidden_internal_modules() {
    let mut workspace = Workspace::default();
    workspace.add_source(
        "one",
        "pub struct Plain;
         pub(crate) fn restricted() {}
         #[doc(hidden)] pub fn only_hidden() {}
         #[cfg(test)] pub mod tests {}
         mod private {
             use super::*;
             pub struct Workspace;
             pub struct Renamed;
             pub mod inner { pub const NESTED: u8 = 0; const PRIVATE: u8 = 0; }
             pub mod all { pub trait Globbed {} }
             #[macro_export] macro_rules! exported { () => {} }
         }
         pub use private::{Renamed as Old, all::*, inner::{self}};
         mod same { pub fn same() {} }
         pub use same::same;
         #[doc(hidden)] pub mod internal { pub use crate::private::Workspace; pub mod deep {} }",
    );
    workspace
        .add_source("two", "pub use one::inner as alias; pub mod internal { pub fn shown() {} }");
    workspace.add_source("facade", "pub use two::*; pub use foreign::*;");
    let expected = "facade::* facade::alias facade::alias::NESTED facade::internal \
        facade::internal::shown one::Globbed one::Old one::Plain one::exported one::inner \
        one::inner::NESTED one::only_hidden one::same two::alias two::alias::NESTED two::internal \
        two::internal::shown";
    assert_eq!(Vec::from_iter(workspace.public_paths()), Vec::from_iter(expected.split(' ')));
}
