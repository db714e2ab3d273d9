//! `rota history` and `rota events`: this node's event history.

pub mod availability;
mod steps;
pub mod undo;

use std::ops::ControlFlow;

use rota_status::history::{Place, Record, What};
use serde_json::{Value, json};

use crate::args::Command;
use crate::args::Words;
use crate::client::{Client, Histories, Remembered};
use crate::document::difference;
use crate::error::Error;
use crate::host::clock::exact;
use crate::host::clock::since;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "history",
        "[list] [WORD…] [--since TIME] [--limit NUMBER] [--changes] [--output-format FORMAT]",
        "List past events and changes, optionally only those that contain the words",
        list,
    ),
    Command::new("history show", "NUMBER", "Show one history entry in full", show),
    Command::new(
        "history diff",
        "NUMBER [NUMBER]",
        "Compare the configuration after one entry with that after another, or the current one",
        diff,
    ),
    Command::new(
        "events",
        "[WORD…] [--follow] [--limit NUMBER] [--output-format FORMAT]",
        "Show recent events",
        events,
    ),
];

/// The default number of records shown.
const SHOWN: usize = 100;

/// The record filter from the command line.
struct Filter<'w> {
    words: &'w [&'w str],
    since_ms: Option<i64>,
    only_changes: bool,
}

impl<'w> Filter<'w> {
    fn of(words: &'w Words<'w>) -> Result<Self, Error> {
        let since_ms = words.value("--since").map(since).transpose()?;
        Ok(Self { words: words.words(), since_ms, only_changes: words.has("--changes") })
    }

    fn takes(&self, record: &Record) -> bool {
        let text = || record.what.to_string();
        let is_change = matches!(
            record.what,
            What::Configured(_) | What::Timing { .. } | What::Agreed { .. } | What::Altered { .. }
        );
        self.since_ms.is_none_or(|since| record.at_ms >= since)
            && (!self.only_changes || is_change)
            && (self.words.is_empty() || {
                let text = text();
                self.words.iter().all(|word| names(&text, word))
            })
    }
}

/// Whether `text` contains `word` as a whole word, so that `n1` does not match `n10`.
fn names(text: &str, word: &str) -> bool {
    let goes_on = |inner: Option<char>, outer: Option<char>| {
        [inner, outer].iter().all(|letter| letter.is_some_and(char::is_alphanumeric))
    };
    text.match_indices(word).any(|(at, _)| {
        !goes_on(word.chars().next(), text[..at].chars().next_back())
            && !goes_on(word.chars().next_back(), text[at + word.len()..].chars().next())
    })
}

fn limit(words: &Words<'_>) -> Result<usize, Error> {
    let Some(text) = words.value("--limit") else { return Ok(SHOWN) };
    text.parse().map_err(|_| {
        Error::Usage(format!(
            "'{text}' is not a valid number; give a whole number, for example --limit 20"
        ))
    })
}

/// Prints one record as a line of text or JSON.
fn print(place: Place, record: &Record, as_json: bool) {
    if as_json {
        return out!("{}", as_value(place, record));
    }
    let who = match &record.what {
        What::Configured(change) if !change.by.user.is_empty() => {
            let client = [change.by.client.as_str(), "on", change.by.origin.as_str()].join(" ");
            format!("{} ({}): ", change.by.user, client.trim())
        }
        _ => String::new(),
    };
    out!("{:>8}  {}  {who}{}", place.to_string(), exact(record.at_ms), record.what);
}

fn as_value(place: Place, record: &Record) -> Value {
    let mut value = json!({
        "number": place.to_string(),
        "at_ms": record.at_ms,
        "via": record.via,
        "text": record.what.to_string(),
        "what": record.what,
    });
    difference::hide_secrets(&mut value);
    value
}

fn is_json(words: &Words<'_>) -> Result<bool, Error> {
    match words.value("--output-format").unwrap_or("text") {
        "text" => Ok(false),
        "json" => Ok(true),
        other => Err(Error::Usage(format!("--output-format {other}: give text or json"))),
    }
}

/// `rota history [list] [WORD…]`
///
/// # Errors
/// When the daemon cannot answer.
pub fn list(words: &Words<'_>) -> Result<(), Error> {
    let (mut filter, limit, as_json) = (Filter::of(words)?, limit(words)?, is_json(words)?);
    filter.words = filter.words.strip_prefix(&["list"]).unwrap_or(filter.words);
    let mut found = steps::fold(read(&mut Client::connect()?, Place::default())?);
    found.retain(|(_, record)| filter.takes(record));
    let left_out = found.len().saturating_sub(limit);
    if left_out > 0 && !as_json {
        out!("({left_out} earlier entries omitted; --limit shows more)");
    }
    if found.is_empty() && !filter.words.is_empty() && !as_json {
        eprintln!("no history entry contains '{}'", filter.words.join(" "));
    }
    found[left_out..].iter().for_each(|(place, record)| print(*place, record, as_json));
    Ok(())
}

/// `rota events [--follow]`
///
/// # Errors
/// When the daemon cannot answer.
pub fn events(words: &Words<'_>) -> Result<(), Error> {
    let (filter, limit, as_json) = (Filter::of(words)?, limit(words)?, is_json(words)?);
    let newest = u32::try_from(limit).ok();
    let wanted = Remembered { newest, follow: words.has("--follow"), ..Remembered::default() };
    Client::connect()?.history(wanted, |place, record| {
        if filter.takes(&record) {
            print(place, &record, as_json);
        }
        ControlFlow::Continue(())
    })
}

/// All records starting at `from`.
fn read(client: &mut Client, from: Place) -> Result<Vec<(Place, Record)>, Error> {
    let mut all = Vec::new();
    client.history(Remembered { from, ..Remembered::default() }, |place, record| {
        all.push((place, record));
        ControlFlow::Continue(())
    })?;
    Ok(all)
}

fn place(text: &str) -> Result<Place, Error> {
    text.parse().map_err(|_| {
        Error::Usage(format!("'{text}' is not a valid entry number; 'rota history' lists them"))
    })
}

/// `rota history show NUMBER`
///
/// # Errors
/// When there is no such record.
pub fn show(words: &Words<'_>) -> Result<(), Error> {
    let [number] = words.words() else {
        return Err(Error::Usage("rota history show NUMBER".to_owned()));
    };
    let wanted = place(number)?;
    let records = read(&mut Client::connect()?, Place::default())?;
    // `rota events` also shows the numbers of single steps.
    let step = records.iter().find(|(place, _)| *place == wanted).cloned();
    let Some((place, record)) =
        steps::fold(records).into_iter().find(|(place, _)| *place == wanted).or(step)
    else {
        return Err(Error::Refused(format!("this node's history has no entry {number}")));
    };
    print(place, &record, false);
    match &record.what {
        What::Configured(change) => {
            out!(
                "  version {}.{} became {}.{}",
                change.from.0,
                change.from.1,
                change.to.0,
                change.to.1
            );
            out_part!("{}", difference::of_edits(&change.edits, &change.back));
            out!("'rota history undo {number}' reverts it");
        }
        What::Planned { plan, dc, actions, .. } => {
            out!("  computed by {dc}; 'rota simulate --plan {plan}' on that node recomputes it");
            for (action, why) in actions {
                match why {
                    Some(why) => out!("  {action}: {why}"),
                    None => out!("  {action}"),
                }
            }
        }
        What::Operation { plan: Some(plan), operation } => {
            out!("  in transition {plan}; exit code {}, {} ms", operation.rc, operation.exec_ms);
        }
        _ => {}
    }
    Ok(())
}

/// `rota history diff A [B]`
///
/// # Errors
/// When the history does not reach back that far.
pub fn diff(words: &Words<'_>) -> Result<(), Error> {
    let (first, second) = match words.words() {
        [first] => (*first, None),
        [first, second] => (*first, Some(*second)),
        _ => return Err(Error::Usage("rota history diff FROM_ENTRY [TO_ENTRY]".to_owned())),
    };
    let mut client = Client::connect()?;
    let (now, _) = client.cib_and_name(Histories::LeftOut)?;
    let from = undo::after(&mut client, place(first)?, &now)?;
    let to = match second {
        Some(second) => undo::after(&mut client, place(second)?, &now)?,
        None => now.config,
    };
    let text = difference::of_configs(&from, &to);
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
    use rota_status::history::Configured;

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
        let change = Configured { by, from, to, back, edits, several, other_passwords };
        let record = Record { at_ms: 0, via: None, what: What::Configured(Box::new(change)) };
        let told = as_value(Place::default(), &record)["what"].to_string();
        assert!(told.contains("10.0.0.1") && told.contains("********"), "{told}");
        assert!(!told.contains("abc"), "{told}");
    }

    #[test]
    fn filter_matches_whole_words() {
        let found = |word| names("web_start_0 on n10 failed, and db:1 on n2", word);
        assert_eq!(["web", "n10", "db", "db:", "n2"].map(found), [true; 5]);
        assert_eq!(["n1", "eb", "d"].map(found), [false; 3]);
    }
}
