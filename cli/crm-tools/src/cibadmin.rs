//! `cibadmin`: queries and edits the CIB as XML.

mod commit;
mod edit;

pub use commit::commit;

use super::args::{
    Args, FlagSpec, OptionValue::Flag, OptionValue::OptionalValue, OptionValue::Unsupported,
    OptionValue::Value,
};
use super::cib_source::{CibSource, parse_cib};
use super::failure::{
    EXIT_BAD_CONFIG, EXIT_BAD_DATA, EXIT_ERROR, EXIT_EXISTS, EXIT_NOT_FOUND, EXIT_UNSAFE,
    EXIT_USAGE, Failure, ToolResult,
};
use rota_cib::dom::{Element, element};
use rota_cib::dom::{XPath, XPathError};
use rota_client::host;
use rota_client::out;
use rota_edit::document::patchset;
use rota_edit::document::schema;

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("query", "Q", &["query"], Flag),
    ("create", "C", &["create"], Flag),
    ("modify", "M", &["modify"], Flag),
    ("replace", "R", &["replace"], Flag),
    ("delete", "D", &["delete"], Flag),
    ("delete-all", "d", &["delete-all"], Flag),
    ("patch", "P", &["patch"], Flag),
    ("upgrade", "u", &["upgrade"], Flag),
    ("erase", "E", &["erase"], Flag),
    ("bump", "B", &["bump"], Flag),
    ("empty", "a", &["empty"], OptionalValue),
    ("scope", "o", &["scope", "obj_type"], Value),
    ("xml-text", "X", &["xml-text"], Value),
    ("xml-file", "x", &["xml-file"], Value),
    ("xml-pipe", "p", &["xml-pipe"], Flag),
    ("xpath", "A", &["xpath"], Value),
    ("node-path", "e", &["node-path"], Flag),
    ("no-children", "n", &["no-children"], Flag),
    ("local", "l", &["local"], Flag),
    ("force", "f", &["force"], Flag),
    ("allow-create", "c", &["allow-create"], Flag),
    // Increments are always evaluated.
    ("score", "", &["score"], Flag),
    ("sync-call", "s", &["sync-call"], Flag),
    ("timeout", "t", &["timeout"], Value),
    ("node", "N", &["node"], Value),
    ("user", "U", &["user"], Value),
    ("md5-sum", "5", &["md5-sum"], Unsupported(NO_DIGEST_ADVICE)),
    ("md5-sum-versioned", "6", &["md5-sum-versioned"], Unsupported(NO_DIGEST_ADVICE)),
    (
        "show-access",
        "S",
        &["show-access"],
        Unsupported("--query --user NAME shows what a user may read"),
    ),
];

const NO_DIGEST_ADVICE: &str = "Rota keeps no digests of the CIB; compare documents with crm_diff";

const COMMANDS: &[&str] = &[
    "query",
    "create",
    "modify",
    "replace",
    "delete",
    "delete-all",
    "patch",
    "upgrade",
    "erase",
    "bump",
    "empty",
];

/// The exit code for an update that is based on an older CIB.
const EXIT_OLD: u8 = 103;
const OLD_UPDATE_MESSAGE: &str = "Update was older than existing configuration";

const UNSAFE_MESSAGE: &str = "The supplied command is considered dangerous.  To prevent accidental \
    destruction of the cluster, the --force flag is required in order to proceed.";

/// The sections that `--scope` names; any other word means the whole document.
const SECTIONS: &[&str] = &[
    "configuration",
    "nodes",
    "resources",
    "constraints",
    "crm_config",
    "rsc_defaults",
    "op_defaults",
    "acls",
    "fencing-topology",
    "tags",
    "alerts",
    "status",
];

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("cibadmin", argv, OPTION_SPECS)?;
    // `--upgrade` and `--erase` override other commands, regardless of their position.
    let command = ["upgrade", "erase"].into_iter().find(|command| args.has(command));
    let command = command.or_else(|| args.last_of(COMMANDS).map(|(command, _)| command));
    let takes_schema = command == Some("empty") && args.value("empty").is_none();
    if let Some(word) = args.positionals.get(usize::from(takes_schema)) {
        return Err(Failure::new(EXIT_USAGE, format!("cibadmin: unexpected argument '{word}'")));
    }
    if let Some(user) = args.value("user") {
        host::set_acting_user(user);
    }
    match command {
        None => Err(Failure::new(EXIT_USAGE, "cibadmin: give one of -Q -C -M -R -D -u -B -a")),
        Some("empty") => {
            let schema = args.value("empty").or(args.positionals.first().map(String::as_str));
            out!("{}", empty_cib(schema)?.trim_end());
            Ok(())
        }
        Some("upgrade" | "erase" | "delete-all") if !args.has("force") => {
            Err(Failure::new(EXIT_UNSAFE, UNSAFE_MESSAGE))
        }
        Some(command @ ("upgrade" | "bump")) => upgrade_or_bump(command, &args),
        Some("query") => query(&args),
        Some("erase") => erase(),
        Some(command) => run_edit(command, &args),
    }
}

/// A configuration with nothing in it.
pub const EMPTY_CIB: &str = r#"<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources/>
    <constraints/>
  </configuration>
  <status/>
</cib>
"#;

/// An empty CIB, by default of the newest schema.
pub fn empty_cib(schema: Option<&str>) -> Result<String, Failure> {
    match schema.unwrap_or(SCHEMA_NAME) {
        name if schema::is_supported_schema(name) => Ok(EMPTY_CIB.replace(SCHEMA_NAME, name)),
        name => Err(Failure::new(EXIT_USAGE, format!("unknown schema '{name}'"))),
    }
}

const SCHEMA_NAME: &str = "pacemaker-3.9";

/// Runs `--upgrade` or `--bump` on a file. Both are no-ops on a live cluster, whose CIB is always upgraded and gets a
/// new version only when it changes.
fn upgrade_or_bump(command: &str, args: &Args) -> ToolResult {
    let mut source = CibSource::open()?;
    if source.client().is_some() {
        super::ineffective_options::warn(
            args,
            &format!("--{command}"),
            "the cluster maintains the CIB's schema and version",
        );
        return Ok(());
    }
    let mut root = load_document(&mut source)?;
    // Parsing the CIB converts old syntax to the current schema.
    let mut cib = parse_cib(&root.text())?;
    if command == "upgrade" {
        let minor = cib
            .header
            .validate_with
            .strip_prefix("pacemaker-3.")
            .and_then(|minor| minor.parse::<u8>().ok());
        if minor.is_none_or(|minor| minor >= 9) {
            return Ok(());
        }
        cib.header.validate_with = SCHEMA_NAME.into();
        cib.header.version.admin_epoch += 1;
        root = Element::from_xml(&rota_cib::xml::write(&cib))
            .map_err(|reason| Failure::new(EXIT_BAD_DATA, reason.to_string()))?;
    }
    root.set("epoch", &(cib.header.version.epoch + 1).to_string());
    root.set("num_updates", "0");
    source.save(&root.text())
}

/// A failure in Pacemaker's wording.
fn call_failure(source: &mut CibSource, operation: &str, code: u8, reason: &str) -> Failure {
    let operation =
        if source.client().is_some() { format!("Call cib_{operation}") } else { "Call".into() };
    Failure::new(code, format!("{operation} failed: {reason}"))
}

fn not_found_failure(source: &mut CibSource, operation: &str) -> Failure {
    call_failure(source, operation, EXIT_NOT_FOUND, "No such device or address")
}

/// The CIB in Pacemaker's format.
///
/// # Errors
/// When the CIB cannot be read.
pub fn load_document(source: &mut CibSource) -> Result<Element, Failure> {
    let mut root = Element::from_xml(&source.cib_xml()?)
        .map_err(|reason| Failure::new(EXIT_BAD_DATA, reason.to_string()))?;
    // Monitoring tools expect `have-quorum` to be 1 or 0.
    let digit = match root.get("have-quorum") {
        Some("true") => "1",
        Some("false") => "0",
        Some(_) | None => return Ok(root),
    };
    root.set("have-quorum", digit);
    Ok(root)
}

/// The path of a scope's section; the root for an unknown scope.
fn section_path(root: &Element, scope: Option<&str>) -> Option<Vec<usize>> {
    match scope.filter(|scope| SECTIONS.contains(scope)) {
        None => Some(Vec::new()),
        Some("status") => root.find(&|element| element.name == "status"),
        Some(scope) => {
            let path = root.find(&|element| element.name == "configuration")?;
            if scope == "configuration" {
                return Some(path);
            }
            let at = root.at(&path)?.children.iter().position(|child| child.name == scope)?;
            Some([path, vec![at]].concat())
        }
    }
}

fn query(args: &Args) -> ToolResult {
    let mut source = CibSource::open()?;
    let root = load_document(&mut source)?;
    let found = match args.value("xpath") {
        Some(expression) => {
            match XPath::try_parse(expression).and_then(|xpath| xpath.try_select(&root)) {
                Ok(found) => found,
                // Pacemaker treats a syntax error as no match.
                Err(XPathError::Syntax) => Vec::new(),
                Err(limit) => return Err(Failure::new(EXIT_USAGE, format!("cibadmin: {limit}"))),
            }
        }
        None => section_path(&root, args.value("scope")).into_iter().collect(),
    };
    if found.is_empty() {
        return Err(not_found_failure(&mut source, "query"));
    }
    if args.has("node-path") && args.has("xpath") {
        found.iter().for_each(|path| out!("{}", node_path(&root, path)));
        return Ok(());
    }
    let mut text = String::new();
    let depth = usize::from(found.len() > 1);
    for element in found.iter().filter_map(|path| root.at(path)) {
        if args.has("no-children") {
            Element { children: Vec::new(), ..element.clone() }.write(&mut text, depth);
        } else {
            element.write(&mut text, depth);
        }
    }
    if found.len() > 1 {
        text = format!("<xpath-query>\n{text}</xpath-query>\n");
    }
    out!("{}", text.trim_end());
    Ok(())
}

fn node_path(root: &Element, path: &[usize]) -> String {
    let mut shown = String::new();
    for end in 0..=path.len() {
        let Some(element) = root.at(&path[..end]) else { continue };
        shown.push('/');
        shown.push_str(&element.name);
        if let Some(id) = element.get("id") {
            shown.push_str(&format!("[@id='{id}']"));
        }
    }
    shown
}

/// The XML that a command is given, if any.
fn read_xml_input(args: &Args) -> Result<Option<Element>, Failure> {
    let io = |error: std::io::Error| Failure::new(EXIT_BAD_CONFIG, format!("cibadmin: {error}"));
    let text = if let Some(text) = args.value("xml-text") {
        text.to_owned()
    } else if let Some(path) = args.value("xml-file") {
        host::input::read_xml(path).map_err(io)?
    } else if args.has("xml-pipe") {
        host::input::read_xml("-").map_err(io)?
    } else {
        return Ok(None);
    };
    let element = Element::from_xml(&text).map_err(|reason| {
        Failure::new(EXIT_BAD_CONFIG, format!("Couldn't parse input: {reason}"))
    })?;
    Ok(Some(element))
}

fn run_edit(command: &str, args: &Args) -> ToolResult {
    args.reject_empty_values("cibadmin", &["scope", "xpath"])?;
    let input = read_xml_input(args)?;
    if input.is_none() && !args.has("xpath") {
        return Err(Failure::new(EXIT_USAGE, "Please supply XML to process with -X, -x or -p"));
    }
    let mut source = CibSource::open()?;
    if let Some(client) = source.client() {
        client.set_write_timeout(args.duration("timeout")?);
    }
    let old = load_document(&mut source)?;
    let mut new = old.clone();
    let operation = if command == "delete-all" { "delete" } else { command };
    let request = edit::EditRequest {
        input,
        scope: args.value("scope").filter(|scope| SECTIONS.contains(scope)),
        xpath: args.value("xpath"),
        may_create: args.has("allow-create"),
    };
    let result = match operation {
        "create" => edit::create(&mut new, &request),
        "modify" => edit::modify(&mut new, &request),
        "replace" => edit::replace(&mut new, &request),
        "patch" => edit::patch(&mut new, &request),
        _ => edit::delete(&mut new, &request, command == "delete-all"),
    };
    match result {
        Ok(()) => {}
        Err(edit::EditError::NotFound) => return Err(not_found_failure(&mut source, operation)),
        Err(edit::EditError::XPath(message)) => {
            return Err(Failure::new(EXIT_USAGE, format!("cibadmin: {message}")));
        }
        Err(edit::EditError::Usage(message)) => return Err(Failure::new(EXIT_USAGE, message)),
        Err(edit::EditError::Patch(message)) => return Err(patch_failure(&mut source, &message)),
        Err(edit::EditError::Exists(object)) => {
            let reason = "File exists";
            let mut update = element("failed_update", &[]);
            if let Some(id) = object.get("id") {
                update.set("id", id);
            }
            update.set("object_type", &object.name);
            update.set("operation", "cib_create");
            update.set("reason", reason);
            update.children.push(object);
            let mut failed = element("failed", &[]);
            failed.children.push(update);
            out!("{}", failed.text().trim_end());
            return Err(call_failure(&mut source, operation, EXIT_EXISTS, reason));
        }
    }
    if new == old {
        return Ok(());
    }
    commit(&mut source, operation, &old, new)
}

/// `--erase`: empties the configuration. Any XML input is ignored.
fn erase() -> ToolResult {
    let mut source = CibSource::open()?;
    let old = load_document(&mut source)?;
    let empty = Element::from_xml(EMPTY_CIB)
        .map_err(|reason| Failure::new(EXIT_BAD_DATA, reason.to_string()))?;
    let mut new = Element { attributes: old.attributes.clone(), ..empty };
    if source.client().is_some() {
        // A live cluster keeps its nodes and status.
        for name in ["nodes", "status"] {
            let kept = section_path(&old, Some(name)).and_then(|path| old.at(&path));
            let place = section_path(&new, Some(name)).and_then(|path| new.at_mut(&path));
            if let (Some(kept), Some(place)) = (kept, place) {
                place.clone_from(kept);
            }
        }
    } else {
        new.set(
            "admin_epoch",
            &(parse_cib(&old.text())?.header.version.admin_epoch + 1).to_string(),
        );
    }
    commit(&mut source, "erase", &old, new)
}

/// The failure for a refused patch. Clients use the exit code to decide whether to retry.
fn patch_failure(source: &mut CibSource, reason: &patchset::PatchError) -> Failure {
    let (code, message) = match reason {
        patchset::PatchError::DocumentNewer => (EXIT_OLD, OLD_UPDATE_MESSAGE),
        patchset::PatchError::DocumentOlder => {
            (EXIT_ERROR, "Application of update diff failed, requesting full refresh")
        }
        patchset::PatchError::UnsupportedFormat
        | patchset::PatchError::NotFound(_)
        | patchset::PatchError::AlreadyExists(_) => {
            (EXIT_ERROR, "Application of update diff failed")
        }
    };
    let failed = call_failure(source, "apply_diff", code, message);
    Failure::new(code, format!("cibadmin: {reason}\n{}", failed.message))
}
