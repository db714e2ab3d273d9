//! The XML envelope (`--output-as=xml`) that all tools share.

use std::cell::RefCell;

use super::args::Args;
use super::failure::{EXIT_ERROR, EXIT_UNWRITABLE, Failure, ToolResult, exit_code_text};
use rota_cib::dom::{Element, element};
use rota_client::out;
use rota_client::output;

/// The version of Pacemaker's API schema that the XML output follows.
pub const API_VERSION: &str = "2.25";

thread_local! {
    /// The elements collected for the XML output; `None` if no XML output is pending.
    static PENDING_ELEMENTS: RefCell<Option<Vec<Element>>> = const { RefCell::new(None) };
}

/// Creates the `pacemaker-result` root element, without its `status` child.
pub fn new_envelope(tool: &str, argv: &[String]) -> Element {
    let request = format!("{tool} {}", argv.join(" "));
    element("pacemaker-result", &[("api-version", API_VERSION), ("request", request.trim_end())])
}

/// Appends the `status` element.
pub fn append_status(envelope: &mut Element, code: u8, message: &str) {
    let number = code.to_string();
    let mut status = element("status", &[("code", &number), ("message", exit_code_text(code))]);
    if !message.is_empty() {
        let mut errors = element("errors", &[]);
        errors.children.push(Element { text: message.to_owned(), ..element("error", &[]) });
        status.children.push(errors);
    }
    envelope.children.push(status);
}

/// Redirects standard output to the file that `--output-to` names.
///
/// # Errors
/// When the output file cannot be opened for writing.
fn redirect_stdout(tool: &str, args: &Args) -> ToolResult {
    let path = args.last_of(&["output-to"]).and_then(|(_, path)| path);
    let Some(path) = path.filter(|path| *path != "-") else { return Ok(()) };
    let opened = std::fs::File::create(path);
    let sent = opened.and_then(|file| nix::unistd::dup2_stdout(file).map_err(Into::into));
    sent.map_err(|error| Failure::new(EXIT_UNWRITABLE, format!("{tool}: {path}: {error}")))
}

/// Prepares the output that `--output-as` and `--output-to` ask for.
pub fn prepare_output(tool: &str, args: &Args) -> ToolResult {
    let format = args.last_of(&["output-as"]).and_then(|(_, format)| format).unwrap_or("text");
    if !["text", "default", "xml", "none"].contains(&format) {
        return Err(Failure::new(
            EXIT_ERROR,
            format!("{tool}: unknown output format '{format}'; use text or xml"),
        ));
    }
    redirect_stdout(tool, args)?;
    output::set_muted(matches!(format, "xml" | "none"));
    PENDING_ELEMENTS.set(args.wants_xml().then(Vec::new));
    Ok(())
}

/// Adds an element to the pending XML output. Does nothing for other output formats.
pub fn push_element(part: Element) {
    PENDING_ELEMENTS.with_borrow_mut(|pending| {
        if let Some(parts) = pending {
            parts.push(part);
        }
    });
}

/// Outputs names: one per line as text, or as `item` elements inside `list` as XML.
pub fn print_names<S: AsRef<str>>(mut list: Element, item: &Element, names: &[S]) {
    if list.name == "list" {
        list.set("count", &names.len().to_string());
    }
    for name in names.iter().map(AsRef::as_ref) {
        out!("{name}");
        list.children.push(Element { text: name.to_owned(), ..item.clone() });
    }
    push_element(list);
}

/// Outputs an agent's metadata, as text or inside the XML envelope.
pub fn print_metadata(text: &str) {
    out!("{}", text.trim_end());
    push_element(text_element("metadata", text));
}

/// An element that holds only text.
pub fn text_element(name: &str, text: &str) -> Element {
    Element { text: text.to_owned(), ..element(name, &[]) }
}

/// Prints the pending XML output, if any, including the message of a failed `outcome`.
pub fn finish_output(tool: &str, args: &[String], outcome: ToolResult) -> ToolResult {
    let Some(children) = PENDING_ELEMENTS.take() else { return outcome };
    let (code, message) =
        outcome.err().map(|failure| (failure.exit_code, failure.message)).unwrap_or_default();
    print_envelope(Element { children, ..new_envelope(tool, args) }, code, &message)
}

/// Prints the result with its status.
///
/// # Errors
/// A silent failure, if `code` is not 0.
pub fn print_envelope(mut envelope: Element, code: u8, message: &str) -> ToolResult {
    PENDING_ELEMENTS.take();
    output::set_muted(false);
    append_status(&mut envelope, code, message);
    out!("{}", envelope.text().trim_end());
    if code == 0 { Ok(()) } else { Err(Failure::silent(code)) }
}
