//! `rota history` and `rota events`: this node's event history.

pub mod availability;
mod linked_commits;
pub(super) mod past_config;
mod past_members;
pub mod undo;

use std::ops::ControlFlow;

use rota_cib::access::display::redact_message;
use rota_cib::change::{Edit, Item};
use rota_client::client::{Client, HistoryRange, OpHistory};
use rota_client::command::Command;
use rota_client::host::clock::{format_millis, parse_since_ms};
use rota_client::{out, out_part};
use rota_edit::args::CommandArgs;
use rota_edit::document::diff;
use rota_edit::error::Error;
use rota_status::history::{HistoryEvent, Record, RecordPosition};
use serde_json::{Value, json};

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "history",
        "[list] [WORD…] [--since TIME] [--limit NUMBER] [--changes] [--output-format FORMAT]",
        "List past events and changes, optionally only those that contain the words",
        list_history,
    ),
    Command::new("history show", "NUMBER", "Show one history entry in full", show_entry),
    Command::new(
        "history diff",
        "NUMBER [NUMBER]",
        "Compare the configuration after one entry with that after another, or the current one",
        diff_entries,
    ),
    Command::new(
        "events",
        "[WORD…] [--follow] [--limit NUMBER] [--output-format FORMAT]",
        "Show recent events",
        show_events,
    ),
];

/// The default number of records shown.
const DEFAULT_LIMIT: usize = 100;

/// The record filter from the command line.
struct RecordFilter<'w> {
    search_terms: &'w [&'w str],
    since_ms: Option<i64>,
    only_changes: bool,
    /// Whether to include the commands that did not come over HTTP.
    local_commands: bool,
}

impl<'w> RecordFilter<'w> {
    fn from_args(args: &'w CommandArgs<'w>) -> Result<Self, Error> {
        let since_ms = args.value("--since").map(parse_since_ms).transpose()?;
        Ok(Self {
            search_terms: args.positionals(),
            since_ms,
            only_changes: args.has_option("--changes"),
            local_commands: false,
        })
    }

    fn matches(&self, record: &Record) -> bool {
        self.since_ms.is_none_or(|since| record.at_ms >= since)
            && match record.what.as_command() {
                // A change names its user, but not the token or the address that it came from.
                Some((_, command)) => self.local_commands || command.client.is_some(),
                None => !self.only_changes || record.what.is_administrative(),
            }
            && (self.search_terms.is_empty() || {
                let text = searchable_text(&record.what);
                self.search_terms.iter().all(|word| contains_word(&text, word))
            })
    }
}

/// An event's line, followed by the objects that the line abbreviates.
fn searchable_text(event: &HistoryEvent) -> String {
    let mut parts = vec![event.describe_with_author()];
    match event {
        HistoryEvent::Configured(change) => {
            // The attribute values of the changed elements, which are redacted.
            let xml = diff::render_edits(&change.edits, &change.back);
            parts.extend(xml.split('"').skip(1).step_by(2).map(str::to_owned));
            let describe = |edit: &Edit| match edit {
                Edit::Put { item, .. } => Some(match &**item {
                    Item::Node(node) => node.uname.to_string(),
                    other => other.key().1.to_string(),
                }),
                _ => None,
            };
            parts.extend(change.edits.iter().filter_map(describe));
        }
        HistoryEvent::Planned { actions, .. } => {
            parts.extend(actions.iter().map(|(action, _)| action.to_string()));
        }
        _ => {}
    }
    parts.join("\n")
}

/// Whether `text` contains `arg` as a whole word, so that `n1` does not match `n10`.
fn contains_word(text: &str, arg: &str) -> bool {
    let continues_word = |inner: Option<char>, outer: Option<char>| {
        [inner, outer].iter().all(|letter| letter.is_some_and(char::is_alphanumeric))
    };
    text.match_indices(arg).any(|(at, _)| {
        !continues_word(arg.chars().next(), text[..at].chars().next_back())
            && !continues_word(arg.chars().next_back(), text[at + arg.len()..].chars().next())
    })
}

fn parse_limit(args: &CommandArgs<'_>) -> Result<usize, Error> {
    let Some(text) = args.value("--limit") else { return Ok(DEFAULT_LIMIT) };
    text.parse().map_err(|_| {
        Error::Usage(format!(
            "'{text}' is not a valid number; give a whole number, for example --limit 20"
        ))
    })
}

/// Prints one record as a line of text or JSON.
fn print_record(position: RecordPosition, record: &Record, as_json: bool) {
    if as_json {
        return out!("{}", record_json(position, record));
    }
    let text = redact_message(&record.what.describe_with_author());
    out!("{:>8}  {}  {text}", position.to_string(), format_millis(record.at_ms));
}

fn record_json(position: RecordPosition, record: &Record) -> Value {
    let mut value = json!({
        "number": position.to_string(),
        "at_ms": record.at_ms,
        "via": record.via,
        "text": record.what.to_string(),
        "what": record.what,
    });
    diff::redact_secrets(&mut value);
    if let Some((_, command)) = record.what.as_command() {
        value["what"] = json!(HistoryEvent::Administered { words: record.what.to_string().into() });
        value["command"] = json!(command);
    }
    value
}

pub(super) fn wants_json(args: &CommandArgs<'_>) -> Result<bool, Error> {
    match args.value("--output-format").unwrap_or("text") {
        "text" => Ok(false),
        "json" => Ok(true),
        other => Err(Error::Usage(format!("--output-format {other}: give text or json"))),
    }
}

/// `rota history [list] [WORD…]`
///
/// # Errors
/// When the daemon cannot answer.
pub fn list_history(args: &CommandArgs<'_>) -> Result<(), Error> {
    let (mut filter, limit, as_json) =
        (RecordFilter::from_args(args)?, parse_limit(args)?, wants_json(args)?);
    filter.local_commands = !filter.only_changes;
    filter.search_terms =
        filter.search_terms.strip_prefix(&["list"]).unwrap_or(filter.search_terms);
    let mut found = linked_commits::merge_command_steps(read_records(
        &mut Client::connect()?,
        RecordPosition::default(),
    )?);
    found.retain(|(_, record)| filter.matches(record));
    let omitted = found.len().saturating_sub(limit);
    if omitted > 0 && !as_json {
        out!("({omitted} earlier entries omitted; --limit shows more)");
    }
    if found.is_empty() && !filter.search_terms.is_empty() && !as_json {
        eprintln!("no history entry contains '{}'", filter.search_terms.join(" "));
    }
    found[omitted..].iter().for_each(|(position, record)| print_record(*position, record, as_json));
    Ok(())
}

/// `rota events [--follow]`
///
/// # Errors
/// When the daemon cannot answer.
pub fn show_events(args: &CommandArgs<'_>) -> Result<(), Error> {
    let (filter, limit, as_json) =
        (RecordFilter::from_args(args)?, parse_limit(args)?, wants_json(args)?);
    let newest_count = u32::try_from(limit).ok();
    let wanted = HistoryRange {
        newest_count,
        follow: args.has_option("--follow"),
        ..HistoryRange::default()
    };
    Client::connect()?.history(wanted, |position, record| {
        if filter.matches(&record) {
            print_record(position, &record, as_json);
        }
        ControlFlow::Continue(())
    })
}

/// All records starting at `from`.
fn read_records(
    client: &mut Client,
    from: RecordPosition,
) -> Result<Vec<(RecordPosition, Record)>, Error> {
    let mut all = Vec::new();
    client.history(HistoryRange { from, ..HistoryRange::default() }, |position, record| {
        all.push((position, record));
        ControlFlow::Continue(())
    })?;
    Ok(all)
}

fn parse_entry_number(text: &str) -> Result<RecordPosition, Error> {
    text.parse().map_err(|_| {
        Error::Usage(format!("'{text}' is not a valid entry number; 'rota history' lists them"))
    })
}

/// `rota history show NUMBER`
///
/// # Errors
/// When there is no such record.
pub fn show_entry(args: &CommandArgs<'_>) -> Result<(), Error> {
    let [number] = args.positionals() else {
        return Err(Error::Usage("rota history show NUMBER".to_owned()));
    };
    let wanted = parse_entry_number(number)?;
    let records = read_records(&mut Client::connect()?, RecordPosition::default())?;
    // Also accept the number of one commit within a merged entry, because `rota events` shows those numbers.
    let step = records.iter().find(|(position, _)| *position == wanted).cloned();
    let Some((position, record)) = linked_commits::merge_command_steps(records)
        .into_iter()
        .find(|(position, _)| *position == wanted)
        .or(step)
    else {
        return Err(Error::Refused(format!("this node's history has no entry {number}")));
    };
    print_record(position, &record, false);
    match &record.what {
        HistoryEvent::Configured(change) => {
            out!(
                "  version {}.{} became {}.{}",
                change.from.0,
                change.from.1,
                change.to.0,
                change.to.1
            );
            out_part!("{}", diff::render_edits(&change.edits, &change.back));
            out!("'rota history undo {number}' reverts it");
        }
        HistoryEvent::Planned { plan, dc, actions, .. } => {
            out!("  computed by {dc}; 'rota simulate --plan {plan}' on that node recomputes it");
            for (action, reason) in actions {
                match reason {
                    Some(reason) => out!("  {action}: {}", redact_message(reason)),
                    None => out!("  {action}"),
                }
            }
        }
        HistoryEvent::Operation { plan: Some(plan), operation } => {
            out!("  in transition {plan}; exit code {}, {} ms", operation.rc, operation.exec_ms);
        }
        _ => {}
    }
    Ok(())
}

/// `rota history diff A [B]`
///
/// # Errors
/// When the history does not reach back to a requested entry.
pub fn diff_entries(args: &CommandArgs<'_>) -> Result<(), Error> {
    let (first, second) = match args.positionals() {
        [first] => (*first, None),
        [first, second] => (*first, Some(*second)),
        _ => return Err(Error::Usage("rota history diff FROM_ENTRY [TO_ENTRY]".to_owned())),
    };
    let mut client = Client::connect()?;
    let (current, _) = client.cib_and_local_node(OpHistory::Omit)?;
    let from = undo::config_after_entry(&mut client, parse_entry_number(first)?, &current)?;
    let to = match second {
        Some(second) => {
            undo::config_after_entry(&mut client, parse_entry_number(second)?, &current)?
        }
        None => current.config,
    };
    let text = diff::render_config_diff(&from, &to);
    if text.is_empty() {
        out!("The two configurations are identical.")
    } else {
        out_part!("{text}")
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use rota_cib::change::{Author, Edit, diff};
    use rota_cib::{Config, xml};
    use rota_status::history::ConfigChange;

    use super::*;

    #[test]
    fn json_output_redacts_passwords() {
        let text = r#"<cib><configuration><resources><primitive id="f1" class="stonith" type="fence_x">
            <instance_attributes id="i"><nvpair id="a" name="ip" value="10.0.0.1"/>
            <nvpair id="b" name="password" value="abc"/></instance_attributes></primitive></resources>
            </configuration></cib>"#;
        let config = xml::read(text.as_bytes()).expect("a Cib").config;
        let mut edits = diff(&Config::default(), &config);
        let values = vec![("my-token".into(), "abc".into())];
        edits.push(Edit::SetProperties { set: "o".into(), values });
        edits.push(Edit::ReplaceAll(Box::new(config)));
        let (from, to, several) = ((0, 1), (0, 2), false);
        let (by, back, other_passwords) = (Author::default(), edits.clone(), None);
        let change = ConfigChange { by, from, to, back, edits, several, other_passwords };
        let record =
            Record { at_ms: 0, via: None, what: HistoryEvent::Configured(Box::new(change)) };
        let rendered = record_json(RecordPosition::default(), &record)["what"].to_string();
        assert!(rendered.contains("10.0.0.1") && rendered.contains("********"), "{rendered}");
        assert!(!rendered.contains("abc"), "{rendered}");
    }

    #[test]
    fn filter_matches_whole_words() {
        let found = |word| contains_word("web_start_0 on n10 failed, and db:1 on n2", word);
        assert_eq!(["web", "n10", "db", "db:", "n2"].map(found), [true; 5]);
        assert_eq!(["n1", "eb", "d"].map(found), [false; 3]);
    }
}
