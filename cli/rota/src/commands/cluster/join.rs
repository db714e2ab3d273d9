//! `rota cluster join LINE`: joins through the members that the token lists.

use std::io::Write as _;
use std::net::SocketAddr;
use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::time::Duration;

use rota_client::command;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_rpc::join::join_client::JoinClient;
use rota_rpc::join::{JoinReply, JoinRequest};
use rota_settings::{
    ANY_MEMBER, CertificateAuthority, DEFAULT_PORT, Identity, JoinToken, LinkKey, Member, Roster,
};
use rota_status::votes;
use rota_types::NodeId;
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint};

use super::destroy::PreviousMembership;
use super::{
    check_not_provisioned, initial_settings, link_order, links_from_args, node_name, start,
};

/// The commands of this module.
pub const COMMANDS: &[command::Command] = &[command::Command::new(
    "cluster join",
    "LINE [--node NAME] [--link ADDRESS]… [--witness] [--anew] [--if-needed] [--no-start] \
         [--config DIR]",
    "Join a cluster; LINE is a join token from 'rota cluster token'",
    join,
)];

/// `rota cluster join LINE`
///
/// # Errors
/// When this host is already in a cluster, or no member accepts it.
pub(super) fn join(args: &CommandArgs<'_>) -> Result<(), Error> {
    let config_dir = &rota_client::host::config_directory(args.value("--config"));
    let previous = args
        .has_option("--anew")
        .then(|| PreviousMembership::load(config_dir))
        .transpose()?
        .flatten();
    let is_repeat =
        previous.is_none() && args.has_option("--if-needed") && config_dir.is_provisioned();
    if previous.is_none() && !is_repeat {
        check_not_provisioned(config_dir)?;
    }
    let token = read_join_token(args)?;
    if is_repeat {
        return super::verify_existing_membership(
            config_dir,
            args,
            config_dir.authority()?.certificate.contains(token.ca_certificate.trim()),
        );
    }
    let node = node_name(args.value("--node"))?;
    let links = match &previous {
        Some(previous) if args.values("--link").is_empty() => previous.links(),
        Some(_) | None => links_from_args(args)?,
    };
    link_order::check_link_order(&links, &token.addresses)?;
    let (key, csr) = Identity::generate_csr()?;
    // Check write access first: joining consumes the token even if the result cannot be saved.
    config_dir.check_writable()?;
    let request = JoinRequest {
        secret: token.secret.to_vec(),
        name: node.clone(),
        links: links.iter().map(ToString::to_string).collect(),
        csr,
        witness: args.has_option("--witness"),
    };
    let reply = request_join(&token, &request)?;
    let link_key: [u8; 32] = reply.link_key.as_slice().try_into().map_err(|_| {
        Error::Refused(
            "could not join: the cluster's reply is invalid (its heartbeat encryption key has the wrong length)".to_owned(),
        )
    })?;
    let local_node = (NodeId(reply.node_id), node);
    let roster = roster_from_reply(&reply)?;
    // Use the cluster's link numbering.
    let local_member = roster.members.iter().find(|member| member.node_id == local_node.0);
    let links = local_member.map_or(links, |local_member| local_member.links.clone());
    let mut settings = initial_settings(config_dir, &reply.cluster_name, local_node, links, false);
    settings.key_number = reply.key_number;
    let settings = previous
        .map_or(Ok(settings.clone()), |previous| previous.replace_with(config_dir, settings))?;
    let authority = CertificateAuthority {
        certificate: reply.ca_certificate_pem.clone(),
        key: reply.ca_key_pem.clone(),
    };
    let identity = Identity { certificate: reply.certificate_pem.clone(), key };
    config_dir.provision(&settings, &authority, &identity, &LinkKey(link_key), &roster)?;
    out!("This host is node {} of cluster {}.", settings.node, settings.cluster);
    if request.witness && !reply.witness {
        return Err(witness_unsupported_error(&settings.node));
    }
    if let Some(hint) = votes::even_votes_warning(votes::odd_voter_count(roster.members.len())) {
        out!("{hint}");
    }
    if args.has_option("--no-start") { Ok(()) } else { start(config_dir) }
}

fn read_join_token(args: &CommandArgs<'_>) -> Result<JoinToken, Error> {
    let word = args.positionals().last().copied().ok_or_else(|| {
        Error::Usage("the join token is missing: get one with 'rota cluster token'".to_owned())
    })?;
    if word != "-" {
        return Err(reexec_with_stdin_token(word));
    }
    let token: JoinToken = rota_client::host::input::read_text("-")
        .map_err(|error| Error::File(format!("could not read the join token: {error}")))?
        .parse()?;
    Ok(token)
}

fn witness_unsupported_error(node: &impl std::fmt::Display) -> Error {
    Error::Refused(format!(
        "this host joined as a full node, not as a witness, because the cluster runs an older Rota without \
             witness support. The daemon was not started. To keep resources off this host, run 'rota node standby \
             {node}' on an existing node before you start the cluster here. For a real witness, remove this host, \
             upgrade the cluster, and join again"
    ))
}

/// Re-executes the command with the token on standard input, because any local user can read arguments. Returns only on
/// failure.
fn reexec_with_stdin_token(token: &str) -> Error {
    let reexec = || -> std::io::Result<std::convert::Infallible> {
        let (read, mut write) = std::io::pipe()?;
        // The token fits in the pipe buffer, so this cannot block.
        write.write_all(token.as_bytes())?;
        drop(write);
        let mut words = std::env::args_os();
        let name = words.next().unwrap_or_default();
        let words = words.map(|word| if word == token { "-".into() } else { word });
        let mut command = Command::new(std::env::current_exe()?);
        Err(command.arg0(name).args(words).stdin(read).exec())
    };
    match reexec() {
        Err(error) => Error::File(format!(
            "could not run 'rota cluster join' with the token on standard input: {error}"
        )),
        Ok(never) => match never {},
    }
}

fn roster_from_reply(reply: &JoinReply) -> Result<Roster, Error> {
    let members = reply
        .members
        .iter()
        .map(|member| {
            let links = member.links.iter().map(|l| l.parse()).collect::<Result<_, _>>();
            Ok(Member {
                node_id: NodeId(member.node_id),
                name: member.name.clone(),
                links: links.map_err(|_| {
                    Error::Refused(format!("node {} has an invalid address", member.name))
                })?,
            })
        })
        .collect::<Result<_, Error>>()?;
    Ok(Roster { members })
}

/// Sends the join request to each member in turn, trusting only the CA that the token identifies.
fn request_join(token: &JoinToken, request: &JoinRequest) -> Result<JoinReply, Error> {
    let runtime = rota_client::host::runtime::current_thread_runtime().map_err(|error| {
        Error::File(format!("could not initialise networking for this command: {error}"))
    })?;
    let mut failures = Vec::new();
    for address in &token.addresses {
        match runtime.block_on(request_join_at(*address, token, request)) {
            Ok(reply) => return Ok(reply),
            Err(status) if status.code() == tonic::Code::Unavailable => {
                failures.push(format!("{address}: {}", status.message()));
            }
            Err(status) => return Err(Error::Refused(status.message().to_owned())),
        }
    }
    Err(Error::NoDaemon(format!(
        "no member can be reached: {}. Is TCP port {DEFAULT_PORT} open between the hosts, and UDP \
         too?",
        failures.join("; ")
    )))
}

async fn request_join_at(
    address: SocketAddr,
    token: &JoinToken,
    request: &JoinRequest,
) -> Result<JoinReply, tonic::Status> {
    let unavailable = |error: tonic::transport::Error| {
        let mut deepest: &dyn std::error::Error = &error;
        while let Some(source) = deepest.source() {
            deepest = source;
        }
        tonic::Status::unavailable(deepest.to_string())
    };
    let tls = ClientTlsConfig::new()
        .ca_certificate(Certificate::from_pem(&token.ca_certificate))
        .domain_name(ANY_MEMBER);
    let channel = Endpoint::from_shared(format!("https://{address}"))
        .and_then(|endpoint| endpoint.tls_config(tls.timeout(Duration::from_secs(3))))
        .map_err(unavailable)?
        .connect_timeout(Duration::from_secs(3))
        .connect()
        .await
        .map_err(unavailable)?;
    Ok(JoinClient::new(channel).join(request.clone()).await?.into_inner())
}
