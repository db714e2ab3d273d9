//! Source files, without their own tests.

mod serde_formats;

use std::fs;
use std::path::{Path, PathBuf};

use syn::spanned::Spanned;
use syn::visit::{self, Visit};

/// What the rules look at in one file.
#[derive(Default)]
pub struct SourceFile {
    /// Its path below the top.
    pub name: String,
    /// Functions and their lines.
    pub function_lengths: Vec<(String, usize)>,
    /// Everything it names, as far as it is written out.
    pub referenced_paths: Vec<String>,
    /// Its types that are read from bytes: a line for each, and for each of their variants and fields.
    pub serde_formats: Vec<String>,
}

/// The project's top directory.
pub fn repo_root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().expect("the top")
}

/// All sources below a directory.
pub fn parse_sources(directory: &Path) -> Vec<SourceFile> {
    let mut found: Vec<SourceFile> =
        rust_files(directory).iter().map(|path| parse_source(path)).collect();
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
pub fn parse_source(path: &Path) -> SourceFile {
    let text = fs::read_to_string(path).expect("a source");
    let file = syn::parse_file(&text).unwrap_or_else(|why| panic!("{}: {why}", path.display()));
    let name = path.strip_prefix(repo_root()).expect("below the top").display().to_string();
    let mut source = SourceFile { name, ..SourceFile::default() };
    source.visit_file(&file);
    source
}

fn is_test(attributes: &[syn::Attribute]) -> bool {
    attributes.iter().any(|attribute| {
        attribute.path().is_ident("cfg")
            && attribute.parse_args::<syn::Path>().is_ok_and(|path| path.is_ident("test"))
    })
}

fn line_count(item: &impl Spanned) -> usize {
    let span = item.span();
    span.end().line + 1 - span.start().line
}

impl SourceFile {
    fn collect_use_paths(&mut self, prefix: &str, tree: &syn::UseTree) {
        match tree {
            syn::UseTree::Path(path) => {
                self.collect_use_paths(&format!("{prefix}{}::", path.ident), &path.tree);
            }
            syn::UseTree::Name(name) => {
                self.referenced_paths.push(format!("{prefix}{}", name.ident))
            }
            syn::UseTree::Rename(import) => {
                self.referenced_paths.push(format!("{prefix}{}", import.ident));
            }
            syn::UseTree::Glob(_) => {
                self.referenced_paths.push(prefix.trim_end_matches(':').to_owned())
            }
            syn::UseTree::Group(group) => {
                group.items.iter().for_each(|tree| self.collect_use_paths(prefix, tree));
            }
        }
    }
}

impl<'ast> Visit<'ast> for SourceFile {
    fn visit_item_mod(&mut self, module: &'ast syn::ItemMod) {
        if !is_test(&module.attrs) {
            visit::visit_item_mod(self, module);
        }
    }

    fn visit_item_fn(&mut self, function: &'ast syn::ItemFn) {
        self.function_lengths.push((function.sig.ident.to_string(), line_count(&function.block)));
        visit::visit_item_fn(self, function);
    }

    fn visit_impl_item_fn(&mut self, function: &'ast syn::ImplItemFn) {
        self.function_lengths.push((function.sig.ident.to_string(), line_count(&function.block)));
        visit::visit_impl_item_fn(self, function);
    }

    fn visit_item(&mut self, item: &'ast syn::Item) {
        self.serde_formats.extend(serde_formats::describe_format(item));
        visit::visit_item(self, item);
    }

    fn visit_item_use(&mut self, item: &'ast syn::ItemUse) {
        self.collect_use_paths("", &item.tree);
    }

    fn visit_path(&mut self, path: &'ast syn::Path) {
        let names: Vec<String> = path.segments.iter().map(|s| s.ident.to_string()).collect();
        self.referenced_paths.push(names.join("::"));
        visit::visit_path(self, path);
    }
}
