//! Section selection in `crm_mon`: `--include`, `--exclude` and their shortcuts.

use super::super::args::Args;
use super::super::failure::{EXIT_USAGE, Failure};

/// All sections, and whether text output shows each by default. XML shows all.
const SECTIONS: &[(&str, bool)] = &[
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
const SECTION_GROUPS: &[(&str, &[&str])] = &[
    ("summary", &["stack", "dc", "times", "counts", "maint-mode"]),
    ("fencing", &["fencing-failed", "fencing-pending", "fencing-succeeded"]),
];

/// The output sections that `crm_mon` shows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sections(Vec<&'static str>);

impl Sections {
    /// Selects all output sections.
    pub fn all() -> Self {
        Self(SECTIONS.iter().map(|(name, _)| *name).collect())
    }

    /// The default sections of text output.
    pub fn text_defaults() -> Self {
        Self(SECTIONS.iter().filter(|(_, is_default)| *is_default).map(|(name, _)| *name).collect())
    }

    /// Whether the named section is shown.
    pub fn has(&self, name: &str) -> bool {
        self.0.contains(&name)
    }

    /// Whether any of the named sections is shown.
    pub fn has_any(&self, names: &[&str]) -> bool {
        names.iter().any(|name| self.has(name))
    }

    fn set_included(&mut self, names: &[&'static str], include: bool) {
        self.0.retain(|name| !names.contains(name));
        if include {
            self.0.extend(names);
        }
    }

    /// Applies the options in the order in which they were given.
    ///
    /// # Errors
    /// When a section name is unknown; the message lists the valid names.
    pub fn apply_args(mut self, args: &Args) -> Result<Self, Failure> {
        for (key, value) in args.options() {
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
                            EXIT_USAGE,
                            "crm_mon: --fence-history must be 0, 1, 2 or 3",
                        ));
                    }
                    self.set_fence_history_level(value.unwrap_or("2"));
                    continue;
                }
                "hide-headers" => {
                    self.set_included(SECTION_GROUPS[0].1, false);
                    continue;
                }
                "include" | "exclude" => {
                    for keyword in value.unwrap_or_default().split(',') {
                        self.apply_keyword(keyword, key == "include")?;
                        // In text output, "all" excludes the "options" section, which must be named.
                        if keyword == "all" && !args.wants_xml() && !args.has("as-xml") {
                            self.set_included(&["options"], false);
                        }
                    }
                    continue;
                }
                _ => continue,
            };
            self.set_included(parts, true);
        }
        Ok(self)
    }

    /// Selects the fencing sections for a `--fence-history` level.
    fn set_fence_history_level(&mut self, level: &str) {
        self.set_included(SECTION_GROUPS[1].1, false);
        match level {
            "0" => {}
            "1" => self.set_included(&["fencing-failed", "fencing-pending"], true),
            _ => self.set_included(SECTION_GROUPS[1].1, true),
        }
    }

    fn apply_keyword(&mut self, keyword: &str, include: bool) -> Result<(), Failure> {
        let name = keyword.split(':').next().unwrap_or_default();
        match name {
            "all" => *self = if include { Self::all() } else { Self::default() },
            "none" => *self = if include { Self::default() } else { Self::all() },
            "default" if include => *self = Self::text_defaults(),
            _ => {
                let group = SECTION_GROUPS
                    .iter()
                    .find(|(known, _)| *known == name)
                    .map(|(_, parts)| *parts);
                let part = SECTIONS.iter().find(|(known, _)| *known == name);
                let parts =
                    group.map(<[_]>::to_vec).or_else(|| part.map(|(known, _)| vec![*known]));
                let parts = parts.ok_or_else(|| unknown_section_error(include))?;
                self.set_included(&parts, include);
            }
        }
        Ok(())
    }
}

fn unknown_section_error(include: bool) -> Failure {
    let mut keywords = vec!["all", "none"];
    if include {
        keywords.push("default");
    }
    keywords.extend(SECTION_GROUPS.iter().map(|(name, _)| *name));
    keywords.extend(SECTIONS.iter().map(|(name, _)| *name));
    keywords.sort_unstable();
    let option = if include { "include" } else { "exclude" };
    Failure::new(EXIT_USAGE, format!("crm_mon: --{option} options: {}", keywords.join(", ")))
}
