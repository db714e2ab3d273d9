//! `crm_mon`: the state of the cluster, once, as text or XML.

pub mod history;
mod html;
mod narrow;
mod repeat;
mod sections;
mod simple;
pub mod text;
pub mod xml;

use super::args::{Args, Spec, Takes::Nothing, Takes::Perhaps, Takes::Refused, Takes::Value};
use super::fail::{DISCONNECTED, Failure, Outcome, USAGE};
use super::result;
use super::source::Source;
use crate::view::View;
use sections::Sections;

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("one-shot", "1", &["one-shot"], Nothing),
    ("as-xml", "X", &["as-xml"], Nothing),
    ("as-html", "h", &["as-html"], Value),
    ("simple", "s", &["simple-status"], Nothing),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("include", "I", &["include"], Value),
    ("exclude", "U", &["exclude"], Value),
    ("node", "", &["node"], Value),
    ("resource", "", &["resource"], Value),
    ("by-node", "n", &["group-by-node"], Nothing),
    ("brief", "b", &["brief"], Nothing),
    ("inactive", "r", &["inactive"], Nothing),
    ("failcounts", "f", &["failcounts"], Nothing),
    ("operations", "o", &["operations"], Nothing),
    ("timing", "t", &["timing-details"], Nothing),
    ("tickets", "c", &["tickets"], Nothing),
    ("fence-history", "m", &["fence-history"], Perhaps),
    ("bans", "L", &["neg-locations"], Perhaps),
    ("attributes", "A", &["show-node-attributes"], Nothing),
    ("hide-headers", "D", &["hide-headers"], Nothing),
    ("detail", "R", &["show-detail"], Nothing),
    // Pending actions are always shown.
    ("pending", "j", &["pending"], Nothing),
    ("interval", "i", &["interval"], Value),
    ("daemonize", "d", &["daemonize"], Nothing),
    ("pid-file", "p", &["pid-file"], Value),
    ("agent", "E", &["external-agent"], Value),
    ("recipient", "e", &["external-recipient"], Value),
    ("xml-file", "x", &["xml-file"], Value),
    ("no-curses", "N", &["disable-ncurses"], Nothing),
    ("quiet", "Q", &["quiet"], Nothing),
    ("fancy", "", &["text-fancy"], Nothing),
    ("html-cgi", "", &["html-cgi"], Nothing),
    ("html-stylesheet", "", &["html-stylesheet"], Value),
    ("html-title", "", &["html-title"], Value),
    ("web-cgi", "w", &["web-cgi"], Refused("use --output-as=html --html-cgi")),
    ("watch-fencing", "W", &["watch-fencing"], Refused("configure an alert for fencing events")),
];

/// Display options.
pub struct Wanted {
    /// The sections to show.
    pub sections: Sections,
    /// Whether inactive resources are shown.
    pub inactive: bool,
    /// Whether resources are grouped by node.
    pub by_node: bool,
    /// Whether resources are counted instead of named.
    pub brief: bool,
    /// Whether node and clone details are shown.
    pub detail: bool,
    /// Whether operations are shown with their times.
    pub timing: bool,
}

impl Wanted {
    /// Everything about resources, and nothing else.
    pub fn resources() -> Self {
        let sections = Sections::default();
        let (by_node, brief, detail, timing) = (false, false, false, false);
        Self { sections, inactive: true, by_node, brief, detail, timing }
    }

    fn of(args: &Args, format: Format) -> Result<Self, Failure> {
        let is_xml = matches!(format, Format::Xml | Format::OldXml);
        let first = if is_xml { Sections::all() } else { Sections::usual() };
        Ok(Self {
            sections: first.apply(args)?,
            // XML always includes inactive resources.
            inactive: args.has("inactive") || is_xml,
            by_node: args.has("by-node"),
            brief: args.has("brief"),
            detail: args.has("detail"),
            timing: args.has("timing"),
        })
    }
}

/// The resource and node filters. The default selects everything.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Only<'a> {
    /// A resource, or a tag.
    pub resource: Option<&'a str>,
    /// A node, or a tag.
    pub node: Option<&'a str>,
}

impl Only<'_> {
    /// Applies the filters to a view.
    pub fn narrow(self, view: &mut View, keeps_stopped: bool) {
        if let Some(name) = self.resource.filter(|name| *name != "*") {
            narrow::to_resource(view, name);
        }
        if let Some(name) = self.node.filter(|name| *name != "*") {
            let name = crate::view::known_name(&view.cib, name);
            narrow::to_node(view, &name, keeps_stopped);
        }
    }
}

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse("crm_mon", words, SPECS)?;
    let format = Format::of(&args)?;
    args.duration("interval")?;
    let wanted = Wanted::of(&args, format)?;
    if args.has("daemonize") {
        return repeat::begin_daemon(&args, words);
    }
    let show = || shown(&args, format, &wanted, words);
    if repeat::is_wanted(&args, format) {
        return repeat::run(&args, &show);
    }
    let (text, code) = show()?;
    put(&args, &text)?;
    if code == 0 { Ok(()) } else { Err(Failure::silent(code)) }
}

/// The output, and the code with which the tool ends.
fn shown(
    args: &Args,
    format: Format,
    wanted: &Wanted,
    words: &[String],
) -> Result<(String, u8), Failure> {
    let source = match args.value("xml-file") {
        Some(path) => Ok(Source::File { path: path.into() }),
        None => Source::open(),
    };
    let mut view = match source.and_then(|mut source| source.view()) {
        Ok(view) => view,
        Err(failure) if failure.code == DISCONNECTED => return not_connected(format, words),
        Err(failure) => return Err(failure),
    };
    narrow::to_bans(&mut view, args);
    Only { resource: args.value("resource"), node: args.value("node") }.narrow(&mut view, true);
    let shown = match format {
        Format::Text => (text::write(&view, wanted), 0),
        Format::Html => (html::write(&text::write(&view, wanted), args), 0),
        Format::Xml => (xml::result(&view, wanted, words), 0),
        Format::OldXml => (xml::document(&view, wanted), 0),
        Format::Simple => simple::write(&view),
    };
    if !repeat::is_wanted(args, format) {
        // Exiting frees the many small allocations faster than dropping them.
        std::mem::forget(view);
    }
    Ok(shown)
}

/// Writes to the output file, or to standard output.
fn put(args: &Args, text: &str) -> Outcome {
    let path = args.value("output-to").or_else(|| args.value("as-html"));
    match path.filter(|path| *path != "-") {
        Some(path) => std::fs::write(path, text)
            .map_err(|error| Failure::new(73, format!("crm_mon: {path}: {error}"))),
        None => {
            out!("{}", text.trim_end_matches('\n'));
            Ok(())
        }
    }
}

/// The output format.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    Text,
    Html,
    Xml,
    OldXml,
    Simple,
}

impl Format {
    fn of(args: &Args) -> Result<Self, Failure> {
        Ok(match args.last_of(&["output-as", "as-xml", "as-html", "simple"]) {
            Some(("as-xml", _)) => Self::OldXml,
            Some(("as-html", _)) | Some((_, Some("html"))) => Self::Html,
            Some(("simple", _)) => Self::Simple,
            Some((_, Some("xml"))) => Self::Xml,
            Some((_, Some("text" | "console" | "none"))) | None => Self::Text,
            Some((_, other)) => {
                let other = other.unwrap_or_default();
                let words = format!("crm_mon: --output-as {other}: give text, html or xml");
                return Err(Failure::new(USAGE, words));
            }
        })
    }
}

/// The result without a daemon. Monitoring tools match this text and exit code.
fn not_connected(format: Format, words: &[String]) -> Result<(String, u8), Failure> {
    const WHY: &str = "crm_mon: Connection to cluster failed: Connection refused";
    match format {
        Format::Text | Format::Html => Err(Failure::new(DISCONNECTED, WHY)),
        Format::Simple => {
            let warning = "CLUSTER CRIT: Connection to cluster failed: Connection refused";
            Ok((warning.to_owned(), simple::CRITICAL))
        }
        Format::Xml => {
            let mut root = result::begin("crm_mon", words);
            result::close(&mut root, DISCONNECTED, WHY);
            Ok((root.text(), DISCONNECTED))
        }
        Format::OldXml => Ok((format!("<crm_mon version=\"{}\"/>", super::VERSION), DISCONNECTED)),
    }
}

/// A time as ISO 8601 with a blank and `Z`.
pub fn iso(seconds: i64) -> String {
    rota_cib::date::iso(seconds).unwrap_or_default()
}
