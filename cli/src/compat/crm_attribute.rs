//! `crm_attribute`, and what is built on it: `crm_master`, `crm_standby`.

use rota_cib::change::{AttributeKind, Lifetime, NewValue};
use rota_cib::nvset::NvPair;
use rota_cib::pattern::Pattern;

use super::args::{Args, Spec, Takes::Nothing, Takes::Perhaps, Takes::Value};
use super::attribute::{self, Filter, Scope, but_agents_go_on, known_node, promotion_name};
use super::fail::{ERROR, Failure, NO_SUCH, Outcome, USAGE};
use super::result;
use super::source::Source;
use crate::view::known_name;
use rota_tree::element;

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("id", "i", &["id"], Value),
    ("name", "n", &["name", "attr-name"], Value),
    ("promotion", "p", &["promotion"], Perhaps),
    ("set", "s", &["set-name"], Value),
    ("delete", "D", &["delete", "delete-attr"], Nothing),
    ("query", "G", &["query", "get-value"], Nothing),
    ("update", "v", &["update", "attr-value"], Value),
    ("default", "d", &["default"], Value),
    ("lifetime", "l", &["lifetime"], Value),
    ("node", "NU", &["node", "uname"], Value),
    ("type", "t", &["type"], Value),
    ("utilization", "z", &["utilization"], Nothing),
    ("quiet", "qQ", &["quiet"], Nothing),
    ("force", "!", &["inhibit-policy-engine"], Nothing),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("text-fancy", "", &["text-fancy"], Nothing),
    ("pattern", "P", &["pattern"], Value),
];

/// The options of `crm_master`.
pub const MASTER: &[Spec] = &[
    ("delete", "D", &["delete", "delete-attr"], Nothing),
    ("query", "G", &["query", "get-value"], Nothing),
    ("update", "v", &["update", "attr-value"], Value),
    ("default", "d", &["default"], Value),
    ("lifetime", "l", &["lifetime"], Value),
    ("node", "NU", &["node", "uname"], Value),
    ("resource", "r", &["resource", "resource-id"], Value),
    ("id", "i", &["id"], Value),
    ("quiet", "qQ", &["quiet"], Nothing),
];

/// The options of `crm_standby`.
pub const STANDBY: &[Spec] = &[
    ("delete", "D", &["delete", "delete-attr"], Nothing),
    ("query", "G", &["query", "get-value"], Nothing),
    ("update", "v", &["update", "attr-value"], Value),
    ("lifetime", "l", &["lifetime"], Value),
    ("node", "NU", &["node", "uname"], Value),
    ("id", "i", &["id"], Value),
    ("quiet", "qQ", &["quiet"], Nothing),
];

const TOOL: &str = "crm_attribute";

/// A parsed request.
#[derive(Clone)]
struct Asked<'a> {
    scope: Scope,
    filter: Filter,
    default: Option<&'a str>,
    quiet: bool,
}

/// Runs `crm_attribute`.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse(TOOL, words, SPECS)?;
    let mut source = Source::open()?;
    let is_promotion = args.has("promotion");
    let name = if is_promotion {
        let resource = args.value("promotion").map(str::to_owned);
        let resource = resource.or_else(|| std::env::var("OCF_RESOURCE_INSTANCE").ok());
        let resource = resource.filter(|name| !name.is_empty()).ok_or_else(|| {
            Failure::new(
                USAGE,
                format!(
                    "{TOOL}: -p/--promotion must be called from an OCF resource agent or with a \
                     resource ID specified"
                ),
            )
        })?;
        Some(promotion_name(&resource))
    } else {
        args.value("name").map(Into::into)
    };
    let scope = scope(&args, is_promotion, &mut source)?;
    let filter = Filter {
        name,
        set: args.value("set").map(Into::into),
        id: args.value("id").map(Into::into),
    };
    let (default, quiet) = (args.value("default"), args.has("quiet"));

    execute(&mut source, &Asked { scope, filter, default, quiet }, &args)
}

/// Runs `crm_master`: a promotion score, set by an agent for its own resource.
pub fn master(words: &[String]) -> Outcome {
    let args = Args::parse("crm_master", words, MASTER)?;
    let resource = args.value("resource").map(str::to_owned);
    let resource = resource.or_else(|| std::env::var("OCF_RESOURCE_INSTANCE").ok());
    let resource = resource
        .filter(|name| !name.is_empty())
        .ok_or_else(|| Failure::new(ERROR, "error: No resource specified"))?;
    let mut source = Source::open()?;
    let node = source.node_or_local(args.value("node"))?;
    // Without `--lifetime` the score is permanent.
    let lifetime = lifetime(args.value("lifetime").unwrap_or("forever"))?;
    let scope = Scope::Node { node, lifetime, kind: AttributeKind::Plain };
    let filter =
        Filter { id: args.value("id").map(Into::into), ..Filter::named(promotion_name(&resource)) };
    let (default, quiet) = (args.value("default"), args.has("quiet"));
    execute(&mut source, &Asked { scope, filter, default, quiet }, &args)
}

/// Runs `crm_standby`.
pub fn standby(words: &[String]) -> Outcome {
    let args = Args::parse("crm_standby", words, STANDBY)?;
    let mut source = Source::open()?;
    let node = source.node_or_local(args.value("node"))?;
    let given = args.value("lifetime").map(lifetime).transpose()?;
    let mut lifetime = given.unwrap_or(Lifetime::Forever);
    let filter = Filter { id: args.value("id").map(Into::into), ..Filter::named("standby") };
    let changes = args.has("update") || args.has("delete");
    let scope = |lifetime| Scope::Node { node: node.clone(), lifetime, kind: AttributeKind::Plain };
    let cib = source.cib_without_history()?;
    if !changes && attribute::find(&cib, &scope(lifetime), &filter).is_empty() {
        lifetime = Lifetime::UntilReboot;
    }
    let (scope, default, quiet) = (scope(lifetime), Some("off"), args.has("quiet"));
    execute(&mut source, &Asked { scope, filter, default, quiet }, &args)
}

/// `--type` and `--lifetime` are two names for one option.
fn scope(args: &Args, is_promotion: bool, source: &mut Source) -> Result<Scope, Failure> {
    let lifetime = match args.last_of(&["type", "lifetime"]).and_then(|(_, section)| section) {
        Some("crm_config") => return Ok(Scope::Properties),
        Some("rsc_defaults") => return Ok(Scope::ResourceDefaults),
        Some("op_defaults") => return Ok(Scope::OperationDefaults),
        Some("tickets") => {
            return Err(Failure::new(
                USAGE,
                format!("{TOOL}: --type tickets is not supported; use crm_ticket"),
            ));
        }
        Some(word) => lifetime(word)?,
        None if is_promotion => Lifetime::UntilReboot,
        None if args.has("node") || args.has("utilization") => Lifetime::Forever,
        None => return Ok(Scope::Properties),
    };
    let kind =
        if args.has("utilization") { AttributeKind::Utilization } else { AttributeKind::Plain };
    Ok(Scope::Node { node: source.node_or_local(args.value("node"))?, lifetime, kind })
}

/// `--pattern`: the command applies to every attribute whose name matches.
fn execute_matching(
    source: &mut Source,
    cib: &rota_cib::Cib,
    asked: &Asked<'_>,
    args: &Args,
    pattern: &str,
) -> Outcome {
    let pattern = Pattern::new(pattern)
        .map_err(|error| Failure::new(USAGE, format!("{TOOL}: --pattern: {error}")))?;
    let mut found = attribute::find(cib, &asked.scope, &asked.filter);
    found.retain(|pair| pair.name.as_ref().is_some_and(|name| pattern.find(name).is_some()));
    if !args.has("update") && !args.has("delete") {
        return query(&found, asked);
    }
    args.refuse_empty(TOOL, &["pattern"])?;
    if !asked.scope.is_transient() {
        return Err(Failure::new(
            USAGE,
            format!("{TOOL}: --pattern changes only attributes with --lifetime reboot"),
        ));
    }
    found.iter().try_for_each(|pair| {
        let filter = Filter { name: pair.name.clone(), ..asked.filter.clone() };
        execute(source, &Asked { filter, ..asked.clone() }, args)
    })
}

/// Parses the value of `--lifetime`.
pub fn lifetime(word: &str) -> Result<Lifetime, Failure> {
    match word {
        "reboot" | "status" => Ok(Lifetime::UntilReboot),
        "forever" | "nodes" => Ok(Lifetime::Forever),
        _ => Err(Failure::new(
            76,
            format!("{TOOL}: Error performing operation: No message of desired type"),
        )),
    }
}

fn execute(source: &mut Source, asked: &Asked<'_>, args: &Args) -> Outcome {
    let cib = source.cib_without_history()?;
    if let Some(("update" | "delete", _)) = args.last_of(&["query", "update", "delete"])
        && let Err(refused) = attribute::require_configuration(TOOL, source, &cib)
    {
        return but_agents_go_on(TOOL, Err(refused));
    }
    let version = format!("{}-{}", super::VERSION, super::BUILD);
    let mut asked = asked.clone();
    // Pacemaker's DC writes this property, and agents read it.
    if asked.filter.name.as_deref() == Some("dc-version")
        && !asked.scope.is_node()
        && source.client().is_some()
    {
        asked.default = Some(&version);
    }
    if let Scope::Node { node, .. } = &mut asked.scope {
        known_node(TOOL, &cib, node)?;
        *node = known_name(&cib, node);
    }
    let asked = &asked;
    if let Some((_, Some(pattern))) =
        args.last_of(&["pattern"]).filter(|_| asked.filter.name.is_none())
    {
        return execute_matching(source, &cib, asked, args, pattern);
    }
    match args.last_of(&["query", "update", "delete"]) {
        Some(("update", Some(value))) => {
            let name = asked.filter.name.as_deref().unwrap_or_default();
            if name.is_empty() && asked.filter.id.is_none() {
                return Err(Failure::new(USAGE, format!("{TOOL}: Need -n NAME for an update")));
            }
            let value = attribute::new_value(name, value);
            let done = attribute::set(TOOL, source, &cib, &asked.scope, &asked.filter, &value);
            but_agents_go_on(TOOL, done)?;
            Ok(())
        }
        // Never delete all attributes.
        Some(("delete", _)) if asked.filter.name.is_none() && asked.filter.id.is_none() => {
            Err(Failure::new(USAGE, format!("{TOOL}: Need -n NAME for a deletion")))
        }
        Some(("delete", _)) => but_agents_go_on(TOOL, delete(source, &cib, asked)),
        Some(_) | None => query(&attribute::find(&cib, &asked.scope, &asked.filter), asked),
    }
}

fn delete(source: &mut Source, cib: &rota_cib::Cib, asked: &Asked<'_>) -> Outcome {
    let found = attribute::find(cib, &asked.scope, &asked.filter);
    if found.is_empty() {
        return Ok(());
    }
    attribute::set(TOOL, source, cib, &asked.scope, &asked.filter, &NewValue::Unset)?;
    let is_silent = asked.scope.is_transient() && source.client().is_some();
    if !is_silent {
        let what = if asked.scope.is_node() { "attribute" } else { "option" };
        for pair in found {
            out!(
                "Deleted {} {what}: id={} name={}",
                asked.scope.section(),
                pair.id.as_deref().unwrap_or_default(),
                pair.name.as_deref().unwrap_or_default()
            );
        }
    }
    Ok(())
}

fn query(found: &[&NvPair], asked: &Asked<'_>) -> Outcome {
    let section = asked.scope.section();
    let pairs = found.iter().map(|pair| {
        (pair.name.as_deref().unwrap_or_default(), pair.value.as_deref().unwrap_or_default())
    });
    let name = asked.filter.name.as_deref().unwrap_or_default();
    // A default value has no id.
    let id = asked.filter.id.as_deref().filter(|_| !found.is_empty());
    let instead = asked.default.filter(|_| found.is_empty()).map(|value| (name, value));
    let pairs: Vec<(&str, &str)> = pairs.chain(instead).collect();
    if pairs.is_empty() {
        let words = format!("{TOOL}: Error performing operation: No such device or address");
        return Err(Failure::new(NO_SUCH, words));
    }
    for (name, value) in &pairs {
        let known = [("name", *name), ("value", *value), ("scope", section)];
        result::add(element(
            "attribute",
            &Vec::from_iter(known.into_iter().chain(id.map(|id| ("id", id)))),
        ));
    }
    let id = id.map_or_else(|| "  ".to_owned(), |id| format!(" id={id} "));
    for (name, value) in pairs {
        if asked.quiet {
            crate::output::value(value);
        } else {
            out!("scope={section}{id}name={name} value={value}");
        }
    }
    Ok(())
}
