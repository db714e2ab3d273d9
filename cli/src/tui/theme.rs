//! Colours of the live view. Every state is also shown as text.

use ratatui::style::{Color, Modifier, Style};
use ratatui::text::Line;
use rota_status::{NodeCondition, NodeReport, ResourceReport, Severity};

/// Whether there are colours.
#[derive(Clone, Copy)]
pub enum Theme {
    /// With colours.
    Coloured,
    /// Only bold and reversed text (`NO_COLOR`, <https://no-color.org>).
    Plain,
}

impl Theme {
    /// The style that the environment selects.
    pub fn from_env() -> Self {
        if crate::output::colours_enabled() { Self::Coloured } else { Self::Plain }
    }

    fn colour_style(self, colour: Color) -> Style {
        match self {
            Self::Coloured => Style::new().fg(colour),
            Self::Plain => Style::new(),
        }
    }

    /// A heading.
    pub fn title_line(self, text: String) -> Line<'static> {
        Line::styled(text, Modifier::BOLD)
    }

    /// A problem.
    pub fn problem_line(self, text: String) -> Line<'static> {
        Line::styled(text, self.colour_style(Color::Red).add_modifier(Modifier::BOLD))
    }

    /// A suggested command.
    pub fn command_line(self, text: String) -> Line<'static> {
        Line::styled(text, self.colour_style(Color::Cyan))
    }

    /// The last line.
    pub fn footer_line(self, text: String) -> Line<'static> {
        Line::styled(text, Modifier::DIM)
    }

    /// A list row. The selected one is reversed over the whole width.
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

    /// How a node is shown.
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

    /// How a resource is shown.
    pub fn resource_style(self, resource: &ResourceReport, nodes: &[NodeReport]) -> Style {
        match resource.health(nodes).severity() {
            Severity::Critical => self.colour_style(Color::Red),
            Severity::Notice => self.colour_style(Color::Yellow),
            Severity::Ok => Style::new(),
        }
    }
}
