//! How agents misbehave.

/// What the next run of an agent will do instead of its work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trick {
    /// It fails, and has done its work half or not at all.
    Fail,
    /// It hangs until its time runs out.
    Hang,
    /// It does its work and says that it failed.
    Lie,
    /// It needs most of its time.
    Slow,
    /// It cannot be executed at all.
    Error,
    /// It says that all is well and has done nothing.
    Pretend,
    /// It does its work; a monitor says that the service works, and not well.
    Degraded,
    /// What it needs is not on this host: where the service does not run it says so.
    Unfit,
    /// Its data say that it was promoted when it died. It finds that, and can do nothing about it.
    Wrecked,
    /// This host does not have it.
    Missing,
    /// It says that its parameters are wrong, and does nothing.
    Blind,
    /// It looks at once, and needs most of its time to say that it has found nothing.
    Hasty,
}
