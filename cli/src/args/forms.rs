//! Matches arguments against a usage line, to find what may follow them.

/// A keyword or placeholder in a usage line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Token {
    text: &'static str,
    /// Whether it may be left out.
    optional: bool,
    /// Whether it may be repeated.
    repeated: bool,
}

/// The positional tokens of a usage line.
fn tokens(form: &'static str) -> Vec<Token> {
    let (mut found, mut depth, mut after_option) = (Vec::new(), 0usize, false);
    for raw in form.split_whitespace().filter(|raw| *raw != "|") {
        let core = raw.trim_end_matches('…');
        let opened = core.matches(['[', '(']).count();
        let closed = core.matches([']', ')']).count();
        let is_wrapped = core.starts_with(['[', '(']) && core.ends_with([']', ')', '…']);
        let text = match opened.cmp(&closed) {
            std::cmp::Ordering::Greater => core.trim_start_matches(['[', '(']),
            std::cmp::Ordering::Less => core.trim_end_matches([']', ')', '…']),
            std::cmp::Ordering::Equal if is_wrapped => core[1..].trim_end_matches([']', ')', '…']),
            std::cmp::Ordering::Equal => core,
        };
        let optional = depth > 0 || is_wrapped || opened > closed;
        depth = (depth + opened).saturating_sub(closed);
        let is_option = text.starts_with("--");
        let is_value = after_option && text.starts_with(|c: char| c.is_ascii_uppercase());
        after_option = is_option && !raw.ends_with(']') && !text.contains('=');
        if !is_option && !is_value {
            found.push(Token {
                text: text.trim_end_matches('…'),
                optional,
                repeated: raw.contains('…'),
            });
        }
    }
    found
}

impl Token {
    /// Whether an argument matches the token. A placeholder matches anything.
    fn takes(self, word: &str) -> bool {
        self.text.split('|').any(|one| match one.split_once('=') {
            _ if !one.starts_with(|c: char| c.is_ascii_lowercase()) => true,
            Some((name, _)) => word.split_once('=').is_some_and(|(given, _)| given == name),
            None => one == word,
        })
    }
}

/// The tokens of a usage line that may follow the given arguments.
pub(super) fn next(form: &'static str, given: &[&str]) -> Vec<&'static str> {
    let tokens = tokens(form);
    // The positions reachable from `from` by skipping optional tokens.
    let reachable = |from: usize| {
        let passed = tokens[from..].iter().take_while(|token| token.optional).count();
        from..=(from + passed).min(tokens.len().saturating_sub(1))
    };
    let mut places = vec![0];
    for word in given {
        let mut behind = Vec::new();
        for at in places.into_iter().filter(|at| *at < tokens.len()).flat_map(reachable) {
            if tokens[at].takes(word) {
                behind.extend(tokens[at].repeated.then_some(at));
                behind.push(at + 1);
            }
        }
        behind.sort_unstable();
        behind.dedup();
        places = behind;
    }
    let next = places.into_iter().filter(|at| *at < tokens.len()).flat_map(reachable);
    let mut texts: Vec<&str> = next.map(|at| tokens[at].text).collect();
    texts.dedup();
    texts
}

#[cfg(test)]
mod tests {
    use super::next;

    #[test]
    fn next_tokens_follow_the_usage_line() {
        let create =
            "ID [CLASS:[PROVIDER:]]AGENT [NAME=VALUE…] [op ACTION NAME=VALUE…]… [--group GROUP]";
        assert_eq!(next(create, &[]), ["ID"]);
        assert_eq!(next(create, &["web"]), ["[CLASS:[PROVIDER:]]AGENT"]);
        assert!(next(create, &["web", "Dummy"]).starts_with(&["NAME=VALUE", "op"]));
        assert_eq!(next("RESOURCE prefers NODE[=SCORE]…", &["web", "prefers"]), ["NODE[=SCORE]"]);
        assert_eq!(next("RESOURCE prefers NODE[=SCORE]…", &["web", "avoids"]), [""; 0]);
        assert_eq!(next("[NODE… | --all] [--force]", &["n1"]), ["NODE"]);
        assert_eq!(next("[ID] [node=NODE] [--strict]", &["web"]), ["node=NODE"]);
    }
}
