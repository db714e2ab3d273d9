//! Reads OpenStack's configuration files as oslo.config does.
//!
//! General INI parsers differ from oslo.config on quotes, colons, continuation lines and the case of section names.
//! References to other options (`$name`) are not expanded.

use std::collections::BTreeMap;

/// The options of one or more files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Config(BTreeMap<(String, String), String>);

impl Config {
    /// Parses the texts of files; later ones take precedence. Malformed lines are ignored.
    pub fn parse<'a>(files: impl IntoIterator<Item = &'a str>) -> Self {
        let mut config = Self::default();
        files.into_iter().for_each(|text| config.merge_file(text));
        config
    }

    /// The value of an option. An empty value counts as unset.
    pub fn get(&self, section: &str, name: &str) -> Option<&str> {
        let value = self.0.get(&(section.to_lowercase(), name.to_owned()))?;
        Some(value.as_str()).filter(|value| !value.is_empty())
    }

    /// The items of a comma-separated option.
    pub fn list(&self, section: &str, name: &str) -> Vec<&str> {
        let items = self.get(section, name).unwrap_or_default().split(',').map(str::trim);
        items.filter(|item| !item.is_empty()).collect()
    }

    /// All options as section (in lower case), name and value.
    pub fn options(&self) -> impl Iterator<Item = (&str, &str, &str)> {
        self.0.iter().map(|((section, name), value)| (&**section, &**name, &**value))
    }

    fn merge_file(&mut self, text: &str) {
        let mut section = None;
        let mut lines = text.lines().map(str::trim_end).peekable();
        while let Some(line) = lines.next() {
            if line.starts_with(['#', ';', ' ', '\t']) {
                continue;
            }
            if let Some(rest) = line.strip_prefix('[') {
                section = rest.strip_suffix(']').map(str::to_lowercase);
            } else if let (Some(section), Some((name, value))) =
                (&section, line.split_once(['=', ':']))
            {
                let mut value = unquote(value.trim()).to_owned();
                while let Some(more) = lines.next_if(|line| line.starts_with([' ', '\t'])) {
                    value = format!("{value}\n{}", more.trim_start());
                }
                self.0.insert((section.clone(), name.trim().to_owned()), value);
            }
        }
    }
}

fn unquote(value: &str) -> &str {
    let inside = |quote| value.strip_prefix(quote)?.strip_suffix(quote);
    inside('"').or_else(|| inside('\'')).unwrap_or(value)
}

#[cfg(test)]
mod tests {
    use super::Config;

    #[test]
    fn values_are_read_as_by_oslo_config() {
        for (text, expected) in [
            ("[DEFAULT]\nhost = \"cloud\"", Some("cloud")),
            ("[DEFAULT]\r\nhost='cloud'\r\n", Some("cloud")),
            ("[default]\nhost: rbd:volumes", Some("rbd:volumes")),
            ("[DEFAULT]\nhost = a # b", Some("a # b")),
            ("[DEFAULT]\nhost = a\nhost = b", Some("b")),
            ("[DEFAULT]\n#host = a\n;host = b", None),
            ("[DEFAULT]\nother = a\n  host = b", None),
            ("[DEFAULT]\nhost =", None),
            ("[other]\nhost = a", None),
        ] {
            assert_eq!(Config::parse([text]).get("DEFAULT", "host"), expected, "{text}");
        }
    }

    #[test]
    fn lists_continue_on_indented_lines_and_later_files_win() {
        let config = Config::parse(["[A]\nlist = x", "[a]\nlist = one,\n   two,\n\n[b]"]);
        assert_eq!(config.list("a", "list"), ["one", "two"]);
    }
}
