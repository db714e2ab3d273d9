//! Section selection in `crm_mon`: `--include`, `--exclude` and their shortcuts.

use super::super::args::Args;
use super::super::fail::{Failure, USAGE};

/// All sections, and whether text output shows each by default. XML shows all.
const PARTS: &[(&str, bool)] = &[
    ("stack", true),
    ("dc", true),
    ("times", true),
    ("counts", true),
    ("options", false),
    ("maint-mode", true),
    ("nodes", true),
    ("resources", true),
    ("attributes", false),
    ("failcounts", false),
    ("operations", false),
    ("failures", true),
    ("fencing-failed", true),
    ("fencing-pending", true),
    ("fencing-succeeded", false),
    ("tickets", false),
    ("bans", false),
];

/// Names for groups of sections.
const GROUPS: &[(&str, &[&str])] = &[
    ("summary", &["stack", "dc", "times", "counts", "maint-mode"]),
    ("fencing", &["fencing-failed", "fencing-pending", "fencing-succeeded"]),
];

/// The parts that are shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sections(Vec<&'static str>);

impl Sections {
    /// Every part there is.
    pub fn all() -> Self {
        Self(PARTS.iter().map(|(name, _)| *name).collect())
    }

    /// The default sections of text output.
    pub fn usual() -> Self {
        Self(PARTS.iter().filter(|(_, is_usual)| *is_usual).map(|(name, _)| *name).collect())
    }

    /// Whether a part is shown.
    pub fn has(&self, name: &str) -> bool {
        self.0.contains(&name)
    }

    /// Whether any of some parts is shown.
    pub fn has_any(&self, names: &[&str]) -> bool {
        names.iter().any(|name| self.has(name))
    }

    fn change(&mut self, names: &[&'static str], adds: bool) {
        self.0.retain(|name| !names.contains(name));
        if adds {
            self.0.extend(names);
        }
    }

    /// Applies the options in the order in which they were given.
    ///
    /// # Errors
    /// When there is no such part; the message names all.
    pub fn apply(mut self, args: &Args) -> Result<Self, Failure> {
        for (key, value) in args.each() {
            let parts: &[&'static str] = match key {
                "attributes" => &["attributes"],
                "failcounts" => &["failcounts"],
                "operations" => &["failcounts", "operations"],
                "timing" => &["failcounts", "operations"],
                "tickets" => &["tickets"],
                "bans" => &["bans"],
                "fence-history" => {
                    if !matches!(value, None | Some("0" | "1" | "2" | "3")) {
                        return Err(Failure::new(
                            USAGE,
                            "crm_mon: --fence-history must be 0, 1, 2 or 3",
                        ));
                    }
                    self.fencing(value.unwrap_or("2"));
                    continue;
                }
                "hide-headers" => {
                    self.change(GROUPS[0].1, false);
                    continue;
                }
                "include" | "exclude" => {
                    for word in value.unwrap_or_default().split(',') {
                        self.word(word, key == "include")?;
                        // In text, "all" leaves the options out; they must be named.
                        if word == "all" && !args.wants_xml() && !args.has("as-xml") {
                            self.change(&["options"], false);
                        }
                    }
                    continue;
                }
                _ => continue,
            };
            self.change(parts, true);
        }
        Ok(self)
    }

    /// The level of `--fence-history`.
    fn fencing(&mut self, level: &str) {
        self.change(GROUPS[1].1, false);
        match level {
            "0" => {}
            "1" => self.change(&["fencing-failed", "fencing-pending"], true),
            _ => self.change(GROUPS[1].1, true),
        }
    }

    fn word(&mut self, word: &str, adds: bool) -> Result<(), Failure> {
        let name = word.split(':').next().unwrap_or_default();
        match name {
            "all" => *self = if adds { Self::all() } else { Self::default() },
            "none" => *self = if adds { Self::default() } else { Self::all() },
            "default" if adds => *self = Self::usual(),
            _ => {
                let group =
                    GROUPS.iter().find(|(known, _)| *known == name).map(|(_, parts)| *parts);
                let part = PARTS.iter().find(|(known, _)| *known == name);
                let parts =
                    group.map(<[_]>::to_vec).or_else(|| part.map(|(known, _)| vec![*known]));
                let parts = parts.ok_or_else(|| unknown(adds))?;
                self.change(&parts, adds);
            }
        }
        Ok(())
    }
}

fn unknown(adds: bool) -> Failure {
    let mut words = vec!["all", "none"];
    if adds {
        words.push("default");
    }
    words.extend(GROUPS.iter().map(|(name, _)| *name));
    words.extend(PARTS.iter().map(|(name, _)| *name));
    words.sort_unstable();
    let option = if adds { "include" } else { "exclude" };
    Failure::new(USAGE, format!("crm_mon: --{option} options: {}", words.join(", ")))
}
