//! Quoting for the shell commands that Rota prints.

/// Quotes a word for a POSIX shell. Unlike `shlex`, it leaves `name=value` readable and emits no control character.
pub fn quote(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./:=,%@+#".contains(c);
    if word.chars().all(is_plain) && !word.is_empty() && !word.starts_with('#') {
        return word.to_owned();
    }
    let escaped = word.chars().map(|c| match c {
        '\'' => r"'\''".to_owned(),
        c if c.is_control() && !matches!(c, '\n' | '\t') => {
            let octal: String = c.to_string().bytes().map(|byte| format!("\\{byte:03o}")).collect();
            format!("'\"$(printf '{octal}')\"'")
        }
        c => c.to_string(),
    });
    format!("'{}'", escaped.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::quote;

    #[test]
    fn only_words_that_a_shell_would_change_are_quoted() {
        assert_eq!(quote("rack=b#2"), "rack=b#2");
        assert_eq!(quote("#uname"), "'#uname'");
        assert_eq!(quote(""), "''");
        assert_eq!(quote("it's"), r"'it'\''s'");
        assert_eq!(quote("a\u{1b}b"), r#"'a'"$(printf '\033')"'b'"#);
    }
}
