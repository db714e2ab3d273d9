//! As much of HTTP as a load balancer's check needs: each request gets the same answer.

use std::io::{self, Read as _, Write as _};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use crate::ocf::Failure;

/// So many are answered at a time; others wait for a moment.
const ANSWERS_AT_ONCE: usize = 8;
/// Who has not said what he wants by then gets no answer.
const PATIENCE: Duration = Duration::from_secs(1);
/// How long is waited when the system does not hand out a connection.
const PAUSE: Duration = Duration::from_millis(100);
/// How long an answer holds: many balancers do not make for many questions to the database.
const FRESH: Duration = Duration::from_millis(500);
/// The same for a fault: a balancer that asks again to be sure is to get a second opinion.
const FRESH_FAULT: Duration = Duration::from_millis(50);
/// More than the request of any check.
const REQUEST_BYTES_MAX: usize = 8 * 1024;

/// Answers for ever: 200 when `ask` finds no fault, else 503 with the reason.
pub fn serve(listener: &TcpListener, ask: impl Fn() -> Result<(), Failure> + Sync) {
    let last: Mutex<Option<(Instant, String)>> = Mutex::new(None);
    let answer = || {
        // Whoever comes while the database is asked waits for the same answer.
        let mut last = last.lock().unwrap_or_else(PoisonError::into_inner);
        match &*last {
            Some((until, text)) if Instant::now() < *until => text.clone(),
            _ => {
                let health = ask();
                let holds = if health.is_ok() { FRESH } else { FRESH_FAULT };
                last.insert((Instant::now() + holds, response(health))).1.clone()
            }
        }
    };
    thread::scope(|scope| {
        for _ in 0..ANSWERS_AT_ONCE {
            scope.spawn(|| {
                loop {
                    match listener.accept() {
                        // Who went away needs no answer.
                        Ok((stream, _)) => drop(respond(&stream, &answer)),
                        // Too many open files, say: a moment later there may be fewer.
                        Err(_) => thread::sleep(PAUSE),
                    }
                }
            });
        }
    });
}

fn response(health: Result<(), Failure>) -> String {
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

fn respond(mut stream: &TcpStream, answer: &impl Fn() -> String) -> io::Result<()> {
    receive(stream)?;
    stream.write_all(answer().as_bytes())
}

/// Reads up to the end of the request's head: what is left unread would tear the answer away. One
/// limit for all of it, or who sends a letter a second would keep others waiting.
fn receive(mut stream: &TcpStream) -> io::Result<()> {
    let until = Instant::now() + PATIENCE;
    stream.set_write_timeout(Some(PATIENCE))?;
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

/// Whether something answers there, whatever it says.
///
/// # Errors
/// When nothing does.
pub fn answers(place: SocketAddr, limit: Duration) -> io::Result<()> {
    let ip = match place.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    let mut stream = TcpStream::connect_timeout(&(ip, place.port()).into(), limit)?;
    stream.set_read_timeout(Some(limit))?;
    stream.write_all(b"GET / HTTP/1.0\r\n\r\n")?;
    stream.read_exact(&mut [0; 12])
}
