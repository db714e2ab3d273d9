//! The command line of `crm_simulate`.

use rota_scheduler::simulate::InjectedFailures;

use crate::args::{
    Args, FlagSpec, OptionValue::Flag, OptionValue::Unsupported, OptionValue::Value,
};
use crate::failure::{EXIT_BAD_DATA, EXIT_USAGE, Failure};

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("file", "x", &["xml-file"], Value),
    ("pipe", "p", &["xml-pipe"], Flag),
    ("live", "L", &["live-check"], Flag),
    ("run", "R", &["run"], Flag),
    ("simulate", "S", &["simulate"], Flag),
    ("in-place", "X", &["in-place"], Flag),
    ("scores", "s", &["show-scores"], Flag),
    ("utilization", "U", &["show-utilization"], Flag),
    ("quiet", "Q", &["quiet"], Flag),
    // `--pending` has no effect, because pending actions are always shown.
    ("pending", "j", &["pending"], Flag),
    ("date", "t", &["set-datetime", "set-date"], Value),
    ("node-up", "u", &["node-up"], Value),
    ("node-down", "d", &["node-down"], Value),
    ("node-fail", "f", &["node-fail"], Value),
    ("inject", "i", &["op-inject"], Value),
    ("op-fail", "F", &["op-fail"], Value),
    ("quorum", "q", &["quorum"], Value),
    ("grant", "g", &["ticket-grant"], Value),
    ("revoke", "r", &["ticket-revoke"], Value),
    ("standby", "b", &["ticket-standby"], Value),
    ("activate", "e", &["ticket-activate"], Value),
    ("save-input", "I", &["save-input"], Value),
    ("output", "O", &["save-output"], Value),
    ("graph", "G", &["save-graph"], Value),
    ("dot", "D", &["save-dotfile"], Value),
    ("profile", "P", &["profile", "test-dir"], Value),
    ("repeat", "N", &["repeat"], Value),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("text-fancy", "", &["text-fancy"], Flag),
    ("show-attrs", "A", &["show-attrs"], Flag),
    ("show-failcounts", "c", &["show-failcounts"], Flag),
    ("watchdog", "w", &["watchdog"], Value),
    (
        "all-actions",
        "a",
        &["all-actions"],
        Unsupported("the scheduler keeps only the actions of the transition"),
    ),
];

/// The parsed options.
#[derive(Debug, Default)]
pub struct SimulationRequest {
    /// The options as they were given.
    pub args: Args,
    /// The simulated current time from `--set-datetime`, in seconds since the Unix epoch.
    pub effective_time: Option<i64>,
    /// Operations that fail in simulation.
    pub injected_failures: InjectedFailures,
    /// The modifications to apply before scheduling.
    pub modifications: Vec<Modification>,
}

/// A simulated change to the cluster state, applied before the scheduler runs.
#[derive(Clone, Debug)]
pub enum Modification {
    /// A node comes online.
    NodeUp(String),
    /// A node shuts down gracefully.
    NodeDown(String),
    /// A node is lost.
    NodeFail(String),
    /// Sets `have-quorum`.
    Quorum(String),
    /// Sets `have-watchdog`.
    Watchdog(String),
    /// A ticket is granted.
    TicketGrant(String),
    /// A ticket is revoked.
    TicketRevoke(String),
    /// A ticket is put in standby.
    TicketStandby(String),
    /// A ticket is activated.
    TicketActivate(String),
    /// Injects an operation result, in the syntax of [`parse_operation_spec`].
    InjectOperation(String),
}

impl SimulationRequest {
    /// Reads the options.
    ///
    /// # Errors
    /// When there is no such option, or a value cannot be read.
    pub fn parse(argv: &[String]) -> Result<Self, Failure> {
        let args = Args::parse("crm_simulate", argv, OPTION_SPECS)?;
        if args.wants_xml() {
            return Err(tool_failure(
                EXIT_USAGE,
                "XML output is not supported: use --save-graph, or 'rota simulate --output-format json'",
            ));
        }
        let mut request = Self::default();
        for (key, value) in args.options() {
            let value = value.unwrap_or_default();
            let change: fn(String) -> Modification = match key {
                "node-up" => Modification::NodeUp,
                "node-down" => Modification::NodeDown,
                "node-fail" => Modification::NodeFail,
                "inject" => Modification::InjectOperation,
                "quorum" => Modification::Quorum,
                "watchdog" => Modification::Watchdog,
                "grant" => Modification::TicketGrant,
                "revoke" => Modification::TicketRevoke,
                "standby" => Modification::TicketStandby,
                "activate" => Modification::TicketActivate,
                "op-fail" => {
                    let failure = parse_operation_spec(value).ok_or_else(|| {
                        tool_failure(
                            EXIT_USAGE,
                            &format!(
                                "cannot read '{value}' as RESOURCE_OPERATION_INTERVAL@NODE=RC"
                            ),
                        )
                    })?;
                    request.injected_failures.push(failure);
                    continue;
                }
                "date" => {
                    let date = rota_cib::date::parse(value, &rota_settings::system_zone());
                    let date = date.ok_or_else(|| {
                        tool_failure(EXIT_USAGE, &format!("'{value}' is not a valid date"))
                    })?;
                    request.effective_time = Some(date);
                    continue;
                }
                _ => continue,
            };
            request.modifications.push(change(value.to_owned()));
        }
        request.args = args;
        Ok(request)
    }

    /// Whether the transition is executed in simulation.
    pub fn executes_transition(&self) -> bool {
        ["simulate", "in-place", "op-fail"].iter().any(|key| self.args.has(key))
    }

    /// Whether the scheduler must run.
    pub fn runs_scheduler(&self) -> bool {
        let keys = ["run", "scores", "utilization", "dot", "graph"];
        self.executes_transition() || keys.iter().any(|key| self.args.has(key))
    }
}

/// A failure prefixed with the tool's name.
pub fn tool_failure(code: u8, reason: &str) -> Failure {
    Failure::new(code, format!("crm_simulate: {reason}"))
}

/// The failure for unreadable input.
pub fn input_failure(reason: impl std::fmt::Display) -> Failure {
    tool_failure(EXIT_BAD_DATA, &reason.to_string())
}

/// Parses a specification such as `web_start_0@node1=1` into operation key, node and exit code.
pub fn parse_operation_spec(spec: &str) -> Option<(String, String, i32)> {
    let (key, rest) = spec.split_once('@')?;
    let (node, rc) = rest.rsplit_once('=')?;
    Some((key.to_owned(), node.to_owned(), rc.parse().ok()?))
}
