//! Generated `rota` commands, whose passwords are hidden when displayed.

use std::fmt;

use rota_types::shell::quote;

/// A command for `rota`, without the program's name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command(Vec<Argument>);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Argument {
    Plain(String),
    Secret { name: &'static str, variable: &'static str, value: String },
}

impl Command {
    /// Creates a command from whitespace-separated arguments.
    pub(crate) fn new(args: &str) -> Self {
        Self(Vec::new()).with_args(args)
    }

    /// Appends whitespace-separated arguments.
    pub(crate) fn with_args(mut self, args: &str) -> Self {
        self.0.extend(args.split_whitespace().map(|arg| Argument::Plain(arg.to_owned())));
        self
    }

    /// Appends `name=value` as one argument.
    pub(crate) fn with_param(mut self, name: &str, value: &str) -> Self {
        self.0.push(Argument::Plain(format!("{name}={value}")));
        self
    }

    /// Appends `name=value`, with the value displayed as a shell variable.
    pub(crate) fn with_secret(
        mut self,
        name: &'static str,
        variable: &'static str,
        value: &str,
    ) -> Self {
        self.0.push(Argument::Secret { name, variable, value: value.to_owned() });
        self
    }

    /// The arguments for `rota`, including passwords.
    pub fn args(&self) -> Vec<String> {
        let arg = |arg: &Argument| match arg {
            Argument::Plain(arg) => arg.clone(),
            Argument::Secret { name, value, .. } => format!("{name}={value}"),
        };
        self.0.iter().map(arg).collect()
    }
}

/// The shell command line, with variables in place of passwords.
impl fmt::Display for Command {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "rota")?;
        self.0.iter().try_for_each(|arg| match arg {
            Argument::Plain(arg) => write!(out, " {}", quote(arg)),
            Argument::Secret { name, variable, .. } => write!(out, " {name}=\"${{{variable}:?}}\""),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Command;

    #[test]
    fn password_is_passed_but_not_displayed() {
        let command =
            Command::new("stonith create bmc").with_secret("password", "BMC_PASSWORD", "a b");
        assert_eq!(command.args(), ["stonith", "create", "bmc", "password=a b"]);
        assert_eq!(command.to_string(), r#"rota stonith create bmc password="${BMC_PASSWORD:?}""#);
    }

    #[test]
    fn arguments_are_quoted_for_the_shell() {
        let command = Command::new("resource create db").with_param("node_list", "it's two words");
        assert_eq!(command.to_string(), r"rota resource create db 'node_list=it'\''s two words'");
    }
}
