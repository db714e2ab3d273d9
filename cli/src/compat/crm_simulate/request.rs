//! The command line of `crm_simulate`.

use rota_policy::simulate::Failures;

use crate::compat::args::{Args, Spec, Takes::Nothing, Takes::Refused, Takes::Value};
use crate::compat::fail::{DATA, Failure, USAGE};

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("file", "x", &["xml-file"], Value),
    ("pipe", "p", &["xml-pipe"], Nothing),
    ("live", "L", &["live-check"], Nothing),
    ("run", "R", &["run"], Nothing),
    ("simulate", "S", &["simulate"], Nothing),
    ("in-place", "X", &["in-place"], Nothing),
    ("scores", "s", &["show-scores"], Nothing),
    ("utilization", "U", &["show-utilization"], Nothing),
    ("quiet", "Q", &["quiet"], Nothing),
    // Pending actions are always shown.
    ("pending", "j", &["pending"], Nothing),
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
    ("text-fancy", "", &["text-fancy"], Nothing),
    ("show-attrs", "A", &["show-attrs"], Nothing),
    ("show-failcounts", "c", &["show-failcounts"], Nothing),
    ("watchdog", "w", &["watchdog"], Value),
    (
        "all-actions",
        "a",
        &["all-actions"],
        Refused("the scheduler keeps only the actions of the transition"),
    ),
];

/// The parsed options.
#[derive(Debug, Default)]
pub struct Request {
    /// The options as they were given.
    pub args: Args,
    /// The time to take for now, in seconds since 1970.
    pub at: Option<i64>,
    /// Operations that fail in simulation.
    pub failures: Failures,
    /// The modifications to apply before scheduling.
    pub changes: Vec<Change>,
}

/// A modification of the state before planning.
#[derive(Clone, Debug)]
pub enum Change {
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
    /// Injects an operation result, in the syntax of [`spec_of`].
    Inject(String),
}

impl Request {
    /// Reads the options.
    ///
    /// # Errors
    /// When there is no such option, or a value cannot be read.
    pub fn parse(words: &[String]) -> Result<Self, Failure> {
        let args = Args::parse("crm_simulate", words, SPECS)?;
        if args.wants_xml() {
            return Err(wrong(
                USAGE,
                "XML output is not supported: use --save-graph, or 'rota simulate --output-format json'",
            ));
        }
        let mut request = Self::default();
        for (key, value) in args.each() {
            let value = value.unwrap_or_default();
            let change: fn(String) -> Change = match key {
                "node-up" => Change::NodeUp,
                "node-down" => Change::NodeDown,
                "node-fail" => Change::NodeFail,
                "inject" => Change::Inject,
                "quorum" => Change::Quorum,
                "watchdog" => Change::Watchdog,
                "grant" => Change::TicketGrant,
                "revoke" => Change::TicketRevoke,
                "standby" => Change::TicketStandby,
                "activate" => Change::TicketActivate,
                "op-fail" => {
                    let failure = spec_of(value).ok_or_else(|| {
                        wrong(
                            USAGE,
                            &format!(
                                "cannot read '{value}' as RESOURCE_OPERATION_INTERVAL@NODE=RC"
                            ),
                        )
                    })?;
                    request.failures.push(failure);
                    continue;
                }
                "date" => {
                    let date = rota_cib::date::parse(value, &rota_settings::system_zone());
                    let date = date
                        .ok_or_else(|| wrong(USAGE, &format!("'{value}' is not a valid date")))?;
                    request.at = Some(date);
                    continue;
                }
                _ => continue,
            };
            request.changes.push(change(value.to_owned()));
        }
        request.args = args;
        Ok(request)
    }

    /// Whether the transition is executed in simulation.
    pub fn simulates(&self) -> bool {
        ["simulate", "in-place", "op-fail"].iter().any(|key| self.args.has(key))
    }

    /// Whether the scheduler must run.
    pub fn plans(&self) -> bool {
        let asks = ["run", "scores", "utilization", "dot", "graph"];
        self.simulates() || asks.iter().any(|key| self.args.has(key))
    }
}

/// A failure prefixed with the tool's name.
pub fn wrong(code: u8, why: &str) -> Failure {
    Failure::new(code, format!("crm_simulate: {why}"))
}

/// The failure for unreadable input.
pub fn unreadable(why: impl std::fmt::Display) -> Failure {
    wrong(DATA, &why.to_string())
}

/// `web_start_0@node1=1`: an operation, where it runs, its exit code.
pub fn spec_of(spec: &str) -> Option<(String, String, i32)> {
    let (key, rest) = spec.split_once('@')?;
    let (node, rc) = rest.rsplit_once('=')?;
    Some((key.to_owned(), node.to_owned(), rc.parse().ok()?))
}
