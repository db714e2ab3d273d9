//! `rota cluster join LINE`: joins through the members that the token lists.

use std::io::Write as _;
use std::net::SocketAddr;
use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::time::Duration;

use rota_ids::NodeId;
use rota_settings::{
    ANY_MEMBER, Authority, DEFAULT_PORT, Identity, JoinLine, LinkKey, Member, Roster,
};
use rota_status::votes;
use rota_wire::join::join_client::JoinClient;
use rota_wire::join::{JoinReply, JoinRequest};
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint};

use super::destroy::Former;
use super::{given_links, node_name, order, refuse_second_cluster, settings, start};
use crate::args;
use crate::args::Words;
use crate::error::Error;

/// The commands of this module.
pub const COMMANDS: &[args::Command] = &[args::Command::new(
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
pub(super) fn join(options: &Words<'_>) -> Result<(), Error> {
    let place = &crate::host::directory(options.value("--config"));
    let former = options.has("--anew").then(|| Former::of(place)).transpose()?.flatten();
    let is_repeat = former.is_none() && options.has("--if-needed") && place.is_provisioned();
    if former.is_none() && !is_repeat {
        refuse_second_cluster(place)?;
    }
    let word = options.words().last().copied().ok_or_else(|| {
        Error::Usage("the join token is missing: get one with 'rota cluster token'".to_owned())
    })?;
    if word != "-" {
        return Err(take_by_standard_input(word));
    }
    let line: JoinLine = crate::host::input::text("-")
        .map_err(|error| Error::File(format!("could not read the join token: {error}")))?
        .parse()?;
    if is_repeat {
        return super::keep_membership(
            place,
            options,
            place.authority()?.certificate.contains(line.ca_certificate.trim()),
        );
    }
    let node = node_name(options.value("--node"))?;
    let links = match &former {
        Some(former) if options.values("--link").is_empty() => former.links(),
        Some(_) | None => given_links(options)?,
    };
    order::refuse_crossed(&links, &line.addresses)?;
    let (key, csr) = Identity::request()?;
    // Check write access first: joining consumes the token even if the result cannot be saved.
    place.try_out()?;
    let request = JoinRequest {
        secret: line.secret.to_vec(),
        name: node.clone(),
        links: links.iter().map(ToString::to_string).collect(),
        csr,
        witness: options.has("--witness"),
    };
    let reply = ask_to_join(&line, &request)?;
    let link_key: [u8; 32] = reply.link_key.as_slice().try_into().map_err(|_| {
        Error::Refused(
            "could not join: the cluster's reply is invalid (its heartbeat encryption key has the wrong length)".to_owned(),
        )
    })?;
    let me = (NodeId(reply.node_id), node);
    let roster = roster(&reply)?;
    // Use the cluster's link numbering.
    let own = roster.members.iter().find(|member| member.node_id == me.0);
    let links = own.map_or(links, |own| own.links.clone());
    let mut settings = settings(place, &reply.cluster_name, me, links, false);
    settings.key_number = reply.key_number;
    let settings =
        former.map_or(Ok(settings.clone()), |former| former.give_way(place, settings))?;
    let authority =
        Authority { certificate: reply.ca_certificate_pem.clone(), key: reply.ca_key_pem.clone() };
    let identity = Identity { certificate: reply.certificate_pem.clone(), key };
    place.provision(&settings, &authority, &identity, &LinkKey(link_key), &roster)?;
    out!("This host is node {} of cluster {}.", settings.node, settings.cluster);
    if request.witness && !reply.witness {
        return Err(joined_as_full_node(&settings.node));
    }
    if let Some(hint) = votes::even(votes::voters(roster.members.len())) {
        out!("{hint}");
    }
    if options.has("--no-start") { Ok(()) } else { start(place) }
}

fn joined_as_full_node(node: &impl std::fmt::Display) -> Error {
    Error::Refused(format!(
        "this host joined as a full node, not as a witness, because the cluster runs an older Rota without \
             witness support. The daemon was not started. To keep resources off this host, run 'rota node standby \
             {node}' on an existing node before you start the cluster here. For a real witness, remove this host, \
             upgrade the cluster, and join again"
    ))
}

/// Re-executes the command with the token on standard input, because any local user can read arguments. Returns only on
/// failure.
fn take_by_standard_input(line: &str) -> Error {
    let begin = || -> std::io::Result<std::convert::Infallible> {
        let (read, mut write) = std::io::pipe()?;
        // The token fits in the pipe buffer, so this cannot block.
        write.write_all(line.as_bytes())?;
        drop(write);
        let mut words = std::env::args_os();
        let name = words.next().unwrap_or_default();
        let words = words.map(|word| if word == line { "-".into() } else { word });
        let mut anew = Command::new(std::env::current_exe()?);
        Err(anew.arg0(name).args(words).stdin(read).exec())
    };
    match begin() {
        Err(error) => Error::File(format!(
            "could not run 'rota cluster join' with the token on standard input: {error}"
        )),
        Ok(never) => match never {},
    }
}

fn roster(reply: &JoinReply) -> Result<Roster, Error> {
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

/// Tries each member in turn, trusting only the CA that the token identifies.
fn ask_to_join(line: &JoinLine, request: &JoinRequest) -> Result<JoinReply, Error> {
    let runtime = crate::host::runtime::here().map_err(|error| {
        Error::File(format!("could not initialise networking for this command: {error}"))
    })?;
    let mut failures = Vec::new();
    for address in &line.addresses {
        match runtime.block_on(knock(*address, line, request)) {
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

async fn knock(
    address: SocketAddr,
    line: &JoinLine,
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
        .ca_certificate(Certificate::from_pem(&line.ca_certificate))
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
