//! The state machine of the live view, without any I/O.

use std::collections::VecDeque;

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use rota_status::{NodeCondition, NodeReport, ResourceReport, Status};
use rota_types::Text;

use super::key_bindings::{self, KeyBinding};
use crate::commands::status;

/// How many events are kept; this is more than any terminal can show.
const EVENTS_MAX: usize = 200;

/// The rows moved by PgUp and PgDn.
const PAGE_ROWS: usize = 15;

/// An input event.
pub enum Event {
    /// A key was pressed.
    Key(KeyEvent),
    /// A new cluster status was fetched.
    StatusUpdated(Box<Status>),
    /// The status is unavailable, for this reason.
    StatusUnavailable(String),
    /// A new history line.
    HistoryLine(String),
    /// A background `rota` command has finished.
    CommandFinished {
        /// The arguments that the command was run with.
        args: Vec<String>,
        /// The command's standard output, followed by its standard error.
        output: String,
        /// Whether the command exited with code 0.
        succeeded: bool,
    },
    /// The screen needs redrawing, because the terminal was resized or the redraw interval passed.
    Redraw,
    /// The terminal closed, or the program was told to exit.
    Terminated,
}

/// An action for the caller to perform.
#[derive(Debug, PartialEq, Eq)]
pub enum Effect {
    /// Run `rota` with these arguments and report its output.
    RunCommand(Vec<String>),
    /// Exit the monitor.
    Quit,
}

/// A list that can have the focus.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pane {
    /// The node list.
    Nodes,
    /// The resource list.
    Resources,
}

/// The overlay in front of the lists.
#[derive(Debug, PartialEq, Eq)]
pub enum Overlay {
    /// No overlay is shown.
    None,
    /// The filter is being typed.
    Filter,
    /// The key help is shown.
    Help,
    /// A command, which is previewed and then run after confirmation.
    Command {
        /// The arguments for `rota`, without `--dry-run`.
        args: Vec<String>,
        /// Whether the command is being previewed, awaiting confirmation, running or done.
        stage: CommandStage,
        /// How many lines of the command's output are scrolled off the top.
        scroll_offset: usize,
    },
}

/// The progress of a command.
#[derive(Debug, PartialEq, Eq)]
pub enum CommandStage {
    /// The dry run is in progress.
    Previewing,
    /// The preview, awaiting confirmation.
    AwaitingConfirmation(String),
    /// The command is running.
    Running,
    /// The command has finished, with this output.
    Done(String),
}

/// The state of the live view.
pub struct Screen {
    /// The most recently fetched cluster status.
    pub report: Option<Status>,
    /// Why the status could not be refreshed.
    pub status_error: Option<String>,
    /// Recent events, newest last.
    pub events: VecDeque<String>,
    /// The list that has the focus.
    pub focused_pane: Pane,
    /// The current overlay.
    pub overlay: Overlay,
    /// The text that a resource's line must contain.
    pub filter: String,
    /// Whether the list shows only resources that need attention.
    pub problems_only: bool,
    /// The selected node and resource.
    selected_ids: [Option<Text>; 2],
}

impl Screen {
    /// An empty view.
    pub fn new() -> Self {
        Self {
            report: None,
            status_error: None,
            events: VecDeque::new(),
            focused_pane: Pane::Resources,
            overlay: Overlay::None,
            filter: String::new(),
            problems_only: false,
            selected_ids: [None, None],
        }
    }

    /// Whether the instance is reported as stopped, but may be running on a node whose state is unknown.
    pub fn is_unknown(&self, resource: &ResourceReport) -> bool {
        self.report.as_ref().is_some_and(|report| report.unknown_resources.contains(&resource.id))
    }

    /// Handles one event, and appends its effects to `effects`.
    pub fn handle_event(&mut self, event: Event, effects: &mut Vec<Effect>) {
        match event {
            Event::Key(key) => self.handle_key(key, effects),
            Event::StatusUpdated(status) => {
                self.report = Some(*status);
                self.status_error = None;
            }
            Event::StatusUnavailable(reason) => self.status_error = Some(reason),
            Event::HistoryLine(line) => {
                self.events.push_back(line);
                let too_many = self.events.len().saturating_sub(EVENTS_MAX);
                self.events.drain(..too_many);
            }
            Event::CommandFinished { args, output, succeeded } => {
                self.on_command_finished(&args, output, succeeded)
            }
            Event::Redraw => {}
            Event::Terminated => effects.push(Effect::Quit),
        }
    }

    /// The nodes that are shown: unclean ones first, then other non-members.
    pub fn visible_nodes(&self) -> Vec<&NodeReport> {
        let mut nodes: Vec<_> = self.report.iter().flat_map(Status::all_nodes).collect();
        nodes.sort_by_key(|node| (node.state != NodeCondition::Unclean, node.state.is_member()));
        nodes
    }

    /// The resources that are shown: services that need attention first, healthy fence devices last.
    pub fn visible_resources(&self) -> Vec<&ResourceReport> {
        let Some(report) = &self.report else { return Vec::new() };
        let filter = self.filter.to_lowercase();
        let absent = report.absent_nodes();
        let is_visible = |resource: &&ResourceReport| {
            let line = || {
                format!(
                    "{} {}",
                    qualified_name(resource),
                    status::describe_resource_with(resource, &absent, self.is_unknown(resource))
                )
            };
            (!self.problems_only || report.health_of(resource, &absent).needs_attention())
                && (filter.is_empty() || line().to_lowercase().contains(&filter))
        };
        let mut resources: Vec<_> = report.resources.iter().filter(is_visible).collect();
        resources.sort_by_cached_key(|resource| {
            (
                !report.health_of(resource, &absent).needs_attention(),
                resource.agent.starts_with("stonith:"),
            )
        });
        resources
    }

    /// The index of a list's selection, or 0 if it is not shown.
    pub fn selected_index(&self, pane: Pane) -> usize {
        let selected = self.selected_ids[pane as usize].as_ref();
        let ids = self.visible_ids(pane);
        selected.and_then(|selected| ids.iter().position(|id| id == selected)).unwrap_or(0)
    }

    fn visible_ids(&self, pane: Pane) -> Vec<Text> {
        match pane {
            Pane::Nodes => {
                self.visible_nodes().iter().map(|node| node.name.as_str().into()).collect()
            }
            Pane::Resources => {
                self.visible_resources().iter().map(|resource| resource.id.clone()).collect()
            }
        }
    }

    fn move_selection(&mut self, index: impl FnOnce(usize, usize) -> usize) {
        let ids = self.visible_ids(self.focused_pane);
        let last = ids.len().saturating_sub(1);
        let index = index(self.selected_index(self.focused_pane), last).min(last);
        self.selected_ids[self.focused_pane as usize] = ids.into_iter().nth(index);
    }

    fn handle_key(&mut self, key: KeyEvent, effects: &mut Vec<Effect>) {
        if key.code == KeyCode::Char('c') && key.modifiers.contains(KeyModifiers::CONTROL) {
            return effects.push(Effect::Quit);
        }
        match &mut self.overlay {
            Overlay::None => self.handle_list_key(key.code, effects),
            Overlay::Filter => self.handle_filter_key(key.code),
            Overlay::Help => self.overlay = Overlay::None,
            Overlay::Command { args, stage, scroll_offset } => match key.code {
                KeyCode::Down | KeyCode::Char('j') => *scroll_offset += 1,
                KeyCode::Up | KeyCode::Char('k') => {
                    *scroll_offset = scroll_offset.saturating_sub(1)
                }
                KeyCode::Enter | KeyCode::Char('y')
                    if matches!(stage, CommandStage::AwaitingConfirmation(_)) =>
                {
                    effects.push(Effect::RunCommand(args.clone()));
                    (*stage, *scroll_offset) = (CommandStage::Running, 0);
                }
                // Closing the dialog does not stop a running command; its result appears in the event list.
                KeyCode::Esc | KeyCode::Char('q' | 'n') => self.overlay = Overlay::None,
                KeyCode::Enter if matches!(stage, CommandStage::Done(_)) => {
                    self.overlay = Overlay::None
                }
                _ => {}
            },
        }
    }

    fn handle_filter_key(&mut self, key: KeyCode) {
        match key {
            KeyCode::Char(letter) => self.filter.push(letter),
            KeyCode::Backspace => drop(self.filter.pop()),
            KeyCode::Enter => self.overlay = Overlay::None,
            KeyCode::Esc => {
                self.filter.clear();
                self.overlay = Overlay::None;
            }
            _ => {}
        }
    }

    fn handle_list_key(&mut self, key: KeyCode, effects: &mut Vec<Effect>) {
        match key {
            KeyCode::Char('q') => effects.push(Effect::Quit),
            KeyCode::Esc => {
                self.filter.clear();
                self.problems_only = false;
            }
            KeyCode::Char('?' | 'h') => self.overlay = Overlay::Help,
            KeyCode::Char('/') => {
                (self.overlay, self.focused_pane) = (Overlay::Filter, Pane::Resources)
            }
            KeyCode::Char('f') => self.problems_only = !self.problems_only,
            KeyCode::Tab | KeyCode::BackTab => {
                self.focused_pane =
                    if self.focused_pane == Pane::Nodes { Pane::Resources } else { Pane::Nodes };
            }
            KeyCode::Down | KeyCode::Char('j') => self.move_selection(|at, _| at + 1),
            KeyCode::Up | KeyCode::Char('k') => self.move_selection(|at, _| at.saturating_sub(1)),
            KeyCode::PageDown | KeyCode::Char(' ') => self.move_selection(|at, _| at + PAGE_ROWS),
            KeyCode::PageUp => self.move_selection(|at, _| at.saturating_sub(PAGE_ROWS)),
            KeyCode::Home => self.move_selection(|_, _| 0),
            KeyCode::End => self.move_selection(|_, last| last),
            KeyCode::Char(letter) => {
                if let Some(binding) = key_bindings::bindings_for(self.focused_pane)
                    .find(|binding| binding.key == letter)
                {
                    self.start_command(binding, effects);
                }
            }
            _ => {}
        }
    }

    /// Starts a command on the selection. A change is previewed first.
    fn start_command(&mut self, binding: &KeyBinding, effects: &mut Vec<Effect>) {
        let index = self.selected_index(self.focused_pane);
        let name = match self.focused_pane {
            Pane::Nodes => self.visible_nodes().get(index).map(|node| node.name.to_string()),
            Pane::Resources => {
                self.visible_resources().get(index).map(|resource| binding.target_id(resource))
            }
        };
        let Some(name) = name else { return };
        let args: Vec<String> =
            binding.command.split(' ').map(str::to_owned).chain([name]).collect();
        let stage =
            if binding.changes_cluster { CommandStage::Previewing } else { CommandStage::Running };
        effects.push(Effect::RunCommand(if binding.changes_cluster {
            with_dry_run(&args)
        } else {
            args.clone()
        }));
        self.overlay = Overlay::Command { args, stage, scroll_offset: 0 };
    }

    fn on_command_finished(&mut self, finished_args: &[String], text: String, succeeded: bool) {
        if let Overlay::Command { args, stage, scroll_offset } = &mut self.overlay {
            let is_preview =
                *stage == CommandStage::Previewing && with_dry_run(args) == finished_args;
            if is_preview && succeeded {
                return *stage = CommandStage::AwaitingConfirmation(text);
            }
            // Show the final output after the real run, or after a failed dry run.
            if is_preview || (*stage == CommandStage::Running && args == finished_args) {
                return (*stage, *scroll_offset) = (CommandStage::Done(text), 0);
            }
        }
        // The dialog was closed: discard a preview, but log the result of a change.
        if !finished_args.iter().any(|word| word == key_bindings::DRY_RUN_FLAG) {
            let last = text.lines().next().unwrap_or("done").to_owned();
            self.events.push_back(format!("rota {}: {last}", finished_args.join(" ")));
        }
    }
}

fn with_dry_run(args: &[String]) -> Vec<String> {
    args.iter().cloned().chain([key_bindings::DRY_RUN_FLAG.to_owned()]).collect()
}

/// A resource's id prefixed with its parents' ids, such as `group/member`.
pub fn qualified_name(resource: &ResourceReport) -> String {
    let parents = resource.parents.iter().map(Text::as_str);
    parents.chain([resource.id.as_str()]).collect::<Vec<_>>().join("/")
}
