//! The module trees of the workspace's libraries, with enough name resolution to list their public paths.
//! Macros are not expanded.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use syn::{Attribute, Ident, Item, ItemMod, UseTree, Visibility};

use super::{is_test, repo_root, rust_files};

const GLOB: &str = "*";

/// An index into [`Workspace::modules`].
type ModuleId = usize;

#[derive(Default)]
pub struct Workspace {
    modules: Vec<Module>,
    crates: BTreeMap<String, ModuleId>,
}

struct Module {
    parent: Option<ModuleId>,
    names: Vec<Name>,
}

struct Name {
    /// [`GLOB`] for a glob import.
    text: String,
    is_pub: bool,
    target: Target,
}

enum Target {
    Module(ModuleId),
    Import(Vec<String>),
    Other,
}

/// Whether this is a `#[doc(hidden)] mod internal`, which is no part of the API.
pub fn is_internal(module: &ItemMod) -> bool {
    let is_hidden = |attribute: &Attribute| {
        attribute.path().is_ident("doc")
            && attribute.parse_args::<Ident>().is_ok_and(|word| word == "hidden")
    };
    module.ident == "internal" && module.attrs.iter().any(is_hidden)
}

/// The items of a module whose submodules are in `dir`.
pub fn module_items(module: ItemMod, dir: &Path) -> Vec<Item> {
    let inline = module.content.map(|(_, items)| items);
    let in_file =
        || file_items(&dir.with_extension("rs")).or_else(|| file_items(&dir.join("mod.rs")));
    inline.or_else(in_file).unwrap_or_else(|| panic!("no source for {}", dir.display()))
}

pub fn file_items(file: &Path) -> Option<Vec<Item>> {
    Some(syn::parse_file(&fs::read_to_string(file).ok()?).unwrap().items)
}

pub fn is_pub(visibility: &Visibility) -> bool {
    matches!(visibility, Visibility::Public(_))
}

/// The name of an item that has no paths below it.
fn leaf(item: &Item) -> Option<Name> {
    let (ident, visibility, attributes) = match item {
        Item::Const(it) => (&it.ident, &it.vis, &it.attrs),
        Item::Enum(it) => (&it.ident, &it.vis, &it.attrs),
        Item::Fn(it) => (&it.sig.ident, &it.vis, &it.attrs),
        Item::Static(it) => (&it.ident, &it.vis, &it.attrs),
        Item::Struct(it) => (&it.ident, &it.vis, &it.attrs),
        Item::Trait(it) => (&it.ident, &it.vis, &it.attrs),
        Item::Type(it) => (&it.ident, &it.vis, &it.attrs),
        Item::Union(it) => (&it.ident, &it.vis, &it.attrs),
        _ => return None,
    };
    let is_pub = is_pub(visibility) && !is_test(attributes);
    Some(Name { text: ident.to_string(), is_pub, target: Target::Other })
}

fn imports(tree: &UseTree, mut path: Vec<String>, is_pub: bool) -> Vec<Name> {
    let (source, alias) = match tree {
        UseTree::Path(it) => {
            path.push(it.ident.to_string());
            return imports(&it.tree, path, is_pub);
        }
        UseTree::Group(it) => {
            return it.items.iter().flat_map(|it| imports(it, path.clone(), is_pub)).collect();
        }
        UseTree::Name(it) => (Some(&it.ident), None),
        UseTree::Rename(it) => (Some(&it.ident), Some(it.rename.to_string())),
        UseTree::Glob(_) => (None, Some(GLOB.to_owned())),
    };
    path.extend(source.filter(|it| *it != "self").map(Ident::to_string));
    let text = alias.unwrap_or_else(|| path.last().unwrap().clone());
    vec![Name { is_pub: is_pub && text != "_", text, target: Target::Import(path) }]
}

impl Workspace {
    /// Reads every library.
    pub fn read() -> Self {
        let mut workspace = Self::default();
        for root in rust_files(&repo_root()).iter().filter(|file| file.ends_with("src/lib.rs")) {
            let src = root.parent().unwrap();
            let manifest = fs::read_to_string(src.with_file_name("Cargo.toml")).unwrap();
            let manifest: toml::Table = manifest.parse().unwrap();
            let name = manifest["package"]["name"].as_str().unwrap().replace('-', "_");
            let id = workspace.add_module(None, file_items(root).unwrap(), src);
            workspace.crates.insert(name, id);
        }
        workspace
    }

    /// Adds a library whose modules are all inline.
    pub fn add_source(&mut self, name: &str, source: &str) {
        let id = self.add_module(None, syn::parse_file(source).unwrap().items, Path::new(name));
        self.crates.insert(name.to_owned(), id);
    }

    fn add_module(&mut self, parent: Option<ModuleId>, items: Vec<Item>, dir: &Path) -> ModuleId {
        let id = self.modules.len();
        self.modules.push(Module { parent, names: Vec::new() });
        for item in items {
            match item {
                Item::Mod(it) if !is_test(&it.attrs) => {
                    let (text, is_pub) =
                        (it.ident.to_string(), is_pub(&it.vis) && !is_internal(&it));
                    let dir = dir.join(&text);
                    let child = self.add_module(Some(id), module_items(it, &dir), &dir);
                    self.modules[id].names.push(Name {
                        text,
                        is_pub,
                        target: Target::Module(child),
                    });
                }
                Item::Use(it) if !is_test(&it.attrs) => {
                    self.modules[id].names.extend(imports(&it.tree, Vec::new(), is_pub(&it.vis)));
                }
                Item::Macro(it) if it.attrs.iter().any(|it| it.path().is_ident("macro_export")) => {
                    let (text, root) = (it.ident.unwrap().to_string(), self.root(id));
                    self.modules[root].names.push(Name {
                        text,
                        is_pub: true,
                        target: Target::Other,
                    });
                }
                other => self.modules[id].names.extend(leaf(&other)),
            }
        }
        id
    }

    fn root(&self, module: ModuleId) -> ModuleId {
        self.modules[module].parent.map_or(module, |parent| self.root(parent))
    }

    fn is_declared_pub(&self, module: ModuleId) -> bool {
        let declares = |name: &Name| matches!(name.target, Target::Module(id) if id == module);
        self.modules[module].parent.is_none_or(|parent| {
            self.modules[parent].names.iter().any(|name| name.is_pub && declares(name))
        })
    }

    /// Every path that other crates can import, except those through a hidden `internal` module.
    pub fn public_paths(&self) -> BTreeSet<String> {
        let mut paths = BTreeSet::new();
        for (name, root) in &self.crates {
            self.walk(*root, name, &[], &mut paths);
        }
        paths
    }

    fn walk(
        &self,
        module: ModuleId,
        prefix: &str,
        outer: &[ModuleId],
        paths: &mut BTreeSet<String>,
    ) {
        if outer.contains(&module) {
            return;
        }
        let outer = [outer, &[module]].concat();
        for name in self.modules[module].names.iter().filter(|name| name.is_pub) {
            let path = format!("{prefix}::{}", name.text);
            match self.resolve(module, name, &[]) {
                Some(target) if name.text == GLOB => self.walk(target, prefix, &outer, paths),
                target => {
                    // Beside a private module, the import names a function of the same name.
                    let target = target.filter(|target| self.is_declared_pub(*target));
                    target.into_iter().for_each(|target| self.walk(target, &path, &outer, paths));
                    paths.insert(path);
                }
            }
        }
    }

    /// The module that a name refers to, if it is one. `pending` ends the cycles that imports can form.
    fn resolve(&self, module: ModuleId, name: &Name, pending: &[&Name]) -> Option<ModuleId> {
        match &name.target {
            Target::Module(id) => Some(*id),
            Target::Import(path) if !pending.iter().any(|it| std::ptr::eq(*it, name)) => {
                let pending = [pending, &[name]].concat();
                let (first, rest) = path.split_first()?;
                let start = self.crates.get(first).copied();
                let start = start.or_else(|| self.child(module, first, &pending))?;
                rest.iter().try_fold(start, |module, text| self.child(module, text, &pending))
            }
            Target::Import(_) | Target::Other => None,
        }
    }

    fn child(&self, module: ModuleId, text: &str, pending: &[&Name]) -> Option<ModuleId> {
        let names = &self.modules[module].names;
        let mut own = names.iter().filter(|name| name.text == text).peekable();
        match text {
            "crate" => Some(self.root(module)),
            "self" => Some(module),
            "super" => self.modules[module].parent,
            _ if own.peek().is_some() => own.find_map(|name| self.resolve(module, name, pending)),
            _ => names.iter().filter(|name| name.text == GLOB).find_map(|glob| {
                let source = self.resolve(module, glob, pending)?;
                self.child(source, text, &[pending, &[glob]].concat())
            }),
        }
    }
}
