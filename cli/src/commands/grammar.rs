//! The grammar: one row a command, with its name, what it takes, what it does and who does it.
//! Parsing, help and dispatch read the same rows, so that what help does not show is refused.

use super::error::UserError;
use super::forms::next;
use super::work::Work;

/// One command.
pub struct Verb {
    /// Its words. `a|b` are two names for one thing; a last word in brackets may be left out.
    pub name: &'static str,
    /// What may follow, one form a line. Options that do not stand here are refused.
    pub takes: &'static str,
    /// What it does, in a few words.
    pub does: &'static str,
    /// What of the Cib it must be given.
    pub needs: Needs,
    /// Who does it.
    pub run: Run,
    /// Whether with these words it is there to change something, though it may find nothing to change.
    pub(super) changes: fn(&[&str]) -> bool,
}

/// A function that works a command out on the configuration.
pub type Edit = fn(&mut Work<'_>, &[&str]) -> Result<(), UserError>;

/// Who carries a command out.
pub enum Run {
    /// Worked out on a Cib, the cluster's or a file's.
    Edit(Edit),
    /// Asks the living cluster.
    Live(Live),
    /// Something with a grammar of its own, which begins behind the name.
    Own,
    /// Nobody, since there is nothing to do: this is why.
    Idle(&'static str),
    /// Nobody: other tools have it, and this is what to do here.
    Instead(&'static str),
    /// Nobody: here it has this name, and takes the same words behind it.
    Renamed(&'static str),
}

/// Commands that ask the living cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Live {
    /// Founding, joining, leaving for good: what this host does with itself.
    Cluster,
    /// A cluster of several hosts is founded.
    Setup,
    /// What a cluster left behind goes.
    Destroy,
    /// Another host is let in.
    NodeAdd,
    /// Nodes are taken out for good.
    NodeRemove,
    /// Daemons are started.
    Start,
    /// Nodes leave, and their daemons end.
    Stop,
    /// One disk is the cluster from now on.
    Recover,
    /// Daemons start when their hosts boot.
    Enable,
    /// They do not.
    Disable,
    /// Whether this host may command others.
    Trust,
    /// All nodes go over to new keys.
    Rekey,
    /// A node gets another name.
    NodeRename,
    /// The same in the configuration alone.
    NodeRenameCib,
    /// The cluster gets another name.
    Rename,
    /// Who hears whom on which link.
    Links,
    /// Another link for all.
    LinkAdd,
    /// Links go.
    LinkRemove,
    /// Other addresses on a link.
    LinkUpdate,
    /// How long a silent node is waited for.
    Timing,
    /// The same in the words of `pcs`.
    ConfigUpdate,
    /// Who understands what, while hosts are upgraded.
    Upgrade,
    /// Raises the feature level after an upgrade.
    Finalize,
    /// Sets a diverged store aside.
    Resync,
    /// Prints the CIB of a store that was set aside.
    ExportStore,
    /// All that people have said, into a sealed file.
    Backup,
    /// And out of it.
    Restore,
    /// Names and addresses of the members.
    Members,
    /// An agent is run on this host, whatever the cluster thinks.
    Debug,
    /// An archive for whoever is to find out what happened.
    Report,
    /// The Cib as XML.
    CibQuery,
    /// Another configuration.
    CibReplace,
    /// That of a Pacemaker cluster.
    Import,
    /// All at once.
    Status,
    /// The same live, in the whole terminal.
    Monitor,
    /// The same in a browser.
    Web,
    /// Nodes only.
    StatusNodes,
    /// The XML that monitors read.
    StatusXml,
    /// Return when there is nothing left to do.
    Wait,
    /// Votes.
    Quorum,
    /// A node is switched off.
    Fence,
    /// A node counts as off, by somebody's word.
    Confirm,
    /// Whether nodes could be fenced.
    FenceCheck,
    /// What was fenced.
    FencingHistory,
    /// What happened.
    History,
    /// One of it.
    HistoryShow,
    /// Two configurations compared.
    HistoryDiff,
    /// A change taken back.
    HistoryUndo,
    /// What happens.
    Events,
    /// How much of the time things served.
    Availability,
}

/// What of the Cib a command must be given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Needs {
    /// Nothing, and no cluster either.
    NoCluster,
    /// Nothing of it: what it asks for is the same whatever the cluster has.
    Nothing,
    /// The resources that it names, if it is given no option: see [`super::about`].
    Named,
    /// What people configured; [`rota_cib::Cib::without_history`] will do.
    Configuration,
    /// What agents did, too: where a resource is active, what failed.
    Histories,
}

impl Verb {
    /// A command that changes what people configured.
    pub(super) const fn edit(
        name: &'static str,
        takes: &'static str,
        does: &'static str,
        run: Edit,
    ) -> Self {
        Self::question(name, takes, does, run).changing_if(|_| true)
    }

    /// A command that tells of it.
    pub(super) const fn question(
        name: &'static str,
        takes: &'static str,
        does: &'static str,
        run: Edit,
    ) -> Self {
        Self { needs: Needs::Configuration, run: Run::Edit(run), ..Self::own(name, takes, does) }
    }

    /// The same, but a change where its words are so.
    pub(super) const fn changing_if(self, changes: fn(&[&str]) -> bool) -> Self {
        Self { changes, ..self }
    }

    /// A command of the living cluster.
    pub(super) const fn live(
        name: &'static str,
        takes: &'static str,
        does: &'static str,
        live: Live,
    ) -> Self {
        Self { needs: Needs::Nothing, run: Run::Live(live), ..Self::own(name, takes, does) }
    }

    /// A command with a grammar of its own.
    pub(super) const fn own(name: &'static str, takes: &'static str, does: &'static str) -> Self {
        Self { name, takes, does, needs: Needs::NoCluster, run: Run::Own, changes: |_| false }
    }

    /// A command that scripts give, and for which there is nothing to do here.
    pub(super) const fn idle(name: &'static str, why: &'static str) -> Self {
        Self { takes: "[WORD…]", run: Run::Idle(why), ..Self::instead(name, "") }
    }

    /// A command that people know from elsewhere.
    pub(super) const fn instead(name: &'static str, advice: &'static str) -> Self {
        Self { run: Run::Instead(advice), ..Self::own(name, "", "") }
    }

    /// A command that has another name here.
    pub(super) const fn renamed(name: &'static str, new: &'static str) -> Self {
        Self { run: Run::Renamed(new), ..Self::instead(name, "") }
    }

    /// Whether it is one of this program's: help shows it.
    pub const fn is_here(&self) -> bool {
        !matches!(self.run, Run::Idle(_) | Run::Instead(_) | Run::Renamed(_))
    }

    /// The same, needing something else of the Cib.
    pub(super) const fn needing(self, needs: Needs) -> Self {
        Self { needs, ..self }
    }

    /// What people type, one form a line.
    pub(super) fn forms(&self) -> String {
        let forms: Vec<&str> = self.takes.lines().collect();
        let forms = if forms.is_empty() { &[""][..] } else { &forms };
        let name: Vec<String> = parts(self.name).map(|part| part.shown()).collect();
        let lines = forms.iter().map(|form| format!("rota {} {form}", name.join(" ")));
        lines.map(|line| line.trim_end().to_owned()).collect::<Vec<_>>().join("\n")
    }

    /// Whether its name begins with these words.
    pub(super) fn begins_with(&self, words: &[&str]) -> bool {
        let parts: Vec<Part> = parts(self.name).collect();
        words.len() <= parts.len()
            && words.iter().zip(&parts).all(|(word, part)| part.names().any(|name| name == *word))
    }

    /// The words that may stand behind these ones of its name.
    pub(super) fn word_after(&self, words: &[&str]) -> Option<impl Iterator<Item = &'static str>> {
        let next = parts(self.name).nth(words.len()).filter(|_| self.begins_with(words))?;
        Some(next.text.split('|'))
    }

    /// Whether these words are its name, whole.
    pub(super) fn has_name(&self, words: &[&str]) -> bool {
        self.named_by(words) == Some(words.len())
    }

    /// What may follow its name and these words.
    pub(super) fn next(&self, given: &[&str]) -> Vec<&'static str> {
        self.takes.lines().flat_map(|form| next(form, given)).collect()
    }

    /// Whether that is plain without taking its name apart: hundreds of them are asked, several times a command.
    fn is_of_another_area(&self, word: &str) -> bool {
        let mut area = self.name.bytes().take_while(|byte| *byte != b' ');
        !self.name.starts_with(word) && area.all(|byte| !matches!(byte, b'|' | b'['))
    }

    /// How many of the words are its name; none if they name something else.
    fn named_by(&self, words: &[&str]) -> Option<usize> {
        if words.first().is_some_and(|word| self.is_of_another_area(word)) {
            return None;
        }
        let mut count = 0;
        for part in parts(self.name) {
            match words.get(count) {
                Some(word) if part.names().any(|name| name == *word) => count += 1,
                None if part.optional => return Some(count),
                _ => return None,
            }
        }
        Some(count)
    }

    /// The options that it takes.
    pub(super) fn options(&self) -> impl Iterator<Item = OptionSpec> {
        let tokens = self.takes.split_whitespace();
        tokens.clone().zip(tokens.skip(1).chain([""])).filter_map(|(whole, next)| {
            let token = whole.trim_matches(['[', ']', '(', ')', '…']);
            let has_value =
                !whole.ends_with(']') && next.starts_with(|c: char| c.is_ascii_uppercase());
            let (name, takes) = match token.split_once(['[', '=']) {
                Some((name, _)) if token.contains('[') => (name, Takes::Perhaps),
                Some((name, _)) => (name, Takes::Value),
                None if has_value => (token, Takes::Value),
                None => (token, Takes::Nothing),
            };
            name.starts_with("--").then_some(OptionSpec { name, takes })
        })
    }

    /// How many words it takes at most; none if there is no limit.
    pub(super) fn words_max(&self) -> Option<usize> {
        self.takes.lines().map(words_in).try_fold(0, |most, count| Some(count?.max(most)))
    }
}

/// How many words a form has that are neither options nor their values; none if one is repeated.
fn words_in(form: &str) -> Option<usize> {
    let (mut count, mut after_option) = (0, false);
    for token in form.split_whitespace().map(|token| token.trim_start_matches(['[', '('])) {
        let is_value = after_option && token.starts_with(|c: char| c.is_ascii_uppercase());
        let is_option = token.starts_with("--");
        after_option = is_option && !token.ends_with(']') && !token.contains('=');
        match is_value || is_option || token == "|" {
            true => {}
            false if token.contains('…') => return None,
            false => count += 1,
        }
    }
    Some(count)
}

/// A word of a command's name.
struct Part {
    text: &'static str,
    optional: bool,
}

impl Part {
    /// As help shows it: the first of several names.
    fn shown(&self) -> String {
        let name = self.names().next().unwrap_or_default();
        if self.optional { format!("[{name}]") } else { name.to_owned() }
    }

    fn names(&self) -> impl Iterator<Item = &'static str> {
        self.text.split('|')
    }
}

fn parts(name: &'static str) -> impl Iterator<Item = Part> {
    name.split(' ')
        .map(|part| Part { text: part.trim_matches(['[', ']']), optional: part.starts_with('[') })
}

/// An option that a command takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OptionSpec {
    /// With its dashes.
    pub(super) name: &'static str,
    /// Whether something follows it.
    pub(super) takes: Takes,
}

/// What follows an option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Takes {
    /// Nothing.
    Nothing,
    /// `--name VALUE` or `--name=VALUE`.
    Value,
    /// `--name` or `--name=VALUE`.
    Perhaps,
}

/// The command that the words begin with, and how many of them name it.
///
/// # Errors
/// When there is none, with those that there are.
pub(super) fn find<'v>(
    verbs: impl Iterator<Item = &'v Verb> + Clone,
    words: &[&str],
) -> Result<(&'v Verb, usize), UserError> {
    let named = verbs.clone().filter_map(|verb| Some((verb, verb.named_by(words)?)));
    // The first of the longest: `max_by_key` gives the last.
    let longest = named.fold(None, |best: Option<(&Verb, usize)>, next| match best {
        Some(best) if best.1 >= next.1 => Some(best),
        _ => Some(next),
    });
    longest.ok_or_else(|| unknown(verbs, words))
}

/// No command begins with these words: what may stand where they go wrong.
fn unknown<'v>(verbs: impl Iterator<Item = &'v Verb> + Clone, words: &[&str]) -> UserError {
    let following = |depth: usize| {
        let mut known: Vec<Vec<&str>> = Vec::new();
        let here = verbs.clone().filter(|verb| verb.is_here());
        for verb in here.filter(|verb| verb.begins_with(&words[..depth])) {
            let names = parts(verb.name).nth(depth).map(|part| part.names().collect());
            known.extend(names.filter(|names| !known.contains(names)));
        }
        known
    };
    let depth = (0..=words.len()).rev().find(|depth| !following(*depth).is_empty()).unwrap_or(0);
    let given = words.get(depth).copied().unwrap_or_default();
    UserError::unknown_command(&words[..depth].join(" "), given, &following(depth))
}
