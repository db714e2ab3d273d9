//! `crm_mon`: the state of the cluster, once, as text or XML.

mod continuous;
mod filter;
pub mod history;
mod html;
mod nagios;
mod sections;
pub mod text;
pub mod xml;

use rota_client::out;
use rota_client::status_view::StatusView;

use super::args::{
    Args, FlagSpec, OptionValue::Flag, OptionValue::OptionalValue, OptionValue::Unsupported,
    OptionValue::Value,
};
use super::cib_source::CibSource;
use super::failure::{EXIT_DISCONNECTED, EXIT_USAGE, Failure, ToolResult};
use super::xml_output;
use sections::Sections;

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("one-shot", "1", &["one-shot"], Flag),
    ("as-xml", "X", &["as-xml"], Flag),
    ("as-html", "h", &["as-html"], Value),
    ("simple", "s", &["simple-status"], Flag),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("include", "I", &["include"], Value),
    ("exclude", "U", &["exclude"], Value),
    ("node", "", &["node"], Value),
    ("resource", "", &["resource"], Value),
    ("by-node", "n", &["group-by-node"], Flag),
    ("brief", "b", &["brief"], Flag),
    ("inactive", "r", &["inactive"], Flag),
    ("failcounts", "f", &["failcounts"], Flag),
    ("operations", "o", &["operations"], Flag),
    ("timing", "t", &["timing-details"], Flag),
    ("tickets", "c", &["tickets"], Flag),
    ("fence-history", "m", &["fence-history"], OptionalValue),
    ("bans", "L", &["neg-locations"], OptionalValue),
    ("attributes", "A", &["show-node-attributes"], Flag),
    ("hide-headers", "D", &["hide-headers"], Flag),
    ("detail", "R", &["show-detail"], Flag),
    ("description", "", &["show-description"], Flag),
    // `--pending` has no effect, because pending actions are always shown.
    ("pending", "j", &["pending"], Flag),
    ("interval", "i", &["interval"], Value),
    ("daemonize", "d", &["daemonize"], Flag),
    ("pid-file", "p", &["pid-file"], Value),
    ("agent", "E", &["external-agent"], Value),
    ("recipient", "e", &["external-recipient"], Value),
    ("xml-file", "x", &["xml-file"], Value),
    ("no-curses", "N", &["disable-ncurses"], Flag),
    ("quiet", "Q", &["quiet"], Flag),
    ("fancy", "", &["text-fancy"], Flag),
    ("html-cgi", "", &["html-cgi"], Flag),
    ("html-stylesheet", "", &["html-stylesheet"], Value),
    ("html-title", "", &["html-title"], Value),
    ("web-cgi", "w", &["web-cgi"], Unsupported("use --output-as=html --html-cgi")),
    (
        "watch-fencing",
        "W",
        &["watch-fencing"],
        Unsupported("configure an alert for fencing events"),
    ),
];

/// Display options.
pub struct MonitorOptions {
    /// The sections to show.
    pub sections: Sections,
    /// Whether inactive resources are shown.
    pub show_inactive: bool,
    /// Whether resources are grouped by node.
    pub group_by_node: bool,
    /// Whether resources are counted instead of named.
    pub brief: bool,
    /// Whether node and clone details are shown.
    pub show_detail: bool,
    /// Whether operations are shown with their times.
    pub show_timing: bool,
    /// Whether the resource list includes descriptions.
    pub show_description: bool,
}

impl MonitorOptions {
    /// Options for listing all resources, including inactive ones, and no other section.
    pub fn resources_only() -> Self {
        let sections = Sections::default();
        let (group_by_node, brief, show_detail, show_timing) = (false, false, false, false);
        Self {
            sections,
            show_inactive: true,
            group_by_node,
            brief,
            show_detail,
            show_timing,
            show_description: false,
        }
    }

    fn from_args(args: &Args, format: OutputFormat) -> Result<Self, Failure> {
        let is_xml = matches!(format, OutputFormat::Xml | OutputFormat::LegacyXml);
        let first = if is_xml { Sections::all() } else { Sections::text_defaults() };
        Ok(Self {
            sections: first.apply_args(args)?,
            // XML always includes inactive resources.
            show_inactive: args.has("inactive") || is_xml,
            group_by_node: args.has("by-node"),
            brief: args.has("brief"),
            show_detail: args.has("detail"),
            show_timing: args.has("timing"),
            show_description: args.has("description"),
        })
    }
}

/// The resource and node filters. The default selects everything.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StatusFilter<'a> {
    /// Shows only this resource, or the resources in this tag.
    pub resource: Option<&'a str>,
    /// Shows only this node, or the nodes in this tag.
    pub node: Option<&'a str>,
}

impl StatusFilter<'_> {
    /// Applies the filters to a view.
    pub fn apply(self, view: &mut StatusView, keep_stopped: bool) {
        if let Some(name) = self.resource.filter(|name| *name != "*") {
            filter::filter_by_resource(view, name);
        }
        if let Some(name) = self.node.filter(|name| *name != "*") {
            let name = rota_client::status_view::canonical_node_name(&view.cib, name);
            filter::filter_by_node(view, &name, keep_stopped);
        }
    }
}

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("crm_mon", argv, OPTION_SPECS)?;
    let format = OutputFormat::from_args(&args)?;
    args.duration("interval")?;
    let display = MonitorOptions::from_args(&args, format)?;
    if args.has("daemonize") {
        return continuous::spawn_daemon(&args, argv);
    }
    let show = || render_status(&args, format, &display, argv);
    if continuous::is_continuous(&args, format) {
        return continuous::run_refresh_loop(&args, &show);
    }
    let (text, code) = show()?;
    write_output(&args, &text)?;
    if code == 0 { Ok(()) } else { Err(Failure::silent(code)) }
}

/// Renders the status in `format`. Returns the text and the tool's exit code.
fn render_status(
    args: &Args,
    format: OutputFormat,
    display: &MonitorOptions,
    argv: &[String],
) -> Result<(String, u8), Failure> {
    let source = match args.value("xml-file") {
        Some(path) => Ok(CibSource::File { path: path.into() }),
        None => CibSource::open(),
    };
    let mut view = match source.and_then(|mut source| source.status_view()) {
        Ok(view) => view,
        Err(failure) if failure.exit_code == EXIT_DISCONNECTED => {
            return disconnected_output(format, argv);
        }
        Err(failure) => return Err(failure),
    };
    filter::filter_bans(&mut view, args);
    StatusFilter { resource: args.value("resource"), node: args.value("node") }
        .apply(&mut view, true);
    let shown = match format {
        OutputFormat::Text => (text::render_text(&view, display), 0),
        OutputFormat::Html => (html::render_html(&text::render_text(&view, display), args), 0),
        OutputFormat::Xml => (xml::render_xml(&view, display, argv), 0),
        OutputFormat::LegacyXml => (xml::render_legacy_xml(&view, display), 0),
        OutputFormat::Simple => nagios::render_simple_status(&view),
    };
    if !continuous::is_continuous(args, format) {
        // Exiting frees the many small allocations faster than dropping them.
        std::mem::forget(view);
    }
    Ok(shown)
}

/// Writes to the output file, or to standard output.
fn write_output(args: &Args, text: &str) -> ToolResult {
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
enum OutputFormat {
    Text,
    Html,
    Xml,
    LegacyXml,
    Simple,
}

impl OutputFormat {
    fn from_args(args: &Args) -> Result<Self, Failure> {
        Ok(match args.last_of(&["output-as", "as-xml", "as-html", "simple"]) {
            Some(("as-xml", _)) => Self::LegacyXml,
            Some(("as-html", _)) | Some((_, Some("html"))) => Self::Html,
            Some(("simple", _)) => Self::Simple,
            Some((_, Some("xml"))) => Self::Xml,
            Some((_, Some("text" | "console" | "none"))) | None => Self::Text,
            Some((_, other)) => {
                let other = other.unwrap_or_default();
                let message = format!("crm_mon: --output-as {other}: give text, html or xml");
                return Err(Failure::new(EXIT_USAGE, message));
            }
        })
    }
}

/// The output when the daemon is unreachable. Monitoring tools match this text and exit code.
fn disconnected_output(format: OutputFormat, argv: &[String]) -> Result<(String, u8), Failure> {
    const CONNECTION_ERROR: &str = "crm_mon: Connection to cluster failed: Connection refused";
    match format {
        OutputFormat::Text | OutputFormat::Html => {
            Err(Failure::new(EXIT_DISCONNECTED, CONNECTION_ERROR))
        }
        OutputFormat::Simple => {
            let warning = "CLUSTER CRIT: Connection to cluster failed: Connection refused";
            Ok((warning.to_owned(), nagios::EXIT_CRITICAL))
        }
        OutputFormat::Xml => {
            let mut root = xml_output::new_envelope("crm_mon", argv);
            xml_output::append_status(&mut root, EXIT_DISCONNECTED, CONNECTION_ERROR);
            Ok((root.text(), EXIT_DISCONNECTED))
        }
        OutputFormat::LegacyXml => {
            Ok((format!("<crm_mon version=\"{}\"/>", super::PACEMAKER_VERSION), EXIT_DISCONNECTED))
        }
    }
}

/// Formats a Unix time as ISO 8601 in UTC, with a space before the time and a trailing `Z`.
pub fn format_iso8601(seconds: i64) -> String {
    rota_cib::date::format_iso8601(seconds).unwrap_or_default()
}
