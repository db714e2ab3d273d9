//! `crm_attribute`, and the tools built on it: `crm_master` and `crm_standby`.

use rota_cib::change::{AttributeKind, Lifetime, NewValue};
use rota_cib::nvset::NvPair;
use rota_cib::pattern::Pattern;
use rota_client::out;
use rota_client::status_view::canonical_node_name;

use super::args::{
    Args, FlagSpec, OptionValue::Flag, OptionValue::OptionalValue, OptionValue::Value,
};
use super::attribute::{
    self, AttributeFilter, AttributeScope, ignore_no_quorum_for_agents, promotion_attribute,
    require_node_id,
};
use super::cib_source::CibSource;
use super::failure::{EXIT_ERROR, EXIT_NOT_FOUND, EXIT_USAGE, Failure, ToolResult};
use super::{list_options, xml_output};
use rota_cib::dom::element;

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("id", "i", &["id"], Value),
    ("name", "n", &["name", "attr-name"], Value),
    ("promotion", "p", &["promotion"], OptionalValue),
    ("set", "s", &["set-name"], Value),
    ("delete", "D", &["delete", "delete-attr"], Flag),
    ("query", "G", &["query", "get-value"], Flag),
    ("update", "v", &["update", "attr-value"], Value),
    ("default", "d", &["default"], Value),
    ("lifetime", "l", &["lifetime"], Value),
    ("node", "NU", &["node", "uname"], Value),
    ("type", "t", &["type"], Value),
    ("utilization", "z", &["utilization"], Flag),
    ("quiet", "qQ", &["quiet"], Flag),
    ("force", "!", &["inhibit-policy-engine"], Flag),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("text-fancy", "", &["text-fancy"], Flag),
    ("pattern", "P", &["pattern"], Value),
    ("list-options", "L", &["list-options"], Value),
    ("all", "a", &["all"], Flag),
    // Increments are always evaluated.
    ("score", "", &["score"], Flag),
    ("wait", "W", &["wait"], Value),
];

/// The options of `crm_master`.
pub const CRM_MASTER_OPTIONS: &[FlagSpec] = &[
    ("delete", "D", &["delete", "delete-attr"], Flag),
    ("query", "G", &["query", "get-value"], Flag),
    ("update", "v", &["update", "attr-value"], Value),
    ("default", "d", &["default"], Value),
    ("lifetime", "l", &["lifetime"], Value),
    ("node", "NU", &["node", "uname"], Value),
    ("resource", "r", &["resource", "resource-id"], Value),
    ("id", "i", &["id"], Value),
    ("quiet", "qQ", &["quiet"], Flag),
];

/// The options of `crm_standby`.
pub const CRM_STANDBY_OPTIONS: &[FlagSpec] = &[
    ("delete", "D", &["delete", "delete-attr"], Flag),
    ("query", "G", &["query", "get-value"], Flag),
    ("update", "v", &["update", "attr-value"], Value),
    ("lifetime", "l", &["lifetime"], Value),
    ("node", "NU", &["node", "uname"], Value),
    ("id", "i", &["id"], Value),
    ("quiet", "qQ", &["quiet"], Flag),
];

const TOOL_NAME: &str = "crm_attribute";

/// A parsed request.
#[derive(Clone)]
struct AttributeRequest<'a> {
    scope: AttributeScope,
    filter: AttributeFilter,
    default: Option<&'a str>,
    quiet: bool,
}

/// Runs `crm_attribute`.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse(TOOL_NAME, argv, OPTION_SPECS)?;
    if args.has("list-options") {
        return list_options::run(TOOL_NAME, list_options::CLUSTER_LISTS, &args);
    }
    attribute::check_wait_option(TOOL_NAME, &args)?;
    let mut source = CibSource::open()?;
    let is_promotion = args.has("promotion");
    let name = if is_promotion {
        let resource = args.value("promotion").map(str::to_owned);
        let resource = resource.or_else(|| std::env::var("OCF_RESOURCE_INSTANCE").ok());
        let resource = resource.filter(|name| !name.is_empty()).ok_or_else(|| {
            Failure::new(
                EXIT_USAGE,
                format!(
                    "{TOOL_NAME}: -p/--promotion must be called from an OCF resource agent or with a \
                     resource ID specified"
                ),
            )
        })?;
        Some(promotion_attribute(&resource))
    } else {
        args.value("name").map(Into::into)
    };
    let scope = parse_scope(&args, is_promotion, &mut source)?;
    if !scope.is_node() {
        prefetch_attributes(&args, &mut source)?;
    }
    let filter = AttributeFilter {
        name,
        set_id: args.value("set").map(Into::into),
        pair_id: args.value("id").map(Into::into),
    };
    let (default, quiet) = (args.value("default"), args.has("quiet"));

    execute(&mut source, &AttributeRequest { scope, filter, default, quiet }, &args)
}

/// Runs `crm_master`: a promotion score, set by an agent for its own resource.
pub fn run_crm_master(argv: &[String]) -> ToolResult {
    let args = Args::parse("crm_master", argv, CRM_MASTER_OPTIONS)?;
    let resource = args.value("resource").map(str::to_owned);
    let resource = resource.or_else(|| std::env::var("OCF_RESOURCE_INSTANCE").ok());
    let resource = resource
        .filter(|name| !name.is_empty())
        .ok_or_else(|| Failure::new(EXIT_ERROR, "error: No resource specified"))?;
    let mut source = CibSource::open()?;
    // Without `--lifetime` the score is permanent.
    let lifetime = parse_lifetime(args.value("lifetime").unwrap_or("forever"))?;
    let scope = node_scope(&args, lifetime, AttributeKind::Plain, &mut source)?;
    let filter = AttributeFilter {
        pair_id: args.value("id").map(Into::into),
        ..AttributeFilter::named(promotion_attribute(&resource))
    };
    let (default, quiet) = (args.value("default"), args.has("quiet"));
    execute(&mut source, &AttributeRequest { scope, filter, default, quiet }, &args)
}

/// Runs `crm_standby`.
pub fn run_crm_standby(argv: &[String]) -> ToolResult {
    let args = Args::parse("crm_standby", argv, CRM_STANDBY_OPTIONS)?;
    let mut source = CibSource::open()?;
    let node = source.node_or_local(args.value("node"))?;
    let given = args.value("lifetime").map(parse_lifetime).transpose()?;
    let mut lifetime = given.unwrap_or(Lifetime::Forever);
    let filter = AttributeFilter {
        pair_id: args.value("id").map(Into::into),
        ..AttributeFilter::named("standby")
    };
    let changes = args.has("update") || args.has("delete");
    let scope = |lifetime| AttributeScope::Node {
        node: node.clone(),
        lifetime,
        kind: AttributeKind::Plain,
    };
    let cib = source.cib_without_history()?;
    if !changes && attribute::find_pairs(&cib, &scope(lifetime), &filter).is_empty() {
        lifetime = Lifetime::UntilReboot;
    }
    let (scope, default, quiet) = (scope(lifetime), Some("off"), args.has("quiet"));
    execute(&mut source, &AttributeRequest { scope, filter, default, quiet }, &args)
}

/// Parses the attribute scope from `--type` or `--lifetime`, which are two names for one option.
fn parse_scope(
    args: &Args,
    is_promotion: bool,
    source: &mut CibSource,
) -> Result<AttributeScope, Failure> {
    let lifetime = match args.last_of(&["type", "lifetime"]).and_then(|(_, section)| section) {
        Some("crm_config") => return Ok(AttributeScope::Properties),
        Some("rsc_defaults") => return Ok(AttributeScope::ResourceDefaults),
        Some("op_defaults") => return Ok(AttributeScope::OperationDefaults),
        Some("tickets") => {
            return Err(Failure::new(
                EXIT_USAGE,
                format!("{TOOL_NAME}: --type tickets is not supported; use crm_ticket"),
            ));
        }
        Some(word) => parse_lifetime(word)?,
        None if is_promotion => Lifetime::UntilReboot,
        None if args.has("node") || args.has("utilization") => Lifetime::Forever,
        None => return Ok(AttributeScope::Properties),
    };
    let kind =
        if args.has("utilization") { AttributeKind::Utilization } else { AttributeKind::Plain };
    node_scope(args, lifetime, kind, source)
}

/// The attributes of the node that the arguments select.
fn node_scope(
    args: &Args,
    lifetime: Lifetime,
    kind: AttributeKind,
    source: &mut CibSource,
) -> Result<AttributeScope, Failure> {
    // A new permanent attribute needs IDs that no resource or constraint has.
    if lifetime == Lifetime::UntilReboot || !args.has("update") {
        prefetch_attributes(args, source)?;
    }
    Ok(AttributeScope::Node { node: source.node_or_local(args.value("node"))?, lifetime, kind })
}

fn prefetch_attributes(args: &Args, source: &mut CibSource) -> Result<(), Failure> {
    match args.last_of(&["query", "update", "delete"]) {
        Some(("update", _)) => source.prefetch_attributes_to_update(),
        _ => source.prefetch_attributes(),
    }
}

/// `--pattern`: the command applies to every attribute whose name matches.
fn execute_matching(
    source: &mut CibSource,
    cib: &rota_cib::Cib,
    request: &AttributeRequest<'_>,
    args: &Args,
    pattern: &str,
) -> ToolResult {
    let pattern = Pattern::new(pattern)
        .map_err(|error| Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: --pattern: {error}")))?;
    let mut found = attribute::find_pairs(cib, &request.scope, &request.filter);
    found.retain(|pair| pair.name.as_ref().is_some_and(|name| pattern.find(name).is_some()));
    if !args.has("update") && !args.has("delete") {
        return print_attributes(&found, request);
    }
    args.reject_empty_values(TOOL_NAME, &["pattern"])?;
    if !request.scope.is_transient() {
        return Err(Failure::new(
            EXIT_USAGE,
            format!("{TOOL_NAME}: --pattern changes only attributes with --lifetime reboot"),
        ));
    }
    found.iter().try_for_each(|pair| {
        let filter = AttributeFilter { name: pair.name.clone(), ..request.filter.clone() };
        execute(source, &AttributeRequest { filter, ..request.clone() }, args)
    })
}

/// Parses the value of `--lifetime`.
pub fn parse_lifetime(arg: &str) -> Result<Lifetime, Failure> {
    match arg {
        "reboot" | "status" => Ok(Lifetime::UntilReboot),
        "forever" | "nodes" => Ok(Lifetime::Forever),
        _ => Err(Failure::new(
            76,
            format!("{TOOL_NAME}: Error performing operation: No message of desired type"),
        )),
    }
}

fn execute(source: &mut CibSource, request: &AttributeRequest<'_>, args: &Args) -> ToolResult {
    let cib = source.cib_without_history()?;
    if let Some(("update" | "delete", _)) = args.last_of(&["query", "update", "delete"])
        && let Err(refused) = attribute::require_configuration(TOOL_NAME, source, &cib)
    {
        return ignore_no_quorum_for_agents(TOOL_NAME, Err(refused));
    }
    let version = format!("{}-{}", super::PACEMAKER_VERSION, super::PACEMAKER_BUILD);
    let mut request = request.clone();
    // Pacemaker's DC writes this property, and agents read it.
    if request.filter.name.as_deref() == Some("dc-version")
        && !request.scope.is_node()
        && source.client().is_some()
    {
        request.default = Some(&version);
    }
    if let AttributeScope::Node { node, .. } = &mut request.scope {
        require_node_id(TOOL_NAME, &cib, node)?;
        *node = canonical_node_name(&cib, node);
    }
    let request = &request;
    if let Some((_, Some(pattern))) =
        args.last_of(&["pattern"]).filter(|_| request.filter.name.is_none())
    {
        return execute_matching(source, &cib, request, args, pattern);
    }
    match args.last_of(&["query", "update", "delete"]) {
        Some(("update", Some(value))) => {
            let name = request.filter.name.as_deref().unwrap_or_default();
            if name.is_empty() && request.filter.pair_id.is_none() {
                return Err(Failure::new(
                    EXIT_USAGE,
                    format!("{TOOL_NAME}: Need -n NAME for an update"),
                ));
            }
            let value = attribute::parse_new_value(name, value);
            let result = attribute::set_attribute(
                TOOL_NAME,
                source,
                &cib,
                &request.scope,
                &request.filter,
                &value,
            );
            ignore_no_quorum_for_agents(TOOL_NAME, result)?;
            Ok(())
        }
        // Require a name or an id, so that a deletion never matches all attributes.
        Some(("delete", _))
            if request.filter.name.is_none() && request.filter.pair_id.is_none() =>
        {
            Err(Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: Need -n NAME for a deletion")))
        }
        Some(("delete", _)) => {
            ignore_no_quorum_for_agents(TOOL_NAME, delete(source, &cib, request))
        }
        Some(_) | None => {
            print_attributes(&attribute::find_pairs(&cib, &request.scope, &request.filter), request)
        }
    }
}

fn delete(
    source: &mut CibSource,
    cib: &rota_cib::Cib,
    request: &AttributeRequest<'_>,
) -> ToolResult {
    let found = attribute::find_pairs(cib, &request.scope, &request.filter);
    if found.is_empty() {
        return Ok(());
    }
    attribute::set_attribute(
        TOOL_NAME,
        source,
        cib,
        &request.scope,
        &request.filter,
        &NewValue::Unset,
    )?;
    let is_silent = request.scope.is_transient() && source.client().is_some();
    if !is_silent {
        let kind = if request.scope.is_node() { "attribute" } else { "option" };
        for pair in found {
            out!(
                "Deleted {} {kind}: id={} name={}",
                request.scope.section(),
                pair.id.as_deref().unwrap_or_default(),
                pair.name.as_deref().unwrap_or_default()
            );
        }
    }
    Ok(())
}

fn print_attributes(found: &[&NvPair], request: &AttributeRequest<'_>) -> ToolResult {
    let section = request.scope.section();
    let pairs = found.iter().map(|pair| {
        (pair.name.as_deref().unwrap_or_default(), pair.value.as_deref().unwrap_or_default())
    });
    let name = request.filter.name.as_deref().unwrap_or_default();
    // A default value has no id.
    let id = request.filter.pair_id.as_deref().filter(|_| !found.is_empty());
    let fallback = request.default.filter(|_| found.is_empty()).map(|value| (name, value));
    let pairs: Vec<(&str, &str)> = pairs.chain(fallback).collect();
    if pairs.is_empty() {
        let message = format!("{TOOL_NAME}: Error performing operation: No such device or address");
        return Err(Failure::new(EXIT_NOT_FOUND, message));
    }
    for (name, value) in &pairs {
        let known = [("name", *name), ("value", *value), ("scope", section)];
        xml_output::push_element(element(
            "attribute",
            &Vec::from_iter(known.into_iter().chain(id.map(|id| ("id", id)))),
        ));
    }
    let id = id.map_or_else(|| "  ".to_owned(), |id| format!(" id={id} "));
    for (name, value) in pairs {
        if request.quiet {
            rota_client::output::print_value(value);
        } else {
            out!("scope={section}{id}name={name} value={value}");
        }
    }
    Ok(())
}
