//! The state machine of the live view, without any I/O.

use std::collections::VecDeque;

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use rota_ids::Text;
use rota_status::{Conditions, NodeCondition, NodeReport, ResourceReport, StatusReport};

use super::verbs::{self, Verb};
use crate::commands::status;

/// How many events are kept: more than any terminal is high.
const EVENTS_MAX: usize = 200;

/// The rows moved by PgUp and PgDn.
const PAGE: usize = 15;

/// An input event.
pub enum Event {
    /// A key was pressed.
    Key(KeyEvent),
    /// The state of the cluster.
    Seen(Box<(StatusReport, Conditions)>),
    /// The status is unavailable, for this reason.
    Silent(String),
    /// A new history line.
    Happened(String),
    /// `rota WORDS…` has ended.
    Answered {
        /// What was run.
        words: Vec<String>,
        /// Its output.
        text: String,
        /// Whether its exit code was 0.
        is_good: bool,
    },
    /// The terminal has another size, or time went by.
    Redraw,
    /// The terminal closed, or the program was told to exit.
    Ended,
}

/// An action for the caller to perform.
#[derive(Debug, PartialEq, Eq)]
pub enum Effect {
    /// Run `rota WORDS…` and report its output.
    Run(Vec<String>),
    /// Quit.
    Leave,
}

/// A list that can have the focus.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum List {
    /// The nodes.
    Nodes,
    /// The resources.
    Resources,
}

/// The overlay in front of the lists.
#[derive(Debug, PartialEq, Eq)]
pub enum Front {
    /// Nothing.
    Lists,
    /// The filter is being typed.
    Filter,
    /// The keys are explained.
    Help,
    /// A command, which is previewed and then run after confirmation.
    Command {
        /// What `rota` is given, without `--dry-run`.
        words: Vec<String>,
        /// Its progress.
        stage: Stage,
        /// How many lines of its text are above the screen.
        above: usize,
    },
}

/// The progress of a command.
#[derive(Debug, PartialEq, Eq)]
pub enum Stage {
    /// The dry run is in progress.
    Planning,
    /// The preview, awaiting confirmation.
    Planned(String),
    /// The command is running.
    Doing,
    /// The command's output.
    Done(String),
}

/// The state of the live view.
pub struct Screen {
    /// The last state that was seen.
    pub report: Option<StatusReport>,
    /// The facts behind the report's messages.
    pub conditions: Conditions,
    /// Why the status could not be refreshed.
    pub silence: Option<String>,
    /// Recent events, newest last.
    pub events: VecDeque<String>,
    /// The list that has the focus.
    pub list: List,
    /// The current overlay.
    pub front: Front,
    /// The text that a resource's line must contain.
    pub filter: String,
    /// Whether only what needs attention is shown.
    pub is_only_trouble: bool,
    /// The selected node and resource.
    chosen: [Option<Text>; 2],
}

impl Screen {
    /// An empty view.
    pub fn new() -> Self {
        Self {
            report: None,
            conditions: Conditions::default(),
            silence: None,
            events: VecDeque::new(),
            list: List::Resources,
            front: Front::Lists,
            filter: String::new(),
            is_only_trouble: false,
            chosen: [None, None],
        }
    }

    /// Handles one event, and appends its effects to `todo`.
    pub fn step(&mut self, event: Event, todo: &mut Vec<Effect>) {
        match event {
            Event::Key(key) => self.press(key, todo),
            Event::Seen(status) => {
                let (report, conditions) = *status;
                (self.report, self.conditions) = (Some(report), conditions);
                self.silence = None;
            }
            Event::Silent(why) => self.silence = Some(why),
            Event::Happened(line) => {
                self.events.push_back(line);
                let too_many = self.events.len().saturating_sub(EVENTS_MAX);
                self.events.drain(..too_many);
            }
            Event::Answered { words, text, is_good } => self.answered(&words, text, is_good),
            Event::Redraw => {}
            Event::Ended => todo.push(Effect::Leave),
        }
    }

    /// The nodes that are shown: unclean ones first, then other non-members.
    pub fn nodes(&self) -> Vec<&NodeReport> {
        let mut nodes: Vec<_> = self.report.iter().flat_map(StatusReport::each_node).collect();
        nodes.sort_by_key(|node| (node.state != NodeCondition::Unclean, node.state.is_member()));
        nodes
    }

    /// The resources that are shown: services that need attention first, healthy fence devices last.
    pub fn resources(&self) -> Vec<&ResourceReport> {
        let Some(report) = &self.report else { return Vec::new() };
        let filter = self.filter.to_lowercase();
        let absent = report.absent_nodes();
        let fits = |one: &&ResourceReport| {
            let line = || format!("{} {}", name_of(one), status::of_resource(one, &absent));
            (!self.is_only_trouble || one.health(&absent).needs_attention())
                && (filter.is_empty() || line().to_lowercase().contains(&filter))
        };
        let mut resources: Vec<_> = report.resources.iter().filter(fits).collect();
        resources.sort_by_cached_key(|one| {
            (!one.health(&absent).needs_attention(), one.agent.starts_with("stonith:"))
        });
        resources
    }

    /// The index of a list's selection, or 0 if it is not shown.
    pub fn place(&self, list: List) -> usize {
        let chosen = self.chosen[list as usize].as_ref();
        let ids = self.ids(list);
        chosen.and_then(|chosen| ids.iter().position(|id| id == chosen)).unwrap_or(0)
    }

    fn ids(&self, list: List) -> Vec<Text> {
        match list {
            List::Nodes => self.nodes().iter().map(|node| node.name.as_str().into()).collect(),
            List::Resources => self.resources().iter().map(|one| one.id.clone()).collect(),
        }
    }

    fn choose(&mut self, place: impl FnOnce(usize, usize) -> usize) {
        let ids = self.ids(self.list);
        let last = ids.len().saturating_sub(1);
        let place = place(self.place(self.list), last).min(last);
        self.chosen[self.list as usize] = ids.into_iter().nth(place);
    }

    fn press(&mut self, key: KeyEvent, todo: &mut Vec<Effect>) {
        if key.code == KeyCode::Char('c') && key.modifiers.contains(KeyModifiers::CONTROL) {
            return todo.push(Effect::Leave);
        }
        match &mut self.front {
            Front::Lists => self.press_in_lists(key.code, todo),
            Front::Filter => self.press_in_filter(key.code),
            Front::Help => self.front = Front::Lists,
            Front::Command { words, stage, above } => match key.code {
                KeyCode::Down | KeyCode::Char('j') => *above += 1,
                KeyCode::Up | KeyCode::Char('k') => *above = above.saturating_sub(1),
                KeyCode::Enter | KeyCode::Char('y') if matches!(stage, Stage::Planned(_)) => {
                    todo.push(Effect::Run(words.clone()));
                    (*stage, *above) = (Stage::Doing, 0);
                }
                // A running command continues, and its result appears among the events.
                KeyCode::Esc | KeyCode::Char('q' | 'n') => self.front = Front::Lists,
                KeyCode::Enter if matches!(stage, Stage::Done(_)) => self.front = Front::Lists,
                _ => {}
            },
        }
    }

    fn press_in_filter(&mut self, key: KeyCode) {
        match key {
            KeyCode::Char(letter) => self.filter.push(letter),
            KeyCode::Backspace => drop(self.filter.pop()),
            KeyCode::Enter => self.front = Front::Lists,
            KeyCode::Esc => {
                self.filter.clear();
                self.front = Front::Lists;
            }
            _ => {}
        }
    }

    fn press_in_lists(&mut self, key: KeyCode, todo: &mut Vec<Effect>) {
        match key {
            KeyCode::Char('q') => todo.push(Effect::Leave),
            KeyCode::Esc => {
                self.filter.clear();
                self.is_only_trouble = false;
            }
            KeyCode::Char('?' | 'h') => self.front = Front::Help,
            KeyCode::Char('/') => (self.front, self.list) = (Front::Filter, List::Resources),
            KeyCode::Char('f') => self.is_only_trouble = !self.is_only_trouble,
            KeyCode::Tab | KeyCode::BackTab => {
                self.list = if self.list == List::Nodes { List::Resources } else { List::Nodes };
            }
            KeyCode::Down | KeyCode::Char('j') => self.choose(|at, _| at + 1),
            KeyCode::Up | KeyCode::Char('k') => self.choose(|at, _| at.saturating_sub(1)),
            KeyCode::PageDown | KeyCode::Char(' ') => self.choose(|at, _| at + PAGE),
            KeyCode::PageUp => self.choose(|at, _| at.saturating_sub(PAGE)),
            KeyCode::Home => self.choose(|_, _| 0),
            KeyCode::End => self.choose(|_, last| last),
            KeyCode::Char(letter) => {
                if let Some(verb) = verbs::of(self.list).find(|verb| verb.key == letter) {
                    self.ask(verb, todo);
                }
            }
            _ => {}
        }
    }

    /// Starts a command on the selection. A change is previewed first.
    fn ask(&mut self, verb: &Verb, todo: &mut Vec<Effect>) {
        let place = self.place(self.list);
        let name = match self.list {
            List::Nodes => self.nodes().get(place).map(|node| node.name.to_string()),
            List::Resources => self.resources().get(place).map(|one| verb.object(one)),
        };
        let Some(name) = name else { return };
        let words: Vec<String> = verb.words.split(' ').map(str::to_owned).chain([name]).collect();
        let stage = if verb.changes { Stage::Planning } else { Stage::Doing };
        todo.push(Effect::Run(if verb.changes { planned(&words) } else { words.clone() }));
        self.front = Front::Command { words, stage, above: 0 };
    }

    fn answered(&mut self, ran: &[String], text: String, is_good: bool) {
        if let Front::Command { words, stage, above } = &mut self.front {
            let is_plan = *stage == Stage::Planning && planned(words) == ran;
            if is_plan && is_good {
                return *stage = Stage::Planned(text);
            }
            // A refused dry run ends the command.
            if is_plan || (*stage == Stage::Doing && words == ran) {
                return (*stage, *above) = (Stage::Done(text), 0);
            }
        }
        // The dialog was closed: discard a preview, but log the result of a change.
        if !ran.iter().any(|word| word == verbs::DRY) {
            let last = text.lines().next().unwrap_or("done").to_owned();
            self.events.push_back(format!("rota {}: {last}", ran.join(" ")));
        }
    }
}

fn planned(words: &[String]) -> Vec<String> {
    words.iter().cloned().chain([verbs::DRY.to_owned()]).collect()
}

/// A resource with what it is part of: `group/member`.
pub fn name_of(resource: &ResourceReport) -> String {
    let parents = resource.parents.iter().map(Text::as_str);
    parents.chain([resource.id.as_str()]).collect::<Vec<_>>().join("/")
}
