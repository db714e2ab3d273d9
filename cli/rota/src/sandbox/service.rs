//! The sandbox's demo services.
//!
//! The `web` service answers with its host's name. The `address` service simulates a virtual IP by forwarding
//! connections; only one process can bind that IP, so a second instance fails at once.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use rota_client::out;
use rota_edit::error::Error;

use super::layout::current_executable;

/// The timeout for reading a client's request or a service's response.
const IO_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs `serve [--detach] PIDFILE web ADDRESS NAME | address ADDRESS TO`.
///
/// # Errors
/// When the address is taken.
pub fn run(args: &[&str]) -> Result<(), Error> {
    match args {
        ["--detach", rest @ ..] => spawn_detached(rest),
        [pid_file, "web", address, name] => {
            let name = (*name).to_owned();
            let pid = std::process::id();
            let text = format!("{name} answers (process {pid})\n");
            report_error(serve(Path::new(pid_file), address, move |stream| {
                write_http_response(stream, &text)
            }))
        }
        [pid_file, "address", address, backend] => {
            let backend: SocketAddr = parse_address(backend)?;
            report_error(serve(Path::new(pid_file), address, move |stream| {
                proxy_connection(stream, backend)
            }))
        }
        _ => Err(Error::Usage("rota sandbox serve [--detach] PIDFILE web|address …".to_owned())),
    }
}

/// Starts the service as a separate process, and returns once it is listening.
fn spawn_detached(args: &[&str]) -> Result<(), Error> {
    use std::os::unix::process::CommandExt;
    let failed =
        |error: std::io::Error| Error::File(format!("could not start the service: {error}"));
    let mut child = Command::new(current_executable()?)
        .args(["sandbox", "serve"])
        .args(args)
        .process_group(0)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        // The service must not hold the caller's pipe open.
        .stderr(Stdio::null())
        .spawn()
        .map_err(failed)?;
    let mut line = String::new();
    if let Some(stdout) = child.stdout.take() {
        BufReader::new(stdout).read_line(&mut line).map_err(failed)?;
    }
    if line.trim() == "ready" {
        return Ok(());
    }
    child.wait().map_err(failed)?;
    Err(Error::Refused(format!("the service failed to start: {}", line.trim())))
}

/// Prints an error to standard output, whose first line the parent reads.
fn report_error(result: Result<(), Error>) -> Result<(), Error> {
    if let Err(error) = &result {
        out!("{error}");
    }
    result
}

fn serve(
    pid_file: &Path,
    address: &str,
    handler: impl Fn(TcpStream) -> std::io::Result<()> + Clone + Send + 'static,
) -> Result<(), Error> {
    let io_error = |error: std::io::Error| Error::File(format!("{address}: {error}"));
    let listener = TcpListener::bind(parse_address(address)?).map_err(io_error)?;
    if let Some(dir) = pid_file.parent() {
        std::fs::create_dir_all(dir).map_err(io_error)?;
    }
    std::fs::write(pid_file, std::process::id().to_string()).map_err(io_error)?;
    out!("ready");
    for stream in listener.incoming() {
        let (Ok(stream), handler) = (stream, handler.clone()) else { continue };
        // Errors of a single connection are ignored.
        std::thread::spawn(move || drop(handler(stream)));
    }
    Ok(())
}

fn parse_address(address: &str) -> Result<SocketAddr, Error> {
    address.parse().map_err(|_| Error::Usage(format!("'{address}' is not an address with a port")))
}

/// Reads a request and writes a minimal HTTP response, sufficient for curl and browsers.
fn write_http_response(mut stream: TcpStream, text: &str) -> std::io::Result<()> {
    stream.set_read_timeout(Some(IO_TIMEOUT))?;
    let mut request = [0; 4096];
    let _length = stream.read(&mut request)?;
    write!(
        stream,
        "HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\nContent-Length: {}\r\n\r\n{text}",
        text.len()
    )
}

fn proxy_connection(client: TcpStream, backend: SocketAddr) -> std::io::Result<()> {
    let service = TcpStream::connect_timeout(&backend, IO_TIMEOUT)?;
    for stream in [&client, &service] {
        stream.set_read_timeout(Some(IO_TIMEOUT))?;
    }
    let (mut from_client, mut to_service) = (client.try_clone()?, service.try_clone()?);
    std::thread::spawn(move || {
        let _ = std::io::copy(&mut from_client, &mut to_service);
        let _ = to_service.shutdown(Shutdown::Write);
    });
    let (mut from_service, mut to_client) = (service, client);
    std::io::copy(&mut from_service, &mut to_client)?;
    to_client.shutdown(Shutdown::Both)
}

/// Queries the service. The reply begins with its host's name.
pub fn http_get(address: SocketAddr, timeout: Duration) -> Option<String> {
    let mut stream = TcpStream::connect_timeout(&address, timeout).ok()?;
    stream.set_read_timeout(Some(timeout)).ok()?;
    stream.write_all(b"GET / HTTP/1.0\r\n\r\n").ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).ok()?;
    let (_, body) = response.split_once("\r\n\r\n")?;
    (!body.is_empty()).then(|| body.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn virtual_ip_forwards_to_the_web_service() {
        let web = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = TcpListener::bind("127.0.0.1:0").unwrap();
        let (backend, virtual_ip) = (web.local_addr().unwrap(), address.local_addr().unwrap());
        std::thread::spawn(move || write_http_response(web.accept().unwrap().0, "n2 answers\n"));
        std::thread::spawn(move || proxy_connection(address.accept().unwrap().0, backend));
        assert_eq!(http_get(virtual_ip, IO_TIMEOUT).unwrap(), "n2 answers");
    }
}
