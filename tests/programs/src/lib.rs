//! Test helpers for writing programs, running the daemon, capturing logs and generating random input.

pub mod loopback;
pub mod random;
pub mod skip;

use std::io::Write;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};

/// A log buffer that its clones share.
#[derive(Clone, Default)]
pub struct LogBuffer(Arc<Mutex<Vec<u8>>>);

impl LogBuffer {
    /// All that was logged.
    pub fn text(&self) -> String {
        let bytes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        String::from_utf8_lossy(&bytes).into_owned()
    }
}

impl Write for LogBuffer {
    fn write(&mut self, text: &[u8]) -> std::io::Result<usize> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).write(text)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// The daemon that was built beside `rota`. If it is missing, records a skip and returns `None`.
///
/// # Panics
/// If it is missing in CI.
pub fn rotad_beside(rota: &str) -> Option<PathBuf> {
    let rotad = Path::new(rota).with_file_name("rotad");
    if rotad.exists() {
        return Some(rotad);
    }
    skip::missing(&format!("{} is not built ('cargo build -p rotad')", rotad.display()));
    None
}

/// Ports below the kernel's ephemeral range, which begins at 32768.
const PORTS: std::ops::Range<u16> = 20_000..30_000;

/// A port of 127.0.0.1 that is free for TCP and UDP, reserved until this process exits. A UDP port chosen by the kernel
/// could collide with a TCP connection, leaving the daemon with heartbeats but no peer service.
///
/// # Panics
/// When there is none.
pub fn reserve_port() -> u16 {
    static RESERVATIONS: Mutex<Vec<UnixDatagram>> = Mutex::new(Vec::new());
    let claim = |port: u16| {
        let name = SocketAddr::from_abstract_name(format!("rota-test-port-{port}"))?;
        let claim = UnixDatagram::bind_addr(&name)?;
        // Nothing is bound here: a child that another test spawns at this moment would keep it for a while.
        let is_used = |table| {
            let table = std::fs::read_to_string(format!("/proc/net/{table}")).unwrap_or_default();
            table.contains(&format!(":{port:04X} "))
        };
        let is_free = !["tcp", "udp", "tcp6", "udp6"].into_iter().any(is_used);
        std::io::Result::Ok(is_free.then_some((port, claim)))
    };
    let (port, claim) = PORTS.into_iter().find_map(|port| claim(port).ok()?).expect("a free port");
    RESERVATIONS.lock().unwrap_or_else(PoisonError::into_inner).push(claim);
    port
}

/// Writes an executable file through a child process. A descriptor opened here could leak into a concurrent test's
/// child, and running the program would then fail with "text file busy".
///
/// # Panics
/// When it cannot be written.
pub fn write_program(path: &Path, text: &str) {
    let mut writer = Command::new("sh")
        .args(["-c", "cat > \"$0\" && chmod 755 \"$0\""])
        .arg(path)
        .stdin(Stdio::piped())
        .spawn()
        .expect("sh");
    writer.stdin.take().expect("its input").write_all(text.as_bytes()).expect("the program's text");
    assert!(writer.wait().expect("sh").success(), "{} cannot be written", path.display());
}
