//! New exported types can gain fields and variants without breaking their users. Types that only a hidden `internal`
//! module exports are no part of the API, and stay exhaustive so that the compiler finds every match.

use std::fs;
use std::path::{Path, PathBuf};

use syn::{Attribute, Fields, Item, UseTree};

use crate::source::modules::{file_items, is_internal, is_pub, module_items};
use crate::source::{Alias, compat_sources, repo_root, rust_files};

/// A `pub` type that its users could construct or match exhaustively.
struct ExhaustiveType {
    name: String,
    module: PathBuf,
    is_in_public_module: bool,
    /// What follows the type's name in its pattern in `tests/api`.
    pattern: String,
}

/// `pub use parent::name as alias`. The name of a glob is `*`.
struct Reexport {
    parent: String,
    name: String,
    alias: String,
}

#[derive(Default)]
struct Library {
    exhaustive: Vec<ExhaustiveType>,
    reexports: Vec<Reexport>,
}

fn is_non_exhaustive(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|attribute| attribute.path().is_ident("non_exhaustive"))
}

/// The name of an exhaustive type, and the start of its pattern.
fn exhaustive_pattern(item: &Item) -> Option<(String, String)> {
    match item {
        Item::Struct(it) if is_pub(&it.vis) => {
            let pattern = match it.fields.iter().next().map(|field| &field.ident) {
                Some(Some(name)) => format!(" {{ {name}"),
                Some(None) => "(f0".to_owned(),
                None => " =>".to_owned(),
            };
            let is_closed =
                !is_non_exhaustive(&it.attrs) && it.fields.iter().all(|field| is_pub(&field.vis));
            is_closed.then(|| (it.ident.to_string(), pattern))
        }
        Item::Enum(it) if is_pub(&it.vis) => {
            let closed = it.variants.iter().rfind(|variant| {
                !is_non_exhaustive(&it.attrs)
                    || matches!(variant.fields, Fields::Named(_))
                        && !is_non_exhaustive(&variant.attrs)
            })?;
            Some((it.ident.to_string(), format!("::{}", closed.ident)))
        }
        _ => None,
    }
}

impl Library {
    /// Reads a module whose submodules are in `dir`.
    fn read(&mut self, mut items: Vec<Item>, dir: &Path, is_public: bool) {
        // Submodules come last, because a re-export can make them public.
        items.sort_by_key(|item| matches!(item, Item::Mod(_)));
        let module = dir.file_name().unwrap().to_string_lossy();
        for item in items {
            self.exhaustive.extend(exhaustive_pattern(&item).map(|(name, pattern)| {
                ExhaustiveType {
                    name,
                    module: dir.to_owned(),
                    is_in_public_module: is_public,
                    pattern,
                }
            }));
            match item {
                Item::Use(it) if is_public && is_pub(&it.vis) => self.reexport(&module, &it.tree),
                // `compat` holds only released types, also of releases without generated code.
                Item::Mod(it) if it.ident != "compat" && !is_internal(&it) => {
                    let name = it.ident.to_string();
                    let is_public =
                        is_pub(&it.vis) && (is_public || self.is_reexported(dir, &name));
                    let dir = dir.join(name);
                    self.read(module_items(it, &dir), &dir, is_public);
                }
                _ => {}
            }
        }
    }

    fn reexport(&mut self, parent: &str, tree: &UseTree) {
        let (name, alias) = match tree {
            UseTree::Path(it) => return self.reexport(&it.ident.to_string(), &it.tree),
            UseTree::Group(it) => return it.items.iter().for_each(|it| self.reexport(parent, it)),
            UseTree::Name(it) => (it.ident.to_string(), it.ident.to_string()),
            UseTree::Rename(it) => (it.ident.to_string(), it.rename.to_string()),
            UseTree::Glob(_) => ("*".to_owned(), "*".to_owned()),
        };
        self.reexports.push(Reexport { parent: parent.to_owned(), name, alias });
    }

    /// Paths are not resolved: a re-export from any module that encloses the item counts.
    fn is_reexported(&self, module: &Path, name: &str) -> bool {
        let enclosing = || module.iter().rev().take_while(|part| *part != "src");
        self.reexports.iter().any(|it| match it.name.as_str() {
            "*" => module.ends_with(&it.parent),
            named => named == name && enclosing().any(|part| part == it.parent.as_str()),
        })
    }

    /// The exported exhaustive types that have no pattern in `released` under any of their names.
    fn violations(&self, released: &str, aliases: &[Alias]) -> Vec<String> {
        let is_exported = |it: &&ExhaustiveType| {
            it.is_in_public_module || self.is_reexported(&it.module, &it.name)
        };
        let is_new = |it: &&ExhaustiveType| {
            let reexports = self.reexports.iter().filter(|reexport| reexport.name == it.name);
            let old_names = aliases.iter().filter(|old| old.name == it.name).map(|old| &old.alias);
            let mut names =
                reexports.map(|reexport| &reexport.alias).chain(old_names).chain([&it.name]);
            !names.any(|name| released.contains(&format!("::{name}{}", it.pattern)))
        };
        self.exhaustive
            .iter()
            .filter(is_exported)
            .filter(is_new)
            .map(|it| it.name.clone())
            .collect()
    }
}

#[test]
fn new_exported_types_are_extensible() {
    let generated = rust_files(&repo_root().join("tests/api/src"));
    let generated: String = generated.iter().map(|it| fs::read_to_string(it).unwrap()).collect();
    let released: String =
        generated.lines().filter_map(|it| it.get(..it.find("=>")? + 2)).collect();
    let aliases: Vec<Alias> = compat_sources().into_iter().flat_map(|file| file.aliases).collect();
    let mut found = Vec::new();
    for root in rust_files(&repo_root()).iter().filter(|file| file.ends_with("src/lib.rs")) {
        let mut library = Library::default();
        library.read(file_items(root).unwrap(), root.parent().unwrap(), true);
        let names = library.violations(&released, &aliases).into_iter();
        found.extend(names.map(|name| format!("{}: {name}", root.display())));
    }
    assert!(
        found.is_empty(),
        "make these pub(crate) or internal, or add a private field or #[non_exhaustive], which \
         variants with named fields need too: {found:#?}"
    );
}

#[test]
fn the_rule_reports_only_types_that_are_new_exported_and_exhaustive() {
    let source = "
        pub enum Released { A }
        pub enum Plain { A }
        #[non_exhaustive] pub enum Open { A(u8), #[non_exhaustive] B { b: u8 } }
        #[non_exhaustive] pub enum ClosedVariant { A { a: u8 } }
        pub struct Opaque { pub a: u8, b: u8 }
        mod private {
            pub struct Internal { pub a: u8 }
            pub struct Reexported { pub a: u8 }
            pub struct Renamed { pub a: u8 }
            pub mod inner { pub struct Nested(pub u8); }
        }
        #[doc(hidden)] pub mod internal {
            pub enum Input { A }
            pub mod deep { pub struct Output(pub u8); }
            pub use crate::private::Internal;
        }
        pub use private::{Reexported, Renamed as Old, inner};";
    let mut library = Library::default();
    library.read(syn::parse_file(source).unwrap().items, Path::new("src"), true);
    let found = library.violations("x::Released::A => x::Old { a } =>", &[]);
    assert_eq!(found, ["Plain", "ClosedVariant", "Reexported", "Nested"]);
}
