//! Matches arguments against a usage line, to find what may follow them.

/// A keyword or placeholder in a usage line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct UsageToken {
    text: &'static str,
    /// Whether the token may be omitted.
    optional: bool,
    /// Whether the token may be repeated.
    repeated: bool,
}

/// The positional tokens of a usage line.
fn positional_tokens(usage: &'static str) -> Vec<UsageToken> {
    let (mut found, mut depth, mut after_option) = (Vec::new(), 0usize, false);
    for raw in usage.split_whitespace().filter(|raw| *raw != "|") {
        let core = raw.trim_end_matches('…');
        let opened = core.matches(['[', '(']).count();
        let closed = core.matches([']', ')']).count();
        let is_wrapped = core.starts_with(['[', '(']) && core.ends_with([']', ')', '…']);
        let text = match opened.cmp(&closed) {
            std::cmp::Ordering::Greater => core.trim_start_matches(['[', '(']),
            std::cmp::Ordering::Less => {
                core.trim_start_matches(['[', '(']).trim_end_matches([']', ')', '…'])
            }
            std::cmp::Ordering::Equal if is_wrapped => core[1..].trim_end_matches([']', ')', '…']),
            std::cmp::Ordering::Equal => core,
        };
        let optional = depth > 0 || is_wrapped || opened > closed;
        depth = (depth + opened).saturating_sub(closed);
        let is_option = text.starts_with("--");
        let is_value = after_option && text.starts_with(|c: char| c.is_ascii_uppercase());
        after_option = is_option && !raw.ends_with(']') && !text.contains('=');
        if !is_option && !is_value {
            found.push(UsageToken {
                text: text.trim_end_matches('…'),
                optional,
                repeated: raw.contains('…'),
            });
        }
    }
    found
}

impl UsageToken {
    fn is_literal(self) -> bool {
        self.text.starts_with(|c: char| c.is_ascii_lowercase())
    }

    /// Whether the token is a `name=VALUE` with a fixed name.
    fn is_named_value(self) -> bool {
        self.is_literal() && self.text.contains('=')
    }

    /// Whether an argument matches the token. A placeholder matches anything.
    fn matches(self, arg: &str) -> bool {
        self.text.split('|').any(|alternative| match alternative.split_once('=') {
            _ if !alternative.starts_with(|c: char| c.is_ascii_lowercase()) => true,
            Some((name, _)) => arg.split_once('=').is_some_and(|(given, _)| given == name),
            None => alternative == arg,
        })
    }
}

/// The tokens of a usage line that may follow the given arguments.
pub(super) fn next_tokens(usage: &'static str, args: &[&str]) -> Vec<&'static str> {
    let tokens = positional_tokens(usage);
    // The positions reachable from `from` by skipping optional tokens.
    let reachable = |from: usize| {
        let passed = tokens[from..].iter().take_while(|token| token.optional).count();
        from..=(from + passed).min(tokens.len().saturating_sub(1))
    };
    let mut positions = vec![0];
    for word in args {
        let mut next_positions = Vec::new();
        for at in positions.into_iter().filter(|at| *at < tokens.len()).flat_map(reachable) {
            if tokens[at].matches(word) {
                next_positions.extend(tokens[at].repeated.then_some(at));
                next_positions.push(at + 1);
            }
        }
        next_positions.sort_unstable();
        next_positions.dedup();
        positions = next_positions;
    }
    let next = positions.into_iter().filter(|at| *at < tokens.len()).flat_map(reachable);
    let mut texts: Vec<&str> = next.map(|at| tokens[at].text).collect();
    texts.dedup();
    texts
}

/// A usage line's `name=VALUE` tokens whose position has no meaning, and the keywords that end their section.
fn movable_values(usage: &'static str) -> Option<(Vec<UsageToken>, Vec<UsageToken>)> {
    let tokens = positional_tokens(usage);
    let (before, rest) = tokens.split_at(tokens.iter().position(|it| it.is_named_value())?);
    let (values, after) = rest.split_at(rest.iter().take_while(|it| it.is_named_value()).count());
    // A repeated value belongs to the argument before it, and a free-form pair may have the same name.
    let is_bound = values.iter().any(|it| it.repeated)
        || before.iter().any(|it| it.text.contains('='))
        || after.first().is_some_and(|it| !it.is_literal());
    let keywords = after.iter().copied().filter(|it| it.is_literal() && !it.is_named_value());
    (!is_bound).then(|| (values.to_vec(), keywords.collect()))
}

/// Moves the `name=value` arguments that every usage line declares to where those lines have them.
pub(super) fn sort_named_values(usage: &'static str, args: &mut [String]) {
    if !args.windows(2).any(|pair| pair[0].contains('=') && !pair[1].contains('=')) {
        return;
    }
    let mut lines = usage.lines().map(movable_values);
    let first = lines.next().flatten();
    let is_common = lines.all(|other| other == first);
    let Some((values, keywords)) = first.filter(|_| is_common) else { return };
    let is_one_of = |tokens: &[UsageToken], arg: &str| tokens.iter().any(|it| it.matches(arg));
    let end = args.iter().position(|arg| is_one_of(&keywords, arg)).unwrap_or(args.len());
    args[..end].sort_by_key(|arg| is_one_of(&values, arg));
}

#[cfg(test)]
mod tests {
    use super::{next_tokens, sort_named_values};

    #[test]
    fn named_values_move_only_where_their_position_has_no_meaning() {
        for (usage, given, sorted) in [
            ("FILE [diff-against=FILE | scope=SCOPE | --config]", "scope=tags f", "f scope=tags"),
            ("[ID] [node=NODE] [operation=ACTION [interval=TIME]]", "node=n a", "a node=n"),
            (
                "ID [path=PATH] [meta NAME=VALUE…]",
                "path=p a meta path=q b=c",
                "a path=p meta path=q b=c",
            ),
            ("FILE [scope=SCOPE]", "a=b.xml c", "a=b.xml c"),
            ("[HOST [addr=ADDRESS]…]…", "a addr=1 b addr=2", "a addr=1 b addr=2"),
            (
                "ID rule [score=SCORE] EXPRESSION…",
                "a rule score=1 defined x",
                "a rule score=1 defined x",
            ),
            (
                "ID… [NAME=VALUE…] setoptions id=ID",
                "a id=b setoptions c=d",
                "a id=b setoptions c=d",
            ),
            ("ID [id=ID]\nID prefers NODE[=SCORE]…", "a prefers id=1 n", "a prefers id=1 n"),
        ] {
            let mut args: Vec<String> = given.split(' ').map(str::to_owned).collect();
            sort_named_values(usage, &mut args);
            assert_eq!(args.join(" "), sorted, "{usage}");
        }
    }

    #[test]
    fn next_tokens_follow_the_usage_line() {
        let create =
            "ID [CLASS:[PROVIDER:]]AGENT [NAME=VALUE…] [op ACTION NAME=VALUE…]… [--group GROUP]";
        assert_eq!(next_tokens(create, &[]), ["ID"]);
        assert_eq!(next_tokens(create, &["web"]), ["[CLASS:[PROVIDER:]]AGENT"]);
        assert!(next_tokens(create, &["web", "Dummy"]).starts_with(&["NAME=VALUE", "op"]));
        assert_eq!(
            next_tokens("RESOURCE prefers NODE[=SCORE]…", &["web", "prefers"]),
            ["NODE[=SCORE]"]
        );
        assert_eq!(next_tokens("RESOURCE prefers NODE[=SCORE]…", &["web", "avoids"]), [""; 0]);
        assert_eq!(next_tokens("[NODE… | --all] [--force]", &["n1"]), ["NODE"]);
        assert_eq!(next_tokens("[ID] [node=NODE] [--strict]", &["web"]), ["node=NODE"]);
    }
}
