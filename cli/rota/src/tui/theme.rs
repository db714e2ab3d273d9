//! Colours of the live view. Every state is also shown as text.

use ratatui::style::{Color, Modifier, Style};
use ratatui::text::Line;
use rota_status::{Health, NodeCondition, NodeReport, Severity};

/// Selects coloured or plain rendering.
#[derive(Clone, Copy)]
pub enum Theme {
    /// Highlights states with colours.
    Coloured,
    /// Only bold and reversed text (`NO_COLOR`, <https://no-color.org>).
    Plain,
}

impl Theme {
    /// The style that the environment selects.
    pub fn from_env() -> Self {
        if rota_client::output::colours_enabled() { Self::Coloured } else { Self::Plain }
    }

    fn colour_style(self, colour: Color) -> Style {
        match self {
            Self::Coloured => Style::new().fg(colour),
            Self::Plain => Style::new(),
        }
    }

    /// Styles a heading line.
    pub fn title_line(self, text: String) -> Line<'static> {
        Line::styled(text, Modifier::BOLD)
    }

    /// Styles a line that reports a problem.
    pub fn problem_line(self, text: String) -> Line<'static> {
        Line::styled(text, self.colour_style(Color::Red).add_modifier(Modifier::BOLD))
    }

    /// Styles a line that suggests a command.
    pub fn command_line(self, text: String) -> Line<'static> {
        Line::styled(text, self.colour_style(Color::Cyan))
    }

    /// Styles the footer line.
    pub fn footer_line(self, text: String) -> Line<'static> {
        Line::styled(text, Modifier::DIM)
    }

    /// Styles a list row. The selected row is shown in reverse video across the full width.
    pub fn list_row(
        self,
        text: String,
        style: Style,
        is_selected: bool,
        width: usize,
    ) -> Line<'static> {
        match is_selected {
            true => Line::styled(
                format!(
                    ">{:<rest$}",
                    text.get(1..).unwrap_or_default(),
                    rest = width.saturating_sub(1)
                ),
                style.add_modifier(Modifier::REVERSED),
            ),
            false => Line::styled(text, style),
        }
    }

    /// The style of a node's row, based on the node's state.
    pub fn node_style(self, node: &NodeReport) -> Style {
        match node.state {
            _ if node.is_healthy() => Style::new(),
            NodeCondition::Unclean => self.colour_style(Color::Red),
            NodeCondition::Online
            | NodeCondition::Standby
            | NodeCondition::Maintenance
            | NodeCondition::Pending
            | NodeCondition::Offline => self.colour_style(Color::Yellow),
        }
    }

    /// The style of a resource's row, based on the resource's health.
    pub fn resource_style(self, health: Health) -> Style {
        match health.severity() {
            Severity::Critical => self.colour_style(Color::Red),
            Severity::Notice => self.colour_style(Color::Yellow),
            Severity::Ok => Style::new(),
        }
    }
}
