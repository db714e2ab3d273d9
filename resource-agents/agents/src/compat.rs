//! Items that only earlier releases used. New code must not use them.

use std::process::ExitCode;

use rota_instance::OcfCode;

/// The exit codes of OCF 1.1, section "Exit status codes".
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Code {
    /// Success. For a monitor: running and not promoted.
    Success = 0,
    /// A failure that may not recur on a retry or on another node.
    Generic = 1,
    /// A parameter is invalid on this node.
    Arguments = 2,
    /// This agent has no such action.
    Unimplemented = 3,
    /// Insufficient permissions.
    Permission = 4,
    /// A program or library is missing here.
    NotInstalled = 5,
    /// A parameter is invalid on every node.
    Configured = 6,
    /// It is cleanly stopped.
    NotRunning = 7,
    /// It runs and is promoted.
    RunningPromoted = 8,
    /// It is promoted and does not work.
    FailedPromoted = 9,
    /// Running but degraded. This does not cause a restart.
    Degraded = 190,
    /// Promoted but degraded.
    DegradedPromoted = 191,
}

impl From<Code> for ExitCode {
    fn from(code: Code) -> Self {
        Self::from(code as u8)
    }
}

impl From<Code> for OcfCode {
    fn from(code: Code) -> Self {
        Self::parse(code as i32)
    }
}

impl From<OcfCode> for Code {
    fn from(code: OcfCode) -> Self {
        match code {
            OcfCode::Success => Self::Success,
            OcfCode::Error => Self::Generic,
            OcfCode::InvalidParameter => Self::Arguments,
            OcfCode::Unimplemented => Self::Unimplemented,
            OcfCode::InsufficientPrivileges => Self::Permission,
            OcfCode::NotInstalled => Self::NotInstalled,
            OcfCode::NotConfigured => Self::Configured,
            OcfCode::NotRunning => Self::NotRunning,
            OcfCode::Promoted => Self::RunningPromoted,
            OcfCode::FailedPromoted => Self::FailedPromoted,
            OcfCode::Degraded => Self::Degraded,
            OcfCode::DegradedPromoted => Self::DegradedPromoted,
        }
    }
}

pub(crate) mod root_aliases {
    pub use crate::{
        cmdline_matcher as instance, data_marker as mark, node_attributes as peers,
        state_file as note,
    };
}

pub(crate) mod cmdline_matcher_aliases {
    pub use crate::cmdline_matcher::CmdlineMatcher as Instance;
}

pub(crate) mod data_marker_aliases {
    pub use crate::data_marker::{DataMarker as Mark, DataState as Known};
}

pub(crate) mod galera_aliases {
    pub use crate::galera::parse_progress as progress;
}

pub(crate) mod node_attributes_aliases {
    pub use crate::node_attributes::{
        clear_promotion_score as withdraw, clear_score_before_stop as withdraw_soon,
        cluster_nodes as nodes, delete_attribute as unsay, delete_before_stop as unsay_soon,
        log_and_ignore as not_needed, query_all_nodes as words, set_attribute as say,
        set_promotion_score as offer,
    };
}

pub(crate) mod ocf_aliases {
    pub use crate::ocf::{
        AgentCall as Call, AgentMetadata as Meta, ParameterType as Kind, ResourceState as State,
    };
}

pub(crate) mod process_aliases {
    pub use crate::process::{
        WorkdirMatcher as Home, run_checked as done, shutdown_grace as patience,
        spawn_detached as launch, terminate as end,
    };
}

pub(crate) mod program_aliases {
    pub use crate::program::{ProgramOutput as Ended, spawn_background_task as begin};
}

pub(crate) mod state_file_aliases {
    pub use crate::state_file::StateFile as Note;
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::ffi::OsStr;
    use std::path::{Path, PathBuf};
    use std::time::{Duration, SystemTime};

    use nix::sys::signal::Signal;

    use crate::cmdline_matcher::CmdlineMatcher;
    use crate::data_marker::DataMarker;
    use crate::ocf::{Action, AgentCall, AgentMetadata, Failure};
    use crate::process::{Process, WorkdirMatcher};
    use crate::state_file::StateFile;

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Action {
        pub const fn once(name: &'static str, timeout: u32) -> Self {
            Self::non_recurring(name, timeout)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl AgentCall {
        pub fn variable(&self, name: &str) -> Option<&str> {
            self.env_var(name)
        }

        pub fn is_after(&self, action: &str) -> bool {
            self.is_post_notify(action)
        }

        pub fn text(&self, name: &str) -> Option<&str> {
            self.param(name)
        }

        pub fn needed(&self, name: &str) -> Result<&str, Failure> {
            self.required_param(name)
        }

        pub fn integer(&self, name: &str) -> Result<Option<u64>, Failure> {
            self.integer_param(name)
        }

        pub fn boolean(&self, name: &str) -> Result<bool, Failure> {
            self.bool_param(name)
        }

        pub fn check(&self) -> Result<(), Failure> {
            self.validate_params()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl AgentMetadata {
        pub fn xml(&self) -> String {
            self.to_xml()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl CmdlineMatcher {
        pub fn end(&self, steps: &[(Signal, Duration)]) -> Result<(), Failure> {
            self.terminate(steps)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl DataMarker {
        pub fn beside(home: &Path, data_dir: PathBuf) -> Self {
            Self::next_to(home, data_dir)
        }

        pub fn check_disk(&self) -> Result<(), Failure> {
            self.check_disk_mounted()
        }

        pub fn missing(&self) -> Failure {
            self.data_missing_failure()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Failure {
        pub fn configured(reason: impl Into<String>) -> Self {
            Self::misconfigured(reason)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Process {
        pub fn line(&self) -> Vec<u8> {
            self.cmdline()
        }

        pub fn mentions(&self, arg: impl AsRef<OsStr>) -> bool {
            self.has_argument(arg)
        }

        pub fn executes(&self, program: &Path) -> bool {
            self.runs_program(program)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl StateFile {
        pub fn of(call: &AgentCall, agent: &str) -> Self {
            Self::for_resource(call, agent)
        }

        pub fn written(&self) -> Result<SystemTime, Failure> {
            self.modified_at()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl WorkdirMatcher {
        pub fn of(directory: &Path, user: &str, arg: String) -> Result<Self, Failure> {
            Self::new(directory, user, arg)
        }
    }
}
