//! `rota arbiter …`: the tie-breaker service for pairs, on a host outside their clusters.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;

use rota_client::command::Command;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_tiebreaker::arbiter::{Arbiter, DEFAULT_DIRECTORY, DEFAULT_PORT, issue_token};
use tokio::net::TcpListener;

/// The commands of this module.
pub(super) const COMMANDS: &[Command] = &[
    Command::new(
        "arbiter serve",
        "[ADDRESS[:PORT]] [--directory DIR]",
        "Run an arbiter in the foreground, as rota-arbiter.service does\n\nBy default it listens on port 7611 of all \
         addresses.",
        serve,
    ),
    Command::new(
        "arbiter token",
        "HOST[:PORT] [--directory DIR]",
        "Print a command with which one pair can start using this arbiter\n\nHOST is the address at which the pair \
         reaches this host. The token is valid for an hour.",
        print_token,
    ),
];

fn directory<'a>(args: &CommandArgs<'a>) -> &'a Path {
    Path::new(args.value("--directory").unwrap_or(DEFAULT_DIRECTORY))
}

fn socket_address(text: &str) -> Option<SocketAddr> {
    text.parse().ok().or_else(|| Some((text.parse::<IpAddr>().ok()?, DEFAULT_PORT).into()))
}

fn serve(args: &CommandArgs<'_>) -> Result<(), Error> {
    let addresses: Vec<SocketAddr> = match args.positionals() {
        // The IPv6 socket accepts IPv4 too, unless the host has no IPv6.
        [] => vec![
            (Ipv6Addr::UNSPECIFIED, DEFAULT_PORT).into(),
            (Ipv4Addr::UNSPECIFIED, DEFAULT_PORT).into(),
        ],
        [text] => vec![
            socket_address(text)
                .ok_or_else(|| Error::Usage(format!("'{text}' is not an IP address")))?,
        ],
        [_, surplus, ..] => return Err(Error::Usage(format!("unexpected argument '{surplus}'"))),
    };
    let arbiter =
        Arbiter::open(directory(args)).map_err(|error| Error::Refused(error.to_string()))?;
    let failure = |error: std::io::Error| {
        Error::Refused(format!("could not listen on {}: {error}", addresses[0]))
    };
    tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(failure)?.block_on(
        async {
            let listener = TcpListener::bind(addresses.as_slice()).await.map_err(failure)?;
            eprintln!("the arbiter listens on {}", listener.local_addr().map_err(failure)?);
            arbiter.serve(listener).await.map_err(|error| Error::Refused(error.to_string()))
        },
    )
}

fn print_token(args: &CommandArgs<'_>) -> Result<(), Error> {
    let address = match args.positionals() {
        [text] => host_and_port(text),
        _ => None,
    };
    let address = address.ok_or_else(|| {
        Error::Usage("give the address or name at which the pair reaches this host".to_owned())
    })?;
    let token = issue_token(directory(args), &address, rota_client::host::clock::now());
    out!(
        "rota quorum device add model net token={}",
        token.map_err(|error| Error::Refused(error.to_string()))?
    );
    Ok(())
}

/// Adds the default port to an IP address or a host name that has none.
fn host_and_port(text: &str) -> Option<String> {
    if let Some(address) = socket_address(text) {
        return Some(address.to_string())
            .filter(|_| !address.ip().is_unspecified() && address.port() != 0);
    }
    let (host, port) = match text.split_once(':') {
        Some((host, port)) => (host, port.parse::<std::num::NonZeroU16>().ok()?.get()),
        None => (text, DEFAULT_PORT),
    };
    let is_name = !host.is_empty()
        && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-".contains(&byte));
    is_name.then(|| format!("{host}:{port}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_gets_the_default_port_and_other_text_is_refused() {
        for (text, expected) in [
            ("10.0.0.1", "10.0.0.1:7611"),
            ("fd00::1", "[fd00::1]:7611"),
            ("a.example:99", "a.example:99"),
        ] {
            assert_eq!(host_and_port(text).as_deref(), Some(expected));
        }
        for text in ["", "0.0.0.0", "a:0", "a:b", "a/b", "a\nb", "https://a"] {
            assert_eq!(host_and_port(text), None, "{text:?}");
        }
    }
}
