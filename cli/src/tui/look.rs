//! Colours of the live view. Every state is also shown as text.

use ratatui::style::{Color, Modifier, Style};
use ratatui::text::Line;
use rota_status::{NodeCondition, NodeReport, ResourceReport, Severity};

/// Whether there are colours.
#[derive(Clone, Copy)]
pub enum Look {
    /// With colours.
    Coloured,
    /// Only bold and reversed text (`NO_COLOR`, <https://no-color.org>).
    Plain,
}

impl Look {
    /// The style that the environment selects.
    pub fn wanted() -> Self {
        if crate::output::has_colours() { Self::Coloured } else { Self::Plain }
    }

    fn in_colour(self, colour: Color) -> Style {
        match self {
            Self::Coloured => Style::new().fg(colour),
            Self::Plain => Style::new(),
        }
    }

    /// A heading.
    pub fn title(self, text: String) -> Line<'static> {
        Line::styled(text, Modifier::BOLD)
    }

    /// A problem.
    pub fn bad(self, text: String) -> Line<'static> {
        Line::styled(text, self.in_colour(Color::Red).add_modifier(Modifier::BOLD))
    }

    /// A suggested command.
    pub fn command(self, text: String) -> Line<'static> {
        Line::styled(text, self.in_colour(Color::Cyan))
    }

    /// The last line.
    pub fn foot(self, text: String) -> Line<'static> {
        Line::styled(text, Modifier::DIM)
    }

    /// A list row. The selected one is reversed over the whole width.
    pub fn row(self, text: String, style: Style, is_chosen: bool, width: usize) -> Line<'static> {
        match is_chosen {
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
    pub fn of_node(self, node: &NodeReport) -> Style {
        match node.state {
            _ if node.is_well() => Style::new(),
            NodeCondition::Unclean => self.in_colour(Color::Red),
            NodeCondition::Online
            | NodeCondition::Standby
            | NodeCondition::Maintenance
            | NodeCondition::Pending
            | NodeCondition::Offline => self.in_colour(Color::Yellow),
        }
    }

    /// How a resource is shown.
    pub fn of_resource(self, resource: &ResourceReport, nodes: &[NodeReport]) -> Style {
        match resource.health(nodes).severity() {
            Severity::Critical => self.in_colour(Color::Red),
            Severity::Notice => self.in_colour(Color::Yellow),
            Severity::Ok => Style::new(),
        }
    }
}
