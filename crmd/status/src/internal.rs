//! The status as the workspace uses it. It is not public API, and changes between releases.

pub use crate::failure_detection::{
    DetectionTimeSource, FailureDetection, FenceRaceTiming, Interruptions, Margin,
    RecordedInterruption, WatchdogTiming,
};
pub use crate::report::Status;
pub use crate::services::ServiceReport;
