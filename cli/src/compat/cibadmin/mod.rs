//! `cibadmin`: queries and edits the CIB as XML.

mod commit;
mod edit;

pub use commit::commit;

use super::args::{Args, Spec, Takes::Nothing, Takes::Refused, Takes::Value};
use super::fail::{CONFIG, DATA, ERROR, EXISTS, Failure, NO_SUCH, Outcome, UNSAFE, USAGE};
use super::source::{Source, read};
use crate::document::patchset;
use crate::document::schema;
use crate::host;
use rota_tree::{Element, element};
use rota_tree::{XPath, XPathError};

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("query", "Q", &["query"], Nothing),
    ("create", "C", &["create"], Nothing),
    ("modify", "M", &["modify"], Nothing),
    ("replace", "R", &["replace"], Nothing),
    ("delete", "D", &["delete"], Nothing),
    ("delete-all", "d", &["delete-all"], Nothing),
    ("patch", "P", &["patch"], Nothing),
    ("upgrade", "u", &["upgrade"], Nothing),
    ("erase", "E", &["erase"], Nothing),
    ("bump", "B", &["bump"], Nothing),
    ("empty", "a", &["empty"], Nothing),
    ("scope", "o", &["scope", "obj_type"], Value),
    ("xml-text", "X", &["xml-text"], Value),
    ("xml-file", "x", &["xml-file"], Value),
    ("xml-pipe", "p", &["xml-pipe"], Nothing),
    ("xpath", "A", &["xpath"], Value),
    ("node-path", "e", &["node-path"], Nothing),
    ("no-children", "n", &["no-children"], Nothing),
    ("local", "l", &["local"], Nothing),
    ("force", "f", &["force"], Nothing),
    ("allow-create", "c", &["allow-create"], Nothing),
    ("sync-call", "s", &["sync-call"], Nothing),
    ("timeout", "t", &["timeout"], Value),
    ("node", "N", &["node"], Value),
    ("user", "U", &["user"], Value),
    ("md5-sum", "5", &["md5-sum"], Refused(NO_DIGEST)),
    ("md5-sum-versioned", "6", &["md5-sum-versioned"], Refused(NO_DIGEST)),
    (
        "show-access",
        "S",
        &["show-access"],
        Refused("--query --user NAME shows what a user may read"),
    ),
];

const NO_DIGEST: &str = "Rota keeps no digests of the CIB; compare documents with crm_diff";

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
const OLD: u8 = 103;
const OLDER: &str = "Update was older than existing configuration";

const UNSAFE_WORDS: &str = "The supplied command is considered dangerous.  To prevent accidental \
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
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse("cibadmin", words, SPECS)?;
    // Some commands win over others, whatever their order.
    let command = ["upgrade", "erase"].into_iter().find(|command| args.has(command));
    let command = command.or_else(|| args.last_of(COMMANDS).map(|(command, _)| command));
    if let Some(word) = args.words.get(usize::from(command == Some("empty"))) {
        return Err(Failure::new(USAGE, format!("cibadmin: unexpected argument '{word}'")));
    }
    if let Some(user) = args.value("user") {
        host::act_as(user);
    }
    match command {
        None => Err(Failure::new(USAGE, "cibadmin: give one of -Q -C -M -R -D -u -B -a")),
        Some("empty") => {
            out!("{}", empty(args.words.first().map(String::as_str))?.trim_end());
            Ok(())
        }
        Some("upgrade" | "erase" | "delete-all") if !args.has("force") => {
            Err(Failure::new(UNSAFE, UNSAFE_WORDS))
        }
        Some(command @ ("upgrade" | "bump")) => rewrite(command),
        Some("query") => query(&args),
        Some("erase") => erase(),
        Some(command) => change(command, &args),
    }
}

/// A configuration with nothing in it.
pub const EMPTY: &str = r#"<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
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
pub fn empty(schema: Option<&str>) -> Result<String, Failure> {
    match schema.unwrap_or(SCHEMA_NAME) {
        name if schema::is_schema(name) => Ok(EMPTY.replace(SCHEMA_NAME, name)),
        name => Err(Failure::new(USAGE, format!("unknown schema '{name}'"))),
    }
}

const SCHEMA_NAME: &str = "pacemaker-3.9";

/// `--upgrade` and `--bump`. A cluster's CIB is always upgraded, and only changes raise its version.
fn rewrite(command: &str) -> Outcome {
    let mut source = Source::open()?;
    if source.client().is_some() {
        return Ok(());
    }
    let mut root = document(&mut source)?;
    // The reader converts the old syntax.
    let mut cib = read(&root.text())?;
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
            .map_err(|why| Failure::new(DATA, why.to_string()))?;
    }
    root.set("epoch", &(cib.header.version.epoch + 1).to_string());
    root.set("num_updates", "0");
    source.save(&root.text())
}

/// A failure in Pacemaker's wording.
fn call_failed(source: &mut Source, call: &str, code: u8, why: &str) -> Failure {
    let call = if source.client().is_some() { format!("Call cib_{call}") } else { "Call".into() };
    Failure::new(code, format!("{call} failed: {why}"))
}

fn no_such(source: &mut Source, call: &str) -> Failure {
    call_failed(source, call, NO_SUCH, "No such device or address")
}

/// The CIB in Pacemaker's format.
///
/// # Errors
/// When it cannot be read.
pub fn document(source: &mut Source) -> Result<Element, Failure> {
    let mut root =
        Element::from_xml(&source.text()?).map_err(|why| Failure::new(DATA, why.to_string()))?;
    // Monitoring tools expect a digit here.
    let digit = match root.get("have-quorum") {
        Some("true") => "1",
        Some("false") => "0",
        Some(_) | None => return Ok(root),
    };
    root.set("have-quorum", digit);
    Ok(root)
}

/// The path of a scope's section; the root for an unknown scope.
fn section(root: &Element, scope: Option<&str>) -> Option<Vec<usize>> {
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

fn query(args: &Args) -> Outcome {
    let mut source = Source::open()?;
    let root = document(&mut source)?;
    let found = match args.value("xpath") {
        Some(expression) => {
            match XPath::try_parse(expression).and_then(|xpath| xpath.try_select(&root)) {
                Ok(found) => found,
                // Pacemaker treats a syntax error as no match.
                Err(XPathError::Syntax) => Vec::new(),
                Err(limit) => return Err(Failure::new(USAGE, format!("cibadmin: {limit}"))),
            }
        }
        None => section(&root, args.value("scope")).into_iter().collect(),
    };
    if found.is_empty() {
        return Err(no_such(&mut source, "query"));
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
fn input(args: &Args) -> Result<Option<Element>, Failure> {
    let io = |error: std::io::Error| Failure::new(CONFIG, format!("cibadmin: {error}"));
    let text = if let Some(text) = args.value("xml-text") {
        text.to_owned()
    } else if let Some(path) = args.value("xml-file") {
        host::input::xml(path).map_err(io)?
    } else if args.has("xml-pipe") {
        host::input::xml("-").map_err(io)?
    } else {
        return Ok(None);
    };
    let element = Element::from_xml(&text)
        .map_err(|why| Failure::new(CONFIG, format!("Couldn't parse input: {why}")))?;
    Ok(Some(element))
}

fn change(command: &str, args: &Args) -> Outcome {
    args.refuse_empty("cibadmin", &["scope", "xpath"])?;
    let given = input(args)?;
    if given.is_none() && !args.has("xpath") {
        return Err(Failure::new(USAGE, "Please supply XML to process with -X, -x or -p"));
    }
    let mut source = Source::open()?;
    if let Some(client) = source.client() {
        client.set_write_timeout(args.duration("timeout")?);
    }
    let old = document(&mut source)?;
    let mut new = old.clone();
    let call = if command == "delete-all" { "delete" } else { command };
    let asked = edit::Asked {
        given,
        scope: args.value("scope").filter(|scope| SECTIONS.contains(scope)),
        xpath: args.value("xpath"),
        may_create: args.has("allow-create"),
    };
    let done = match call {
        "create" => edit::create(&mut new, &asked),
        "modify" => edit::modify(&mut new, &asked),
        "replace" => edit::replace(&mut new, &asked),
        "patch" => edit::patch(&mut new, &asked),
        _ => edit::delete(&mut new, &asked, command == "delete-all"),
    };
    match done {
        Ok(()) => {}
        Err(edit::Refused::NoSuch) => return Err(no_such(&mut source, call)),
        Err(edit::Refused::XPath(why)) => {
            return Err(Failure::new(USAGE, format!("cibadmin: {why}")));
        }
        Err(edit::Refused::Usage(why)) => return Err(Failure::new(USAGE, why)),
        Err(edit::Refused::Patch(why)) => return Err(unpatched(&mut source, &why)),
        Err(edit::Refused::Exists(object)) => {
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
            return Err(call_failed(&mut source, call, EXISTS, reason));
        }
    }
    if new == old {
        return Ok(());
    }
    commit(&mut source, call, &old, new)
}

/// `--erase`: empties the configuration. Any XML input is ignored.
fn erase() -> Outcome {
    let mut source = Source::open()?;
    let old = document(&mut source)?;
    let empty = Element::from_xml(EMPTY).map_err(|why| Failure::new(DATA, why.to_string()))?;
    let mut new = Element { attributes: old.attributes.clone(), ..empty };
    if source.client().is_some() {
        // A live cluster keeps its nodes and status.
        for name in ["nodes", "status"] {
            let kept = section(&old, Some(name)).and_then(|path| old.at(&path));
            let place = section(&new, Some(name)).and_then(|path| new.at_mut(&path));
            if let (Some(kept), Some(place)) = (kept, place) {
                place.clone_from(kept);
            }
        }
    } else {
        new.set("admin_epoch", &(read(&old.text())?.header.version.admin_epoch + 1).to_string());
    }
    commit(&mut source, "erase", &old, new)
}

/// The failure for a refused patch. Clients use the exit code to decide whether to retry.
fn unpatched(source: &mut Source, why: &patchset::Refused) -> Failure {
    let (code, words) = match why {
        patchset::Refused::Newer => (OLD, OLDER),
        patchset::Refused::Older => {
            (ERROR, "Application of update diff failed, requesting full refresh")
        }
        patchset::Refused::Format | patchset::Refused::NoSuch(_) | patchset::Refused::Exists(_) => {
            (ERROR, "Application of update diff failed")
        }
    };
    let failed = call_failed(source, "apply_diff", code, words);
    Failure::new(code, format!("cibadmin: {why}\n{}", failed.words))
}
