//! The frame of answers in XML (`--output-as=xml`), the same for all tools.

use super::args::Args;
use super::fail::{Failure, Outcome, UNWRITABLE, meaning};
use rota_tree::{Element, element};

/// The version of the schema that the answers follow.
pub const API: &str = "2.25";

/// An answer to a tool's call, without its end.
pub fn begin(tool: &str, words: &[String]) -> Element {
    let request = format!("{tool} {}", words.join(" "));
    element("pacemaker-result", &[("api-version", API), ("request", request.trim_end())])
}

/// Adds how the tool ends, with what it has to say of that.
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
pub fn redirect(tool: &str, args: &Args) -> Outcome {
    let path = args.last_of(&["output-to"]).and_then(|(_, path)| path);
    let Some(path) = path.filter(|path| *path != "-") else { return Ok(()) };
    let opened = std::fs::File::create(path);
    let sent = opened.and_then(|file| nix::unistd::dup2_stdout(file).map_err(Into::into));
    sent.map_err(|error| Failure::new(UNWRITABLE, format!("{tool}: {path}: {error}")))
}

/// How a tool that has failed says so: on standard error, or in the frame where XML is read.
pub fn explain(tool: &str, args: &[String], failure: &Failure, as_xml: bool) {
    if failure.words.is_empty() {
        return;
    }
    if !as_xml {
        eprintln!("{}", failure.words);
        return;
    }
    let mut answer = begin(tool, args);
    close(&mut answer, failure.code, &failure.words);
    out!("{}", answer.text().trim_end());
}

/// Prints an answer, and ends with a code.
///
/// # Errors
/// With a code that is not 0, and without further words.
pub fn end(mut answer: Element, code: u8, why: &str) -> Outcome {
    close(&mut answer, code, why);
    out!("{}", answer.text().trim_end());
    if code == 0 { Ok(()) } else { Err(Failure::silent(code)) }
}
