//! Source files, without their own tests.

mod formats;

use std::fs;
use std::path::{Path, PathBuf};

use syn::spanned::Spanned;
use syn::visit::{self, Visit};

/// What the rules look at in one file.
#[derive(Default)]
pub struct Source {
    /// Its path below the top.
    pub name: String,
    /// Functions and their lines.
    pub functions: Vec<(String, usize)>,
    /// Everything it names, as far as it is written out.
    pub paths: Vec<String>,
    /// Its renaming imports.
    pub aliases: Vec<Alias>,
    /// Its types that are read from bytes: a line for each, and for each of their variants and fields.
    pub formats: Vec<String>,
}

/// `use prefix::name as alias`.
pub struct Alias {
    /// The path before the name, including the last `::`.
    pub prefix: String,
    pub name: String,
    pub alias: String,
}

/// The `compat` modules of all crates.
pub fn compat_sources() -> Vec<Source> {
    rust_files(&top()).iter().filter(|file| is_compat(file)).map(|file| source(file)).collect()
}

/// Whether a file belongs to a crate's `compat` module.
pub fn is_compat(file: &Path) -> bool {
    file.with_extension("").ancestors().any(|path| path.ends_with("src/compat"))
}

/// The project's top directory.
pub fn top() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().expect("the top")
}

/// All sources below a directory.
pub fn sources(directory: &Path) -> Vec<Source> {
    let mut found: Vec<Source> = rust_files(directory).iter().map(|path| source(path)).collect();
    found.sort_by(|a, b| a.name.cmp(&b.name));
    found
}

/// The paths of all Rust files below a directory.
pub fn rust_files(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).expect("a directory").flatten() {
        let (path, name) = (entry.path(), entry.file_name());
        let name = name.to_string_lossy();
        if path.is_dir() && name != "target" && !name.starts_with('.') {
            found.extend(rust_files(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
    found
}

/// Parses one file.
pub fn source(path: &Path) -> Source {
    let text = fs::read_to_string(path).expect("a source");
    let file = syn::parse_file(&text).unwrap_or_else(|why| panic!("{}: {why}", path.display()));
    let name = path.strip_prefix(top()).expect("below the top").display().to_string();
    let mut source = Source { name, ..Source::default() };
    source.visit_file(&file);
    source
}

fn is_test(attributes: &[syn::Attribute]) -> bool {
    attributes.iter().any(|attribute| {
        attribute.path().is_ident("cfg")
            && attribute.parse_args::<syn::Path>().is_ok_and(|path| path.is_ident("test"))
    })
}

fn lines(item: &impl Spanned) -> usize {
    let span = item.span();
    span.end().line + 1 - span.start().line
}

impl Source {
    fn use_tree(&mut self, before: &str, tree: &syn::UseTree) {
        match tree {
            syn::UseTree::Path(path) => {
                self.use_tree(&format!("{before}{}::", path.ident), &path.tree);
            }
            syn::UseTree::Name(name) => self.paths.push(format!("{before}{}", name.ident)),
            syn::UseTree::Rename(import) => {
                self.paths.push(format!("{before}{}", import.ident));
                let (name, alias) = (import.ident.to_string(), import.rename.to_string());
                self.aliases.push(Alias { prefix: before.to_owned(), name, alias });
            }
            syn::UseTree::Glob(_) => self.paths.push(before.trim_end_matches(':').to_owned()),
            syn::UseTree::Group(group) => {
                group.items.iter().for_each(|tree| self.use_tree(before, tree));
            }
        }
    }
}

impl<'ast> Visit<'ast> for Source {
    fn visit_item_mod(&mut self, module: &'ast syn::ItemMod) {
        if !is_test(&module.attrs) {
            visit::visit_item_mod(self, module);
        }
    }

    fn visit_item_fn(&mut self, function: &'ast syn::ItemFn) {
        self.functions.push((function.sig.ident.to_string(), lines(&function.block)));
        visit::visit_item_fn(self, function);
    }

    fn visit_impl_item_fn(&mut self, function: &'ast syn::ImplItemFn) {
        self.functions.push((function.sig.ident.to_string(), lines(&function.block)));
        visit::visit_impl_item_fn(self, function);
    }

    fn visit_item(&mut self, item: &'ast syn::Item) {
        self.formats.extend(formats::of(item));
        visit::visit_item(self, item);
    }

    fn visit_item_use(&mut self, item: &'ast syn::ItemUse) {
        self.use_tree("", &item.tree);
    }

    fn visit_path(&mut self, path: &'ast syn::Path) {
        let names: Vec<String> = path.segments.iter().map(|s| s.ident.to_string()).collect();
        self.paths.push(names.join("::"));
        visit::visit_path(self, path);
    }
}
