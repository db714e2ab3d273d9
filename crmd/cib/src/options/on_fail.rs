//! The values of `on-fail`.

/// The configured response to a failed operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailurePolicy {
    /// Treat the operation as successful.
    Ignore,
    /// Run no further operations on the resource.
    Block,
    /// Demote the instance without stopping it.
    Demote,
    /// Stop the resource until a cleanup.
    Stop,
    /// Stop the resource and start it again.
    Restart,
    /// Put the node in standby.
    Standby,
    /// Fence the node.
    Fence,
    /// Restart the resource's container.
    RestartContainer,
    /// Move the resource off the node. Obsolete, so validation warns about it.
    Ban,
}

impl FailurePolicy {
    const CHOICES: [Self; 8] = [
        Self::Ignore,
        Self::Block,
        Self::Demote,
        Self::Stop,
        Self::Restart,
        Self::Standby,
        Self::Fence,
        Self::RestartContainer,
    ];

    /// The values that validation accepts.
    pub(super) const NAMES: [&str; Self::CHOICES.len()] = {
        let (mut names, mut index) = ([""; Self::CHOICES.len()], 0);
        while index < names.len() {
            names[index] = Self::CHOICES[index].as_str();
            index += 1;
        }
        names
    };

    /// Parses a current or obsolete value, ignoring case.
    pub fn parse(text: &str) -> Option<Self> {
        let obsolete = [("nothing", Self::Ignore), ("migrate", Self::Ban), ("ban", Self::Ban)];
        let mut all = Self::NAMES.into_iter().zip(Self::CHOICES).chain(obsolete);
        all.find(|(name, _)| name.eq_ignore_ascii_case(text)).map(|(_, policy)| policy)
    }

    /// The canonical spelling.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Ignore => "ignore",
            Self::Block => "block",
            Self::Demote => "demote",
            Self::Stop => "stop",
            Self::Restart => "restart",
            Self::Standby => "standby",
            Self::Fence => "fence",
            Self::RestartContainer => "restart-container",
            Self::Ban => "ban",
        }
    }
}
