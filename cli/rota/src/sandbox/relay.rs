//! Simulates the network links between sandbox hosts, using relays that can drop traffic.
//!
//! A relay listens on each host's advertised address, and forwards datagrams and connections to the address that the
//! host binds. Daemons send from their bound address, so the relay can identify both hosts and drop traffic on a cut
//! link. Connections over a cut link stall without closing, as with a real cable.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Write};
use std::net::SocketAddr;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use rota_client::out;
use rota_edit::error::Error;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpSocket, TcpStream, UdpSocket, UnixListener};
use tokio::sync::watch;

use super::layout::{Host, LINK_COUNT, Sandbox};

/// A buffer size that fits any UDP datagram.
const DATAGRAM_MAX: usize = 65_536;

/// How long the relay may take to answer a command.
const RELAY_TIMEOUT: Duration = Duration::from_secs(5);

/// Two hosts, the lower-numbered first, and the number of the link that is cut between them.
pub type LinkCut = (Host, Host, u8);

type LinkCuts = BTreeSet<LinkCut>;

/// The cut between two hosts on a link, in canonical order.
pub fn cut_between(a: Host, b: Host, link: u8) -> LinkCut {
    (a.min(b), a.max(b), link)
}

/// The cuts that isolate a host on the given links.
pub fn isolating_cuts(host: Host, links: &[u8]) -> Vec<LinkCut> {
    let others = Host::members_and_remotes(if host.is_remote() { 0 } else { Host::REMOTES_MAX })
        .filter(|other| *other != host);
    others.flat_map(|other| links.iter().map(move |link| cut_between(host, other, *link))).collect()
}

/// The path of the Unix socket on which the relay accepts commands.
fn control_socket(sandbox: &Sandbox) -> PathBuf {
    sandbox.dir().join("wires.sock")
}

/// Asks the relay which links are currently cut.
///
/// # Errors
/// When the relay does not answer.
pub fn current_cuts(sandbox: &Sandbox) -> Result<LinkCuts, Error> {
    send_command(sandbox, "list")
}

/// Cuts or restores the `affected` links, and returns all links that are now cut.
///
/// # Errors
/// When the relay does not answer.
pub fn set_cuts(sandbox: &Sandbox, is_cut: bool, affected: &[LinkCut]) -> Result<LinkCuts, Error> {
    let verb = if is_cut { "cut" } else { "mend" };
    let words: Vec<String> = affected.iter().map(format_cut).collect();
    send_command(sandbox, &format!("{verb} {}", words.join(" ")))
}

fn send_command(sandbox: &Sandbox, line: &str) -> Result<LinkCuts, Error> {
    let exchange = || -> std::io::Result<String> {
        let mut stream = UnixStream::connect(control_socket(sandbox))?;
        stream.set_read_timeout(Some(RELAY_TIMEOUT))?;
        stream.write_all(format!("{line}\n").as_bytes())?;
        let mut answer = String::new();
        BufReader::new(stream).read_line(&mut answer)?;
        Ok(answer)
    };
    let answer = exchange().map_err(|error| {
        Error::NoDaemon(format!(
            "the sandbox's network relay is not responding ({error}): is the sandbox running?"
        ))
    })?;
    Ok(answer.split_whitespace().filter_map(parse_cut).collect())
}

fn format_cut((a, b, link): &LinkCut) -> String {
    format!("{}-{}-{link}", a.0, b.0)
}

fn parse_cut(arg: &str) -> Option<LinkCut> {
    let mut parts = arg.split('-').map(str::parse::<u8>);
    let (a, b, link) = (parts.next()?.ok()?, parts.next()?.ok()?, parts.next()?.ok()?);
    Some(cut_between(Host(a), Host(b), link))
}

/// Runs the relays until killed. Prints "ready" once all of them are listening.
///
/// # Errors
/// When an address is taken.
pub fn run(sandbox: &Sandbox) -> Result<(), Error> {
    let relay_error =
        |error: std::io::Error| Error::File(format!("the sandbox's network relay failed: {error}"));
    nix::unistd::setsid().map_err(|error| relay_error(error.into()))?;
    let runtime = rota_client::host::runtime::current_thread_runtime();
    runtime.map_err(relay_error)?.block_on(serve(sandbox)).map_err(relay_error)
}

async fn serve(sandbox: &Sandbox) -> std::io::Result<()> {
    let (cuts, receiver) = watch::channel(LinkCuts::new());
    for host in sandbox.hosts() {
        for link in 0..LINK_COUNT {
            let endpoint = Arc::new(RelayEndpoint {
                sandbox: sandbox.clone(),
                host,
                link,
                cuts: receiver.clone(),
            });
            let udp = UdpSocket::bind(sandbox.advertised_addr(host, link)).await?;
            if host.is_remote() {
                tokio::spawn(endpoint.relay_network_checks(Arc::new(udp)));
                continue;
            }
            let tcp = TcpListener::bind(sandbox.advertised_addr(host, link)).await?;
            tokio::spawn(Arc::clone(&endpoint).relay_datagrams(udp));
            tokio::spawn(endpoint.relay_connections(tcp));
        }
    }
    let listener = UnixListener::bind(control_socket(sandbox))?;
    out!("ready");
    loop {
        let (stream, _) = listener.accept().await?;
        let (reader, mut writer) = stream.into_split();
        let mut line = String::new();
        let mut reader = tokio::io::BufReader::new(reader.take(4096));
        let read = reader.read_line(&mut line);
        if let Ok(Ok(_)) = tokio::time::timeout(RELAY_TIMEOUT, read).await {
            apply_command(&line, &cuts);
            let words: Vec<String> = cuts.borrow().iter().map(format_cut).collect();
            // The client may have disconnected.
            let _ = writer.write_all(format!("{}\n", words.join(" ")).as_bytes()).await;
        }
    }
}

fn apply_command(line: &str, cuts: &watch::Sender<LinkCuts>) {
    let mut words = line.split_whitespace();
    let verb = words.next();
    let affected: LinkCuts = words.filter_map(parse_cut).collect();
    match verb {
        Some("cut") => cuts.send_modify(|cuts| cuts.extend(affected)),
        Some("mend") => cuts.send_modify(|cuts| cuts.retain(|cut| !affected.contains(cut))),
        _ => {}
    }
}

/// The relay for one link of one host.
struct RelayEndpoint {
    sandbox: Sandbox,
    host: Host,
    link: u8,
    cuts: watch::Receiver<LinkCuts>,
}

impl RelayEndpoint {
    /// The cut that would block traffic from `from`; `None` if that is not a host.
    fn cut_for_sender(&self, from: SocketAddr) -> Option<LinkCut> {
        self.sandbox.host_by_ip(from.ip()).map(|other| cut_between(self.host, other, self.link))
    }

    async fn relay_datagrams(self: Arc<Self>, socket: UdpSocket) {
        let to = self.sandbox.bind_addr(self.host, self.link);
        let mut buffer = vec![0; DATAGRAM_MAX];
        loop {
            // Ignore receive errors, which stem from earlier datagrams sent to a powered-off host.
            let Ok((length, from)) = socket.recv_from(&mut buffer).await else { continue };
            let is_cut =
                self.cut_for_sender(from).is_some_and(|cut| self.cuts.borrow().contains(&cut));
            if let (false, Some(datagram)) = (is_cut, buffer.get(..length)) {
                let _ = socket.send_to(datagram, to).await;
            }
        }
    }

    /// Relays reachability checks to a remote node. A check does not identify its sender, so it is dropped only if the
    /// link is cut for all members.
    async fn relay_network_checks(self: Arc<Self>, socket: Arc<UdpSocket>) {
        let (to, relay_ip) = (
            self.sandbox.bind_addr(self.host, 0),
            self.sandbox.advertised_addr(self.host, self.link).ip(),
        );
        loop {
            let mut datagram = [0; 64];
            let Ok((length, from)) = socket.recv_from(&mut datagram).await else { continue };
            if isolating_cuts(self.host, &[self.link])
                .iter()
                .all(|cut| self.cuts.borrow().contains(cut))
            {
                continue;
            }
            let socket = Arc::clone(&socket);
            tokio::spawn(tokio::time::timeout(RELAY_TIMEOUT, async move {
                let upstream = UdpSocket::bind((relay_ip, 0)).await?;
                upstream.send_to(&datagram[..length], to).await?;
                let length = upstream.recv(&mut datagram).await?;
                socket.send_to(&datagram[..length], from).await
            }));
        }
    }

    async fn relay_connections(self: Arc<Self>, listener: TcpListener) {
        loop {
            match listener.accept().await {
                Ok((stream, from)) => {
                    tokio::spawn(Arc::clone(&self).relay_connection(stream, from));
                }
                // Retry after a failed accept, which probably means a temporary lack of file descriptors.
                Err(_) => tokio::time::sleep(Duration::from_millis(100)).await,
            }
        }
    }

    async fn relay_connection(self: Arc<Self>, client: TcpStream, from: SocketAddr) {
        let cut = self.cut_for_sender(from);
        let mut cuts = self.cuts.clone();
        if wait_until_connected(cut, &mut cuts).await.is_none() {
            return;
        }
        let Ok(upstream) = self.connect().await else { return };
        let _ = (client.set_nodelay(true), upstream.set_nodelay(true));
        let (near_in, near_out) = client.into_split();
        let (far_in, far_out) = upstream.into_split();
        // Close both directions together: neither gRPC nor TLS uses a half-closed stream.
        tokio::select! {
            () = forward_stream(near_in, far_out, cut, self.cuts.clone()) => {}
            () = forward_stream(far_in, near_out, cut, self.cuts.clone()) => {}
        }
    }

    async fn connect(&self) -> std::io::Result<TcpStream> {
        TcpSocket::new_v4()?.connect(self.sandbox.bind_addr(self.host, self.link)).await
    }
}

async fn forward_stream(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    cut: Option<LinkCut>,
    mut cuts: watch::Receiver<LinkCuts>,
) {
    let mut buffer = vec![0; 16 * 1024];
    while let Ok(length) = from.read(&mut buffer).await {
        let Some(bytes) = buffer.get(..length).filter(|bytes| !bytes.is_empty()) else { return };
        if wait_until_connected(cut, &mut cuts).await.is_none()
            || to.write_all(bytes).await.is_err()
        {
            return;
        }
    }
}

/// Waits until the link is connected; `None` when the relay exits.
async fn wait_until_connected(
    cut: Option<LinkCut>,
    cuts: &mut watch::Receiver<LinkCuts>,
) -> Option<()> {
    let Some(cut) = cut else { return Some(()) };
    cuts.wait_for(|cuts| !cuts.contains(&cut)).await.ok().map(|_| ())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn link_cuts_have_a_canonical_order_and_round_trip_as_text() {
        assert_eq!(cut_between(Host(3), Host(1), 0), cut_between(Host(1), Host(3), 0));
        for cut in isolating_cuts(Host(2), &[0, 1]) {
            assert_eq!(parse_cut(&format_cut(&cut)), Some(cut));
        }
        assert_eq!(isolating_cuts(Host(2), &[0, 1]).len(), 16);
        assert_eq!(isolating_cuts(Host(4), &[0, 1]).len(), 6);
        assert_eq!(parse_cut("1-x-0"), None);
    }
}
