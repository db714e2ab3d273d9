//! `crm_failcount`: how often a resource failed on a node.

use rota_cib::change::{Change, OperationFilter};
use rota_cib::failures::{fail_count_name, parse_name};
use rota_cib::value::{parse_duration, parse_score};
use rota_cib::{Cib, Score, Text};
use rota_client::out;
use rota_types::strip_instance_suffix;

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::attribute::require_node_id;
use super::cib_source::CibSource;
use super::failure::{EXIT_NOT_FOUND, EXIT_USAGE, Failure, ToolResult};

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("query", "G", &["query", "get-value"], Flag),
    ("delete", "D", &["delete", "delete-attr"], Flag),
    ("resource", "r", &["resource", "resource-id"], Value),
    ("operation", "n", &["operation"], Value),
    ("interval", "I", &["interval"], Value),
    ("node", "NU", &["node", "uname"], Value),
    ("quiet", "qQ", &["quiet"], Flag),
];

const TOOL_NAME: &str = "crm_failcount";

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse(TOOL_NAME, argv, OPTION_SPECS)?;
    let Some((command, _)) = args.last_of(&["query", "delete"]) else {
        return Err(Failure::new(EXIT_USAGE, "error: must specify a command"));
    };
    let Some(resource) = args.value("resource") else {
        return Err(Failure::new(EXIT_USAGE, "error: resource name required"));
    };
    let operation = parse_operation(&args)?;
    let mut source = CibSource::open()?;
    let node = source.node_or_local(args.value("node"))?;
    let cib = source.cib_without_history()?;
    let node_id = require_node_id(TOOL_NAME, &cib, &node)?;
    if command == "delete" {
        let is_configured =
            cib.config.top_level_resource(strip_instance_suffix(resource)).is_some();
        // A deleted resource may still have failures.
        if !is_configured && fail_count(&cib, resource, &node, None) == Score::ZERO {
            let argv =
                format!("{TOOL_NAME}: there is no resource '{resource}', and no failure of one");
            return Err(Failure::new(EXIT_NOT_FOUND, argv));
        }
        let filter = match operation {
            None => OperationFilter::Failures,
            Some((operation, interval_ms)) => {
                OperationFilter::FailuresOf { operation: operation.into(), interval_ms }
            }
        };
        let (resource, node) = (resource.into(), Some(node_id));
        return source.commit_change(&Change::ForgetOperations { resource, node, filter });
    }
    let count = fail_count(&cib, resource, &node, operation);
    if args.has("quiet") {
        out!("{count}");
        return Ok(());
    }
    let name = match operation {
        Some((operation, interval)) => fail_count_name(resource, operation, interval.unwrap_or(0)),
        None => format!("fail-count-{resource}").into(),
    };
    out!("scope=status  name={name} value={count}");
    Ok(())
}

/// The operation named by `-n` and `-I`, its interval in milliseconds.
pub fn parse_operation(args: &Args) -> Result<Option<(&str, Option<u32>)>, Failure> {
    let Some(name) = args.value("operation") else { return Ok(None) };
    let interval = match args.value("interval") {
        None => None,
        Some(text) => {
            let length = parse_duration(text).and_then(|d| u32::try_from(d.as_millis()).ok());
            Some(length.ok_or_else(|| Failure::new(EXIT_USAGE, format!("bad interval: {text}")))?)
        }
    };
    Ok(Some((name, interval)))
}

/// The failures of a resource on a node, of all operations or of one.
pub fn fail_count(
    cib: &Cib,
    resource: &str,
    node: &Text,
    operation: Option<(&str, Option<u32>)>,
) -> Score {
    let states = cib.status.nodes.iter().filter(|state| state.uname == *node);
    let pairs = states.flat_map(|state| &state.attributes).flat_map(|set| &set.pairs);
    let counts = pairs.filter_map(|pair| {
        let name = parse_name(pair.name.as_deref()?)?;
        let is_selected = match (name.operation, operation) {
            (_, None) => true,
            (Some((counted, at)), Some((wanted, interval))) => {
                counted == wanted && interval.is_none_or(|interval| interval == at)
            }
            (None, Some(_)) => false,
        };
        let fits = !name.is_time && name.resource == resource && is_selected;
        fits.then(|| pair.value.as_deref().and_then(parse_score)).flatten()
    });
    counts.fold(Score::ZERO, |sum, count| sum + count)
}
