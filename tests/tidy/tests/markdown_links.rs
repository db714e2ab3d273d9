//! Every relative link in a Markdown file leads to a file, and to a heading if it names one.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use crate::source::repo_root;

fn markdown_files(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).unwrap().flatten() {
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
        if path.is_dir() && !["target", "node_modules"].contains(&&*name) && !name.starts_with('.')
        {
            found.extend(markdown_files(&path));
        } else if path.extension().is_some_and(|extension| extension == "md") {
            found.push(path);
        }
    }
    found
}

fn links(text: &str) -> Vec<String> {
    let target = |event| match event {
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
            Some(dest_url.to_string())
        }
        _ => None,
    };
    Parser::new_ext(text, Options::ENABLE_TABLES).filter_map(target).collect()
}

/// The anchors that GitHub gives the headings.
fn anchors(text: &str) -> BTreeSet<String> {
    let (mut anchors, mut heading) = (BTreeSet::new(), String::new());
    for event in Parser::new(text) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(part) | Event::Code(part) => heading += &part,
            Event::End(TagEnd::Heading(_)) => {
                let mut anchor = heading.to_lowercase().replace(' ', "-");
                anchor.retain(|c| c.is_alphanumeric() || "-_".contains(c));
                anchors.insert(anchor);
            }
            _ => {}
        }
    }
    anchors
}

/// The file that a link leads to; none if the file or its heading is missing.
fn resolve(page: &Path, link: &str) -> Option<PathBuf> {
    let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if path.is_empty() { page.to_owned() } else { page.parent()?.join(path) };
    let target = target.canonicalize().ok()?;
    (anchor.is_empty() || anchors(&fs::read_to_string(&target).ok()?).contains(anchor))
        .then_some(target)
}

#[test]
fn links_resolve_and_every_page_of_the_manual_is_linked() {
    let readme = repo_root().join("README.md");
    assert!(resolve(&readme, "#try-it").is_some());
    assert!(resolve(&readme, "#no-such-heading").or(resolve(&readme, "missing.md")).is_none());

    let mut broken = Vec::new();
    let mut unlinked = BTreeSet::from_iter(markdown_files(&repo_root().join("docs")));
    for page in markdown_files(&repo_root()) {
        for link in links(&fs::read_to_string(&page).unwrap()) {
            match resolve(&page, &link) {
                Some(target) => unlinked.retain(|other| *other != target || target == page),
                None if link.contains(':') => {}
                None => broken.push(format!("{}: {link}", page.display())),
            }
        }
    }
    assert_eq!(broken, Vec::<String>::new());
    assert_eq!(unlinked, BTreeSet::new());
}
