//! Relates elements and problems to the lines of a file.

use std::collections::HashMap;

use rota_cib::Text;

use super::script::ScriptCommand;

/// Where a file declares what.
#[derive(Clone, Debug, Default)]
pub struct SourceMap {
    /// The line that creates each id.
    ids: HashMap<Text, usize>,
    /// The first line that has each problem, by the problem and each word of the command.
    problems: HashMap<(String, String), usize>,
    /// What the commands have reported, with their lines and words.
    notes: Vec<(usize, Vec<String>, String)>,
}

impl SourceMap {
    /// Finds the line of each `id` attribute.
    pub fn from_xml(text: &str) -> Self {
        let mut ids = HashMap::new();
        for (number, line) in (1..).zip(text.lines()) {
            let values = line.split_whitespace().filter_map(|word| word.strip_prefix("id="));
            // References follow the element that they name.
            for id in values.filter_map(|value| value.split(['"', '\'']).nth(1)) {
                ids.entry(id.into()).or_insert(number);
            }
        }
        Self { ids, ..Self::default() }
    }

    /// Records a command's new ids, the problems that need `--force`, and its other messages.
    pub(super) fn add(
        &mut self,
        ScriptCommand { line, words }: &ScriptCommand,
        ids: Vec<Text>,
        problems: &[String],
        notes: Vec<String>,
    ) {
        self.ids.extend(ids.into_iter().map(|id| (id, *line)));
        for problem in problems {
            for word in words {
                self.problems.entry((problem.clone(), word.clone())).or_insert(*line);
            }
        }
        self.notes.extend(notes.into_iter().map(|note| (*line, words.clone(), note)));
    }

    /// The line that creates an element.
    pub(super) fn line_of(&self, id: &str) -> Option<usize> {
        self.ids.get(id).copied()
    }

    /// The line of the command that has a problem, or else of the element. `subject` holds the words that begin the
    /// element's own command, with its id among them.
    pub(super) fn line_of_problem(&self, subject: &[String], problem: &str) -> Option<usize> {
        let id = subject.iter().find(|word| self.ids.contains_key(word.as_str()));
        let command = |word: &String| self.problems.get(&(problem.to_owned(), word.clone()));
        id.or(subject.last()).and_then(command).copied().or_else(|| self.line_of(id?))
    }

    /// The messages of the commands that `is_relevant` selects by their line and words.
    pub(super) fn notes(&self, is_relevant: impl Fn(usize, &[String]) -> bool) -> Vec<String> {
        let notes = self.notes.iter().filter(|(line, words, _)| is_relevant(*line, words));
        notes.map(|(line, _, note)| format!("line {line}: {note}")).collect()
    }
}
