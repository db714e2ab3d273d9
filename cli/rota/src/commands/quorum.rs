//! `rota quorum device …` and `rota quorum unblock`.

use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::{Error, UserError};
use rota_protocol::quorum_device::DeviceHealth;
use rota_protocol::quorum_device::NewDeviceStore;
use rota_protocol::request::ClientRequest;

use super::stonith::{DEFAULT_FENCE_TIMEOUT, confirm};

/// The commands of this module.
pub(super) const COMMANDS: &[Command] = &[
    Command::new(
        "quorum device add",
        "model disk device=PATH | model net token=TOKEN",
        "Give a pair a tie-breaker: a blank shared disk, or an arbiter\n\n'rota arbiter token' prints the token.",
        add_device,
    ),
    Command::new("quorum device remove|delete", "", "Remove the tie-breaker", remove_device),
    Command::new(
        "quorum device status",
        "[--full]",
        "Show whether each node can use the tie-breaker",
        show_device,
    ),
    Command::new(
        "quorum unblock",
        "[--yes | --force]",
        "Continue without the nodes that this node is waiting for\n\nThey must be powered off. If one is still \
         running, this can corrupt data.",
        unblock,
    ),
    Command::new(
        "quorum expected-votes",
        "VOTES",
        "Succeed if the cluster expects this number of votes, which cannot be overridden",
        check_expected_votes,
    )
    .hidden(),
];

const EXPECTED_VOTES_ADVICE: &str = "the number of votes cannot be overridden. One of two nodes continues with 'rota \
         quorum unblock'. Otherwise start the missing nodes, or run 'rota cluster recover' if they are permanently lost";

/// Set-up scripts set the number that the cluster has anyway.
fn check_expected_votes(args: &CommandArgs<'_>) -> Result<(), Error> {
    let report = Client::connect().and_then(|mut client| client.status());
    let expected = report.map(|report| rota_crm_tools::expected_votes(&report));
    match (args.positionals(), expected) {
        ([votes], Ok(expected)) if votes.parse() == Ok(expected) => {
            out!("Nothing to do: the cluster expects that number of votes.");
            Ok(())
        }
        _ => {
            let (name, advice) =
                ("quorum expected-votes".to_owned(), EXPECTED_VOTES_ADVICE.to_owned());
            Err(UserError::NotHere { name, advice }.into())
        }
    }
}

fn add_device(args: &CommandArgs<'_>) -> Result<(), Error> {
    Client::connect()?.submit(&ClientRequest::AddQuorumDevice(parse_store(args.positionals())?))?;
    out!(
        "Both nodes can use the tie-breaker. It decides which node continues; that node still has to fence the other, \
         by a fence device or with stonith-watchdog-timeout."
    );
    Ok(())
}

fn parse_store(words: &[&str]) -> Result<NewDeviceStore, Error> {
    let usage = |text: &str| Err(Error::Usage(text.to_owned()));
    match words {
        ["model", "disk", option] => {
            match option.strip_prefix("device=").filter(|path| path.starts_with('/')) {
                Some(path) => Ok(NewDeviceStore::Disk(path.to_owned())),
                None => usage(
                    "give the disk's absolute path, which must be the same on both nodes: device=/dev/disk/by-id/ID",
                ),
            }
        }
        ["model", "net", options @ ..] if options.iter().any(|it| it.starts_with("host=")) => {
            usage(
                "Rota cannot use qnetd. Run 'systemctl enable --now rota-arbiter' and 'rota arbiter token ADDRESS' on that \
             host, and then the command that it prints here",
            )
        }
        ["model", "net", token] => {
            Ok(NewDeviceStore::ArbiterToken(token.trim_start_matches("token=").to_owned()))
        }
        _ => usage("give 'model disk device=PATH' or 'model net token=TOKEN'"),
    }
}

fn remove_device(args: &CommandArgs<'_>) -> Result<(), Error> {
    refuse_arguments(args)?;
    Client::connect()?.submit(&ClientRequest::QuorumDevice(None))?;
    out!("The tie-breaker is removed. Failover between two nodes now needs power fencing.");
    Ok(())
}

fn show_device(args: &CommandArgs<'_>) -> Result<(), Error> {
    refuse_arguments(args)?;
    let report = Client::connect()?.status()?;
    let tie_breaker = report
        .tie_breaker
        .ok_or_else(|| Error::Refused("the cluster has no tie-breaker".to_owned()))?;
    out!("Tie-breaker: {}", tie_breaker.store);
    for node in report.nodes.iter().map(|node| &node.name) {
        match tie_breaker.nodes.get(node) {
            Some(DeviceHealth::Failed(error)) => out!("  {node}: unusable: {error}"),
            Some(DeviceHealth::Claimed) => {
                out!("  {node}: usable; holds the claim until its peer has caught up")
            }
            Some(DeviceHealth::Usable) => out!("  {node}: usable"),
            None => out!("  {node}: unknown"),
        }
    }
    Ok(())
}

fn unblock(args: &CommandArgs<'_>) -> Result<(), Error> {
    refuse_arguments(args)?;
    let mut client = Client::connect()?;
    let report = client.status()?;
    let names: Vec<&str> = report.awaited_nodes.iter().map(|it| it.as_str()).collect();
    if names.is_empty() {
        let advice = if report.quorum {
            "it has quorum"
        } else {
            "'rota status' shows what it needs for quorum"
        };
        return Err(Error::Refused(format!(
            "this node is not waiting for a node that it could do without: {advice}"
        )));
    }
    let list = names.join(", ");
    if !args.has_option("--force") {
        if !report.is_awaited_node_wiped {
            names
                .iter()
                .try_for_each(|node| confirm::check_not_powered_on(&mut client, &report, node))?;
        }
        if !args.has_option("--yes") {
            return Err(Error::Refused(match report.is_awaited_node_wiped {
                true => format!(
                    "changes that only the lost Raft log of {list} had will be lost. Confirm with --yes"
                ),
                false => format!(
                    "resources that still run on {list} will run twice, and changes made there without this node will \
                     be set aside. After verifying that the power is off, confirm with --yes"
                ),
            }));
        }
    }
    for node in names {
        client.fence(node, "unblock", DEFAULT_FENCE_TIMEOUT)?;
    }
    out!(
        "This node continues without {list}. Do not start the cluster there while this node is down or unreachable: \
         it may not know that its state is outdated."
    );
    Ok(())
}

fn refuse_arguments(args: &CommandArgs<'_>) -> Result<(), Error> {
    args.positionals()
        .first()
        .map_or(Ok(()), |word| Err(Error::Usage(format!("unexpected argument '{word}'"))))
}
