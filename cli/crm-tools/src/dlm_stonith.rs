//! `dlm_stonith`: tells dlm_controld when it may recover the locks of a failed node.
//!
//! The answer comes from the instance table, which follows each node's boots: the locks are free once `ocf:rota:dlm`
//! is known to be inactive there. No clock is compared, and a node that Rota has already fenced is not fenced again.

use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use rota_cib::change::NewValue;
use rota_client::client::Client;
use rota_client::out;
use rota_rpc::admin::agent_nodes_reply::Activity;

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::failure::{EXIT_ERROR, EXIT_NOT_FOUND, EXIT_TIMEOUT, EXIT_USAGE, Failure, ToolResult};

/// The tool's options. `--active` is Rota's addition.
pub const OPTION_SPECS: &[FlagSpec] =
    &[("node", "n", &[], Value), ("fail-time", "t", &[], Value), ("active", "", &["active"], Flag)];

const AGENT: (&str, &str) = ("rota", "dlm");

/// A private attribute. Writing it proves that this node has quorum, and has applied all earlier changes.
const BARRIER_ATTRIBUTE: &str = "dlm-fence-request";

/// How long to wait for fencing, a probe or a start. dlm_controld repeats a failed call.
const TIMEOUT: Duration = Duration::from_secs(120);

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// How long dlm_controld may take to cancel this call, after the node has rejoined with a new boot.
const CANCEL_DELAY: Duration = Duration::from_secs(5);

/// How long a node without Corosync's quorum leaves the other side to fence first.
const MINORITY_DELAY: Duration = Duration::from_secs(15);

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("dlm_stonith", argv, OPTION_SPECS)?;
    if args.has("active") {
        for node in Client::connect()?.agent_nodes(AGENT)? {
            if matches!(node.activity(), Activity::Starting | Activity::Active | Activity::Unclean)
            {
                out!("{} {}", node.id, node.name);
            }
        }
        return Ok(());
    }
    let input = || std::io::read_to_string(std::io::stdin()).unwrap_or_default();
    let id = args.value("node").map_or_else(|| node_in_request(&input()), |text| text.parse().ok());
    let usage = "dlm_stonith: give a node ID, with -n ID or as node=ID on standard input";
    await_inactivity(id.ok_or_else(|| Failure::new(EXIT_USAGE, usage))?)
}

fn node_in_request(request: &str) -> Option<u32> {
    request.lines().find_map(|line| line.strip_prefix("node="))?.trim().parse().ok()
}

fn await_inactivity(id: u32) -> ToolResult {
    let mut client = Client::connect()?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos();
    let local = client.status()?.via;
    client.set_private_attribute(
        local.as_str(),
        BARRIER_ATTRIBUTE,
        &NewValue::Set(now.to_string().into()),
    )?;
    let began = Instant::now();
    let mut fence_at = if lacks_corosync_quorum() { began + MINORITY_DELAY } else { began };
    loop {
        let node = client.agent_nodes(AGENT)?.into_iter().find(|it| it.id == id);
        let unknown = || {
            Failure::new(
                EXIT_NOT_FOUND,
                format!("dlm_stonith: no node has the ID {id}; generate corosync.conf again"),
            )
        };
        let node = node.ok_or_else(unknown)?;
        let is_overdue = began.elapsed() >= TIMEOUT;
        let needs_fencing = match node.activity() {
            Activity::Inactive => return Ok(()),
            Activity::Unclean if is_overdue => {
                return Err(Failure::new(
                    EXIT_TIMEOUT,
                    format!("dlm_stonith: {} is not fenced yet", node.name),
                ));
            }
            Activity::Unclean => false,
            Activity::Active => Instant::now() >= fence_at,
            Activity::Starting | Activity::Unknown => {
                fence_at = fence_at.max(Instant::now() + CANCEL_DELAY);
                is_overdue
            }
        };
        if needs_fencing {
            let failed = |error| {
                Failure::new(
                    EXIT_ERROR,
                    format!("dlm_stonith: could not fence {}: {error}", node.name),
                )
            };
            return client.fence(&node.name, "reboot", TIMEOUT).map(drop).map_err(failed);
        }
        sleep(POLL_INTERVAL);
    }
}

/// Asks Corosync's own tool, which Rota's replacement precedes in `PATH`.
fn lacks_corosync_quorum() -> bool {
    let mut tool = Command::new("/usr/sbin/corosync-quorumtool");
    tool.arg("-s")
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .status()
        .is_ok_and(|it| it.code() == Some(2))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_target_is_the_node_line_of_the_request() {
        assert_eq!(node_in_request("fail_time=17\nnode=2\nnodeid=3\n"), Some(2));
        for request in ["", "node=\n", "node=n2\n", "node=-1\n", "fail_time=17\n"] {
            assert_eq!(node_in_request(request), None, "{request:?}");
        }
    }
}
