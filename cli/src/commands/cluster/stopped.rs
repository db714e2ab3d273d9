//! Makes `rota cluster stop` idempotent on a stopped host.

use rota_settings::{Seen, marks};

use super::hosts::{self, Meant};
use super::{daemon, remote};
use crate::args::Words;
use crate::client::socket_path;
use crate::error::Error;
use crate::host::directory;

/// Whether the daemon has exited and left no resources running. False after a crash.
pub(super) fn is_so_here() -> bool {
    let socket = socket_path();
    // The socket is in the run directory.
    socket.parent().is_some_and(marks::is_idle) && !daemon::runs_on(&socket)
}

/// Reports that this node is stopped, and checks other named hosts over ssh: a closed port does not prove a clean stop.
///
/// # Errors
/// When one of them is running, since only a member can stop others, or is unreachable.
pub(super) fn say(words: &Words<'_>) -> Result<(), Error> {
    let place = directory(None);
    let is_about_others = !words.words().is_empty() || words.has("--all") && place.is_provisioned();
    let others = if is_about_others {
        let (own, known) = hosts::members(&place)?;
        Meant::by(words, &own, &known)?.others
    } else {
        Vec::new()
    };
    let members = place.roster()?.members;
    let mut others_known = members.iter().filter(|member| others.contains(&member.name));
    if let Some(up) = others_known.find(|member| member.look() != Seen::Ended) {
        return Err(Error::NoDaemon(format!(
            "cannot stop node {} from here, because the cluster has already been stopped on this host: run the \
             command on that node, or on another running node",
            up.name
        )));
    }
    out!("This node has already left the cluster.");
    let asks = ["cluster", "stop"];
    remote::report(&remote::everywhere(&others, &asks), &asks)
}
