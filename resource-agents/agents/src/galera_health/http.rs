//! A minimal HTTP server for load balancer health checks. The request's content is ignored.

use std::io::{self, Read as _, Write as _};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use super::cache::ResponseCache;
use crate::ocf::Failure;

/// The number of requests served concurrently.
const WORKER_THREADS: usize = 8;
/// The timeout for receiving a request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause after a failed `accept`.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);
/// How long a healthy result is cached, so that many load balancers do not cause many queries.
const HEALTHY_CACHE_TTL: Duration = Duration::from_millis(500);
/// How long a failure is cached. It is short, so that a load balancer's retry gets a fresh result.
const FAILURE_CACHE_TTL: Duration = Duration::from_millis(50);
/// The maximum size of an HTTP request head, which exceeds that of any health check.
const REQUEST_BYTES_MAX: usize = 8 * 1024;

/// Serves forever: 200 if `check_health` succeeds, otherwise 503 with the reason.
pub fn serve(listener: &TcpListener, check_health: impl Fn() -> Result<(), Failure> + Sync) {
    let cache = ResponseCache::default();
    let make_response = || cache.response();
    thread::scope(|scope| {
        scope.spawn(|| {
            cache.run_queries(|| {
                let health = check_health();
                let ttl = if health.is_ok() { HEALTHY_CACHE_TTL } else { FAILURE_CACHE_TTL };
                (render_response(health), ttl)
            })
        });
        for _ in 0..WORKER_THREADS {
            scope.spawn(|| {
                loop {
                    match listener.accept() {
                        // The client may have disconnected.
                        Ok((stream, _)) => drop(respond(&stream, &make_response)),
                        // The error may be transient, such as too many open files.
                        Err(_) => thread::sleep(ACCEPT_RETRY_DELAY),
                    }
                }
            });
        }
    });
}

fn render_response(health: Result<(), Failure>) -> String {
    let (status, text) = match health {
        Ok(()) => ("200 OK", "this node takes queries".to_owned()),
        Err(failure) => ("503 Service Unavailable", failure.reason),
    };
    let length = text.len() + 1;
    format!(
        "HTTP/1.1 {status}\r\nContent-Type: text/plain\r\nContent-Length: {length}\r\n\
         Connection: close\r\n\r\n{text}\n"
    )
}

fn respond(mut stream: &TcpStream, make_response: &impl Fn() -> String) -> io::Result<()> {
    // An overloaded load balancer may send its request late. It still gets the answer.
    drop(read_request(stream));
    stream.write_all(make_response().as_bytes())
}

/// Reads the request head, because closing with unread data would reset the connection and lose the response. One
/// deadline covers all reads, so that a slow client cannot block others.
fn read_request(mut stream: &TcpStream) -> io::Result<()> {
    let until = Instant::now() + REQUEST_TIMEOUT;
    stream.set_write_timeout(Some(REQUEST_TIMEOUT))?;
    let (mut head, mut buffer) = (Vec::new(), [0; 1024]);
    while !head.windows(4).any(|bytes: &[u8]| bytes == b"\r\n\r\n")
        && head.len() < REQUEST_BYTES_MAX
    {
        let left = until.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return Err(io::ErrorKind::TimedOut.into());
        }
        stream.set_read_timeout(Some(left))?;
        match stream.read(&mut buffer)? {
            0 => break,
            length => head.extend(&buffer[..length]),
        }
    }
    Ok(())
}

/// Checks that a server responds at this address, with any status.
///
/// # Errors
/// If there is no response.
pub fn check_responds(address: SocketAddr, timeout: Duration) -> io::Result<()> {
    let ip = match address.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    let mut stream = TcpStream::connect_timeout(&(ip, address.port()).into(), timeout)?;
    stream.set_read_timeout(Some(timeout))?;
    stream.write_all(b"GET / HTTP/1.0\r\n\r\n")?;
    stream.read_exact(&mut [0; 12])
}
