//! Turns a submitted form into a `rota` command line, so that the web UI has the CLI's checks, preview and ACLs.
//!
//! The browser picks a row of [`TEMPLATES`] and supplies names and `NAME=VALUE` pairs. It cannot pass options.

use rota_cib::secret::is_secret;
use serde::Deserialize;

use super::commands::is_valid_name;

/// The `rota` argument template of each edit. `{}` stands for the next name, and `…` for the `NAME=VALUE` pairs.
const TEMPLATES: &[(&str, &str)] = &[
    ("resource create", "resource create {} {} …"),
    ("resource update", "resource update {} …"),
    ("resource meta", "resource meta {} …"),
    ("resource operation", "resource update {} op {} …"),
    ("resource defaults", "resource defaults update …"),
    ("operation defaults", "resource op defaults update …"),
    ("stonith create", "stonith create {} {} …"),
    ("stonith update", "stonith update {} …"),
    ("level add", "stonith level add {} {} {}"),
    ("level delete", "stonith level delete {} target {}"),
    ("property set", "property set …"),
    ("node attribute", "node attribute {} …"),
    ("node utilization", "node utilization {} …"),
    ("location", "constraint location resource%{} prefers …"),
    ("location rule", "constraint location resource%{} rule … {} {} {}"),
    ("colocation", "constraint colocation add {} with {} …"),
    ("order", "constraint order add {} {} then {} {} …"),
];

/// The commands that read `NAME=-` from standard input.
const STDIN_SECRET_COMMANDS: [&str; 4] =
    ["resource create", "resource update", "stonith create", "stonith update"];

/// A submitted form.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EditForm {
    /// A name from [`TEMPLATES`].
    #[serde(rename = "edit")]
    pub(super) template_name: String,
    #[serde(default)]
    pub(super) names: Vec<String>,
    /// The names and values to set. An empty value removes the setting.
    #[serde(default)]
    pub(super) values: Vec<(String, String)>,
    /// Whether to show only the preview.
    #[serde(default)]
    #[serde(rename = "plan")]
    pub(super) dry_run: bool,
}

/// How to run `rota` for an [`EditForm`].
#[derive(Debug, PartialEq, Eq)]
pub struct Invocation {
    /// The arguments.
    pub arguments: Vec<String>,
    /// The command's standard input, with one secret per line. Any local user could read secrets in the arguments.
    pub input: String,
}

impl Invocation {
    pub(super) fn without_input(arguments: &[&str]) -> Self {
        Self {
            arguments: arguments.iter().map(|it| (*it).to_owned()).collect(),
            input: String::new(),
        }
    }
}

pub(super) fn template_names() -> impl Iterator<Item = &'static str> {
    TEMPLATES.iter().map(|(name, _)| *name)
}

/// Why a form is rejected. Values are never quoted, because they may be secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidForm {
    /// The form names an unknown kind of edit.
    #[error("the web UI does not support the requested kind of configuration change")]
    Edit,
    /// The names or pairs do not fit the template.
    #[error("the request does not have the names and values that this change needs")]
    Fields,
    /// A name could be taken for an option or a pair.
    #[error("{0:?} is not a valid name: it must not be empty, begin with '-' or contain '='")]
    Name(String),
    /// A value has a control character.
    #[error("the value of {0} contains a line break or another control character")]
    Value(String),
}

impl EditForm {
    /// Builds the command line.
    ///
    /// # Errors
    /// If the edit is unknown, or its fields are not valid.
    pub fn invocation(&self) -> Result<Invocation, InvalidForm> {
        let found = TEMPLATES.iter().find(|(name, _)| *name == self.template_name);
        let (_, template) = found.ok_or(InvalidForm::Edit)?;
        self.validate(template)?;
        let (mut arguments, mut input) = (Vec::new(), String::new());
        let mut names = self.names.iter();
        for word in template.split(' ') {
            if word == "…" {
                arguments
                    .extend(self.values.iter().map(|pair| self.render_argument(pair, &mut input)));
            } else if let Some(prefix) = word.strip_suffix("{}") {
                arguments.extend(names.next().map(|name| format!("{prefix}{name}")));
            } else {
                arguments.push(word.to_owned());
            }
        }
        arguments.extend(self.dry_run.then(|| "--dry-run".to_owned()));
        Ok(Invocation { arguments, input })
    }

    fn validate(&self, template: &str) -> Result<(), InvalidForm> {
        let has_extra_values = !self.values.is_empty() && !template.contains('…');
        if has_extra_values || self.names.len() != template.matches("{}").count() {
            return Err(InvalidForm::Fields);
        }
        let mut names = self.names.iter().chain(self.values.iter().map(|(name, _)| name));
        // A rule may compare with a negative number, which `rota` does not take for an option.
        if let Some(name) = names.find(|name| !is_valid_name(name) && name.parse::<i32>().is_err())
        {
            return Err(InvalidForm::Name(name.clone()));
        }
        match self.values.iter().find(|(_, value)| value.contains(char::is_control)) {
            Some((name, _)) => Err(InvalidForm::Value(name.clone())),
            None => Ok(()),
        }
    }

    fn render_argument(&self, (name, value): &(String, String), input: &mut String) -> String {
        if value.is_empty()
            || !is_secret(name)
            || !STDIN_SECRET_COMMANDS.contains(&self.template_name.as_str())
        {
            return format!("{name}={value}");
        }
        input.push_str(value);
        input.push('\n');
        format!("{name}=-")
    }
}

/// An example of each edit's arguments, for testing them against the CLI's grammar.
pub fn example_commands() -> impl Iterator<Item = Vec<String>> {
    TEMPLATES.iter().map(|(_, template)| {
        let line = template.replace("{}", "x").replace('…', "a=b") + " --dry-run";
        line.split(' ').map(str::to_owned).collect()
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn invocation(form: Value) -> Result<Invocation, InvalidForm> {
        serde_json::from_value::<EditForm>(form).unwrap().invocation()
    }

    #[test]
    fn values_stay_single_arguments_and_secrets_go_to_standard_input() {
        let values = json!([["ip", "a b --force"], ["password", "s3 cret"], ["passwd", ""]]);
        let form =
            json!({"edit": "stonith update", "names": ["f"], "values": values, "plan": true});
        let Invocation { arguments, input } = invocation(form).unwrap();
        let expected =
            ["stonith", "update", "f", "ip=a b --force", "password=-", "passwd=", "--dry-run"];
        assert_eq!(
            (arguments, input.as_str()),
            (expected.map(str::to_owned).to_vec(), "s3 cret\n")
        );
    }

    #[test]
    fn a_form_cannot_pass_options() {
        let update = |names: Value, values: Value| {
            invocation(json!({"edit": "resource update", "names": names, "values": values}))
        };
        assert_eq!(update(json!(["-f"]), json!([])), Err(InvalidForm::Name("-f".into())));
        assert!(
            invocation(json!({"edit": "location rule", "names": ["a", "x", "gt", "-5"]})).is_ok()
        );
        let wait = update(json!(["a"]), json!([["--wait", "1"]]));
        assert_eq!(wait, Err(InvalidForm::Name("--wait".into())));
        let two_lines = update(json!(["a"]), json!([["password", "x\ny"]]));
        assert_eq!(two_lines, Err(InvalidForm::Value("password".into())));
        assert_eq!(update(json!(["a", "b"]), json!([])), Err(InvalidForm::Fields));
        assert_eq!(invocation(json!({"edit": "cluster destroy"})), Err(InvalidForm::Edit));
    }
}
