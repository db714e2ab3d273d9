//! How agents misbehave.

/// A fault injected into an agent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AgentFault {
    /// It fails after doing part of its work, or none.
    Fail,
    /// It hangs until its timeout.
    Hang,
    /// It does its work but reports failure.
    Lie,
    /// It uses most of its timeout.
    Slow,
    /// It cannot be executed at all.
    Error,
    /// It reports success without doing anything.
    Pretend,
    /// It works, but a monitor reports the service as degraded.
    Degraded,
    /// A prerequisite is missing on this host, which it reports unless the service is running.
    Unfit,
    /// Its data shows that the service died while promoted. It reports that, and cannot repair it.
    Wrecked,
    /// It is not installed.
    Missing,
    /// It reports invalid parameters and does nothing.
    Blind,
    /// It checks at once, but uses most of its timeout to report "not running".
    Hasty,
}
