//! The lab works wherever it was built, also below the directories that each host has for itself.

use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use rota_lab::skip_reason;

use crate::common::skip::record_skip;

/// A lab of one host, run by a copy of `rota-lab-tool` in another directory.
struct RelocatedLab {
    top: PathBuf,
    build_dir: PathBuf,
    tool: Option<Child>,
}

impl RelocatedLab {
    fn below(parent: &str, name: &str) -> Self {
        let top = Path::new(parent).join(format!("rota-lab-{name}-{}", std::process::id()));
        // Longer than the address of a Unix socket may be.
        let build_dir = top.join("long".repeat(30)).join("target/debug");
        let lab = Self { top, build_dir, tool: None };
        std::fs::create_dir_all(&lab.build_dir).unwrap();
        std::fs::create_dir(lab.top.join("programs")).unwrap();
        std::fs::write(lab.top.join("programs/rota"), "under test").unwrap();
        std::fs::copy(env!("CARGO_BIN_EXE_rota-lab-tool"), lab.tool_path()).unwrap();
        lab
    }

    fn tool_path(&self) -> PathBuf {
        self.build_dir.join("rota-lab-tool")
    }

    /// Returns the path of the power socket.
    fn start(&mut self, options: &[&str]) -> String {
        let mut command = Command::new(self.tool_path());
        command.args(["up", "1"]).args(options).env("ROTA_BIN_DIR", self.top.join("programs"));
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let output = self.tool.insert(command.spawn().unwrap()).stdout.take().unwrap();
        let line = BufReader::new(output).lines().next();
        let line = line.unwrap_or_else(|| panic!("no lab starts in {:?}", self.top)).unwrap();
        line.split(' ').nth(1).unwrap().to_owned()
    }
}

impl Drop for RelocatedLab {
    fn drop(&mut self) {
        // Waiting closes the tool's input, which ends the lab.
        let _ = self.tool.as_mut().map(Child::wait);
        let _ = std::fs::remove_dir_all(&self.top);
    }
}

fn stdout_of(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

fn assert_hosts_share_the_build(parent: &str, options: &[&str]) {
    let mut lab = RelocatedLab::below(parent, options.first().unwrap_or(&"script"));
    let socket = lab.start(options);
    let pid =
        stdout_of(Command::new(lab.tool_path()).args(["power", &socket, "node1", "get", "pid"]));
    let sh = |line: String| {
        stdout_of(Command::new("nsenter").args(["-t", &pid, "-m", "-p", "sh", "-c", &line]))
    };
    if options.contains(&"systemd") {
        // At boot, systemd empties /tmp.
        sh("timeout 60 sh -c 'until systemctl is-active -q sysinit.target; do sleep 0.1; done'"
            .to_owned());
    }
    let (top, build_dir) = (lab.top.display(), lab.build_dir.display());
    let as_nobody = "setpriv --reuid=65534 --regid=65534 --clear-groups";
    assert_eq!(sh(format!("{as_nobody} cat {top}/programs/rota")), "under test");
    assert_eq!(sh(format!("{build_dir}/rota-lab-tool power {socket} node1 get power")), "power:1");
    sh(format!("touch {build_dir}/shared {top}/private"));
    assert!(lab.build_dir.join("shared").exists(), "{parent}");
    assert!(!lab.top.join("private").exists(), "{parent}");
}

#[test]
fn hosts_share_a_build_below_their_private_directories() {
    if !record_skip(skip_reason()) {
        for parent in ["/root", "/tmp", "/var/tmp", "/etc"] {
            assert_hosts_share_the_build(parent, &[]);
        }
    }
}

#[test]
fn hosts_with_systemd_share_a_build_below_their_private_directories() {
    let no_systemd =
        || (!Path::new("/lib/systemd/systemd").exists()).then(|| "needs systemd".into());
    if !record_skip(skip_reason().or_else(no_systemd)) {
        for parent in ["/root", "/tmp", "/var/tmp", "/usr/local"] {
            assert_hosts_share_the_build(parent, &["systemd"]);
        }
    }
}
