//! The lab's helper program.
//!
//! - `names PORT` sends the host name to each client.
//! - `power SOCKET HOST WORDS...` forwards a BMC's power request to the lab.
//! - `hostile COUNT SECONDS SEED TARGETS...` sends invalid heartbeats.
//! - `up COUNT [rota|systemd]` runs a lab for other programs (`tests/harness`) until standard input closes.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::os::unix::net::UnixStream;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use rota_lab::{Cluster, Init, Lab, invalid_datagrams};

fn main() -> Result<()> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    match args.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
        ["names", port] => serve_hostname(port.parse()?),
        ["power", socket, request @ ..] => send_power_request(socket, &request.join(" ")),
        ["hostile", count, seconds, seed, targets @ ..] => {
            let targets: Result<Vec<_>, _> = targets.iter().map(|target| target.parse()).collect();
            let time = Duration::from_secs(seconds.parse()?);
            let sent = invalid_datagrams::send_invalid_datagrams(
                &targets?,
                count.parse()?,
                time,
                seed.parse()?,
            )?;
            println!("{sent}");
            Ok(())
        }
        ["up", count] => run_until_eof(&Lab::start(count.parse()?)?),
        ["up", count, "systemd"] => {
            run_until_eof(&Lab::start_with_init(count.parse()?, Init::Systemd)?)
        }
        ["up", count, "rota"] => {
            let lab = Lab::start(count.parse()?)?;
            Cluster::bootstrap(&lab)?;
            run_until_eof(&lab)
        }
        _ => bail!("usage: rota-lab-tool names | power | hostile | up, see its source"),
    }
}

/// Prints the lab's directory, power socket and client namespace, then waits for the end of input.
fn run_until_eof(lab: &Lab) -> Result<()> {
    let net = lab.client_net();
    println!("{} {} {}", lab.dir().display(), lab.power_socket().display(), net.display());
    std::io::copy(&mut std::io::stdin(), &mut std::io::sink())?;
    Ok(())
}

fn serve_hostname(port: u16) -> Result<()> {
    let name = std::fs::read_to_string("/proc/sys/kernel/hostname")?;
    let listener = TcpListener::bind(("0.0.0.0", port))?;
    for stream in listener.incoming() {
        // A client that disconnected will retry.
        let _ = stream.and_then(|mut stream| stream.write_all(name.as_bytes()));
    }
    Ok(())
}

fn send_power_request(socket: &str, request: &str) -> Result<()> {
    // The whole path may be too long for a socket address.
    let (directory, name) = socket.rsplit_once('/').unwrap_or((".", socket));
    let connected = std::env::set_current_dir(directory).and_then(|()| UnixStream::connect(name));
    let mut stream = connected.context("the lab is gone")?;
    writeln!(stream, "{request}")?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    if answer.trim() == "error" || answer.is_empty() {
        bail!("{request}: refused");
    }
    print!("{}", answer.trim_start());
    Ok(())
}
