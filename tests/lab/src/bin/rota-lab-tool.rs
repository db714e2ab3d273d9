//! The lab's helper program.
//!
//! - `names PORT` sends the host name to each client.
//! - `power SOCKET HOST WORDS...` forwards a BMC's power request to the lab.
//! - `hostile COUNT SECONDS SEED TARGETS...` sends invalid heartbeats.
//! - `up COUNT [rota|systemd]` runs a lab for other programs (`tests/services`) until standard input closes.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::os::unix::net::UnixStream;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use rota_lab::{Cluster, Init, Lab, hostile};

fn main() -> Result<()> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    match args.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
        ["names", port] => names(port.parse()?),
        ["power", socket, question @ ..] => power(socket, &question.join(" ")),
        ["hostile", count, seconds, seed, targets @ ..] => {
            let targets: Result<Vec<_>, _> = targets.iter().map(|target| target.parse()).collect();
            let time = Duration::from_secs(seconds.parse()?);
            let sent = hostile::attack(&targets?, count.parse()?, time, seed.parse()?)?;
            println!("{sent}");
            Ok(())
        }
        ["up", count] => hold(&Lab::up(count.parse()?)?),
        ["up", count, "systemd"] => hold(&Lab::up_with(count.parse()?, Init::Systemd)?),
        ["up", count, "rota"] => {
            let lab = Lab::up(count.parse()?)?;
            Cluster::form(&lab)?;
            hold(&lab)
        }
        _ => bail!("usage: rota-lab-tool names | power | hostile | up, see its source"),
    }
}

/// Prints the lab's directory, power socket and client namespace, then waits for the end of input.
fn hold(lab: &Lab) -> Result<()> {
    let net = lab.client_net();
    println!("{} {} {}", lab.dir().display(), lab.power_socket().display(), net.display());
    std::io::copy(&mut std::io::stdin(), &mut std::io::sink())?;
    Ok(())
}

fn names(port: u16) -> Result<()> {
    let name = std::fs::read_to_string("/proc/sys/kernel/hostname")?;
    let listener = TcpListener::bind(("0.0.0.0", port))?;
    for stream in listener.incoming() {
        // A client that disconnected will retry.
        let _ = stream.and_then(|mut stream| stream.write_all(name.as_bytes()));
    }
    Ok(())
}

fn power(socket: &str, question: &str) -> Result<()> {
    let mut stream = UnixStream::connect(socket).context("the lab is gone")?;
    writeln!(stream, "{question}")?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    if answer.trim() == "error" || answer.is_empty() {
        bail!("{question}: refused");
    }
    print!("{}", answer.trim_start());
    Ok(())
}
