//! The XML envelope (`--output-as=xml`) that all tools share.

use std::cell::RefCell;

use super::args::Args;
use super::fail::{ERROR, Failure, Outcome, UNWRITABLE, meaning};
use crate::output;
use rota_tree::{Element, element};

/// The version of the schema that the answers follow.
pub const API: &str = "2.25";

thread_local! {
    /// The elements of an XML answer that is not printed yet.
    static PENDING: RefCell<Option<Vec<Element>>> = const { RefCell::new(None) };
}

/// The root element, without its status.
pub fn begin(tool: &str, words: &[String]) -> Element {
    let request = format!("{tool} {}", words.join(" "));
    element("pacemaker-result", &[("api-version", API), ("request", request.trim_end())])
}

/// Appends the `status` element.
pub fn close(answer: &mut Element, code: u8, why: &str) {
    let number = code.to_string();
    let mut status = element("status", &[("code", &number), ("message", meaning(code))]);
    if !why.is_empty() {
        let mut errors = element("errors", &[]);
        errors.children.push(Element { text: why.to_owned(), ..element("error", &[]) });
        status.children.push(errors);
    }
    answer.children.push(status);
}

/// Sends what is printed into the file that `--output-to` names.
///
/// # Errors
/// When it cannot be written.
fn redirect(tool: &str, args: &Args) -> Outcome {
    let path = args.last_of(&["output-to"]).and_then(|(_, path)| path);
    let Some(path) = path.filter(|path| *path != "-") else { return Ok(()) };
    let opened = std::fs::File::create(path);
    let sent = opened.and_then(|file| nix::unistd::dup2_stdout(file).map_err(Into::into));
    sent.map_err(|error| Failure::new(UNWRITABLE, format!("{tool}: {path}: {error}")))
}

/// Prepares the output that `--output-as` and `--output-to` ask for.
pub fn prepare(tool: &str, args: &Args) -> Outcome {
    let format = args.last_of(&["output-as"]).and_then(|(_, format)| format).unwrap_or("text");
    if !["text", "default", "xml", "none"].contains(&format) {
        return Err(Failure::new(
            ERROR,
            format!("{tool}: unknown output format '{format}'; use text or xml"),
        ));
    }
    redirect(tool, args)?;
    output::mute(matches!(format, "xml" | "none"));
    PENDING.set(args.wants_xml().then(Vec::new));
    Ok(())
}

/// Adds an element to the answer, if that is in XML.
pub fn add(part: Element) {
    PENDING.with_borrow_mut(|pending| {
        if let Some(parts) = pending {
            parts.push(part);
        }
    });
}

/// Answers with a list: one line per name, or `list` with one `item` per name.
pub fn names<S: AsRef<str>>(mut list: Element, item: &Element, names: &[S]) {
    if list.name == "list" {
        list.set("count", &names.len().to_string());
    }
    for name in names.iter().map(AsRef::as_ref) {
        out!("{name}");
        list.children.push(Element { text: name.to_owned(), ..item.clone() });
    }
    add(list);
}

/// Answers with an agent's metadata.
pub fn metadata(text: &str) {
    out!("{}", text.trim_end());
    add(Element { text: text.to_owned(), ..element("metadata", &[]) });
}

/// Prints the XML answer if one is pending. A failure's message becomes part of it.
pub fn finish(tool: &str, args: &[String], outcome: Outcome) -> Outcome {
    let Some(children) = PENDING.take() else { return outcome };
    let (code, why) =
        outcome.err().map(|failure| (failure.code, failure.words)).unwrap_or_default();
    end(Element { children, ..begin(tool, args) }, code, &why)
}

/// Prints the result with its status.
///
/// # Errors
/// A silent failure, if `code` is not 0.
pub fn end(mut answer: Element, code: u8, why: &str) -> Outcome {
    PENDING.take();
    output::mute(false);
    close(&mut answer, code, why);
    out!("{}", answer.text().trim_end());
    if code == 0 { Ok(()) } else { Err(Failure::silent(code)) }
}
