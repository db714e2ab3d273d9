//! One host: power, disk, commands.

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::NAME_PORT;
use crate::namespaces::{NetNs, command_in_netns};
use crate::process::{
    ChildGuard, command_with_pdeathsig, lab_tool_path, run, run_with_input, wait_until,
};
use crate::shared::shared_directories;

/// A host's init process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Init {
    /// A script that starts nothing but what a test put there: quick.
    Script,
    /// systemd, as on a host where a package is installed.
    Systemd,
}

const INIT_SCRIPT: &str = include_str!("host-init.sh");

/// Before [`INIT_SCRIPT`]: systemd wants a control group of its own.
const ENTER_CGROUP_SCRIPT: &str = r#"mkdir -p "$DIR/groups" && mount -t cgroup2 groups "$DIR/groups" &&
mkdir -p "$DIR/groups/$GROUP" && echo $$ > "$DIR/groups/$GROUP/cgroup.procs" &&
umount "$DIR/groups" && exec unshare --cgroup "$@""#;

/// Removes the host's empty control groups after a power cut.
const REMOVE_CGROUP_SCRIPT: &str = r#"mount -t cgroup2 groups "$DIR/groups" &&
find "$DIR/groups/$GROUP" -depth -type d -exec rmdir {} + ; umount "$DIR/groups""#;

/// Diagnostic commands for a host with systemd.
const DIAGNOSTICS_SCRIPT: &str = "ps -eo pid,stat,args; timeout 5 systemctl list-jobs; \
    journalctl --no-pager --output short-precise --lines 60 | cut -c1-240";

/// A host of the lab. It can be off.
#[derive(Debug)]
pub struct Host {
    name: String,
    number: u8,
    dir: PathBuf,
    switch_pid: u32,
    pid_1: Init,
    processes: Mutex<Option<HostProcesses>>,
    boot_count: AtomicU32,
}

#[derive(Debug)]
struct HostProcesses {
    /// `unshare`, which waits for pid 1 and takes it along when it is killed.
    parent: ChildGuard,
    init: Pid,
}

impl Host {
    pub(crate) fn new(number: u8, lab: &Path, switch: &NetNs, pid_1: Init) -> Result<Self> {
        let name = format!("node{number}");
        let dir = lab.join(&name);
        std::fs::create_dir_all(&dir)?;
        Ok(Self {
            name,
            number,
            dir,
            switch_pid: switch.pid(),
            pid_1,
            processes: Mutex::new(None),
            boot_count: AtomicU32::new(0),
        })
    }

    /// `node1`, `node2`, ...
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Counted from 1.
    pub fn number(&self) -> u8 {
        self.number
    }

    /// The directory behind a path below /etc or /var that survives power-cuts.
    pub fn disk_path(&self, path: &str) -> PathBuf {
        self.dir.join("disk").join(path.trim_start_matches('/'))
    }

    /// Whether it has power.
    pub fn is_on(&self) -> bool {
        self.lock_processes().is_some()
    }

    /// How often it was switched on: one more after each fencing.
    pub fn boot_count(&self) -> u32 {
        self.boot_count.load(Ordering::Relaxed)
    }

    /// Powers the host on, and returns when its network and services are up.
    ///
    /// # Errors
    /// It does not boot; see `console.log`.
    pub fn power_on(&self) -> Result<()> {
        let mut machine = self.lock_processes();
        if let Some(processes) = machine.as_mut() {
            if processes.parent.0.try_wait()?.is_none() {
                return Ok(());
            }
            // The host has shut itself down.
            *machine = None;
            self.release_cgroup_and_ports();
        }
        let console = std::fs::File::options()
            .create(true)
            .append(true)
            .open(self.dir.join("console.log"))?;
        let mut parent = match self.pid_1 {
            Init::Script => command_with_pdeathsig("unshare"),
            Init::Systemd => {
                let mut command = command_with_pdeathsig("unshare");
                command.args(["--mount", "bash", "-c", ENTER_CGROUP_SCRIPT, "host"]);
                command
            }
        };
        let mut parent = parent
            .args(["--net", "--pid", "--mount", "--uts", "--ipc", "--fork", "--kill-child", "--"])
            .args(["bash", "-c", INIT_SCRIPT, "init"])
            .args(shared_directories()?)
            .env_clear()
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .env("HOST", &self.name)
            .env("DIR", &self.dir)
            .env("GROUP", self.cgroup_name())
            .env("SYSTEMD", if self.pid_1 == Init::Systemd { "1" } else { "" })
            .env("TOOL", lab_tool_path()?)
            .env("PORT", NAME_PORT.to_string())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(console)
            .spawn()?;
        let (stdin, stdout) = (parent.stdin.take(), parent.stdout.take());
        let parent = ChildGuard(parent);
        let init = self.wait_for_init(&parent)?;
        self.connect_to_switch(parent.0.id())?;
        stdin.context("no stdin")?.write_all(b"go\n")?;
        let mut answer = String::new();
        BufReader::new(stdout.context("no stdout")?).read_line(&mut answer)?;
        if answer != "up\n" {
            bail!("{} does not boot, see {}", self.name, self.dir.join("console.log").display());
        }
        self.boot_count.fetch_add(1, Ordering::Relaxed);
        *machine = Some(HostProcesses { parent, init });
        Ok(())
    }

    /// Cuts the power. All of the host's processes are gone when this returns.
    ///
    /// # Errors
    /// They do not exit.
    pub fn power_off(&self) -> Result<()> {
        // Hold the lock throughout: a concurrent power-on would lose its new links, and a status query would report
        // "off" too early.
        let mut guard = self.lock_processes();
        let Some(mut machine) = guard.take() else { return Ok(()) };
        let pids = nsenter_pids(machine.init);
        // Unplug first: the shared kernel would close connections, which a host without power does not.
        self.for_each_port(|port| format!("link set {port} nomaster\n"));
        // ESRCH: pid 1 ended by itself, and everything with it.
        let _ = kill(machine.init, Signal::SIGKILL);
        resume_processes(&pids);
        machine.parent.0.wait()?;
        self.release_cgroup_and_ports();
        Ok(())
    }

    /// Reboots the host gracefully through systemd.
    ///
    /// # Errors
    /// It does not shut down in time, or does not boot.
    pub fn reboot(&self, timeout: Duration) -> Result<()> {
        let boots = self.boot_count();
        self.sh("systemctl reboot")?;
        let is_down = || {
            let mut machine = self.lock_processes();
            match machine.as_mut().filter(|_| self.boot_count() == boots) {
                Some(machine) => Ok(machine.parent.0.try_wait()?.is_some()),
                None => bail!("it was fenced while it shut down"),
            }
        };
        // Include diagnostics, since the host's files may be deleted before they are read.
        wait_until("the host is down", timeout, is_down).with_context(|| {
            self.sh(DIAGNOSTICS_SCRIPT).unwrap_or_else(|error| error.to_string())
        })?;
        let mut guard = self.lock_processes();
        guard.take();
        self.release_cgroup_and_ports();
        drop(guard);
        self.power_on()
    }

    /// Removes the control groups and switch ports of a host whose processes are gone.
    fn release_cgroup_and_ports(&self) {
        if self.pid_1 == Init::Systemd {
            let mut command = Command::new("unshare");
            command.args(["--mount", "bash", "-c", REMOVE_CGROUP_SCRIPT]).env("DIR", &self.dir);
            let _ = run(command.env("GROUP", self.cgroup_name()));
        }
        self.for_each_port(|port| format!("link del {port}\n"));
    }

    /// Runs an `ip` command for each of the host's switch ports, ignoring missing ones.
    fn for_each_port(&self, line: impl Fn(String) -> String) {
        let batch = ["ring0", "ring1", "bmc"].map(|link| line(self.switch_port(link))).concat();
        let _ = run_with_input(
            command_in_netns(self.switch_pid, "ip").args(["-force", "-batch", "-"]),
            &batch,
        );
    }

    /// The name of its control group.
    fn cgroup_name(&self) -> String {
        format!("rota-lab-{}-{}", std::process::id(), self.switch_port("systemd"))
    }

    /// The directory of its first process in `/proc`: its files and networks can be read there.
    /// None when it is off.
    pub fn init_proc_dir(&self) -> Option<PathBuf> {
        self.init_pid().ok().map(|pid| PathBuf::from(format!("/proc/{pid}")))
    }

    /// The pid of the host's init as seen from outside, for `nsenter -t`.
    ///
    /// # Errors
    /// The host is off.
    pub fn init_pid_raw(&self) -> Result<i32> {
        Ok(self.init_pid()?.as_raw())
    }

    /// Runs a command inside; the output is given back whatever its exit code is.
    ///
    /// # Errors
    /// The host is off.
    pub fn exec<S: AsRef<str>>(&self, args: &[S]) -> Result<Output> {
        let mut command = self.command()?;
        command.args(args.iter().map(AsRef::as_ref)).stdin(Stdio::null());
        Ok(command.output()?)
    }

    /// Runs a shell line inside; an error when it fails. Gives its standard output.
    ///
    /// # Errors
    /// The host is off, or the line fails.
    pub fn sh(&self, line: &str) -> Result<String> {
        crate::process::run(self.command()?.args(["sh", "-c", line]))
    }

    /// Stops every process of the host, its kernel and links live on.
    ///
    /// # Errors
    /// The host is off.
    pub fn pause(&self) -> Result<()> {
        self.signal_all(Signal::SIGSTOP)
    }

    /// Ends [`Host::pause`].
    ///
    /// # Errors
    /// The host is off.
    pub fn resume(&self) -> Result<()> {
        self.signal_all(Signal::SIGCONT)?;
        resume_processes(&nsenter_pids(self.init_pid()?));
        Ok(())
    }

    /// Pids, as seen from outside, of all processes of the host.
    ///
    /// # Errors
    /// The host is off.
    pub fn pids(&self) -> Result<Vec<i32>> {
        namespace_pids(self.init_pid()?, "pid")
    }

    pub(crate) fn switch_port(&self, link: &str) -> String {
        format!("{}-{link}", self.name)
    }

    fn lock_processes(&self) -> MutexGuard<'_, Option<HostProcesses>> {
        self.processes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn init_pid(&self) -> Result<Pid> {
        self.lock_processes()
            .as_ref()
            .map(|m| m.init)
            .with_context(|| format!("{} is off", self.name))
    }

    fn command(&self) -> Result<Command> {
        let mut command = Command::new("nsenter");
        command.args([
            "-t",
            &self.init_pid()?.to_string(),
            "-n",
            "-p",
            "-m",
            "-u",
            "-i",
            "--wd=/",
            "--",
        ]);
        command.args([
            "env",
            "-i",
            "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
        ]);
        command.args(["HOME=/root", "LANG=C.UTF-8"]);
        Ok(command)
    }

    /// Signals all processes in several passes, because they may fork meanwhile.
    fn signal_all(&self, signal: Signal) -> Result<()> {
        for _ in 0..3 {
            for pid in self.pids()? {
                let _ = kill(Pid::from_raw(pid), signal);
            }
        }
        Ok(())
    }

    fn wait_for_init(&self, parent: &ChildGuard) -> Result<Pid> {
        let path = format!("/proc/{0}/task/{0}/children", parent.0.id());
        let mut found = None;
        wait_until("pid 1 of a host", Duration::from_secs(10), || {
            // Skip setup processes, which are still in the machine's network namespace.
            let own = std::fs::read_link("/proc/self/ns/net")?;
            let is_elsewhere = |pid: &i32| {
                std::fs::read_link(format!("/proc/{pid}/ns/net")).is_ok_and(|net| net != own)
            };
            let children = std::fs::read_to_string(&path).unwrap_or_default();
            let mut pids = children.split_whitespace().filter_map(|pid| pid.parse().ok());
            found = pids.find(is_elsewhere);
            Ok(found.is_some())
        })?;
        Ok(Pid::from_raw(found.context("pid 1")?))
    }

    fn connect_to_switch(&self, pid: u32) -> Result<()> {
        let number = self.number;
        let (mut outside, mut inside) = (String::new(), "link set lo up\n".to_owned());
        for (net, link, address) in
            [(0, "ring0", 10 + number), (1, "ring1", 10 + number), (9, "bmc", 100 + number)]
        {
            let port = self.switch_port(link);
            outside += &format!(
                "link add {port} type veth peer name {link} address 02:0a:0a:0{net}:00:{number:02x} netns {pid}\n\
                 link set {port} master br-{link} up\n"
            );
            inside +=
                &format!("addr add 10.10.{net}.{address}/24 dev {link}\nlink set {link} up\n");
        }
        run_with_input(command_in_netns(self.switch_pid, "ip").args(["-batch", "-"]), &outside)?;
        run_with_input(command_in_netns(pid, "ip").args(["-batch", "-"]), &inside)?;
        Ok(())
    }
}

/// The processes whose `namespace` link is the pid namespace of `init`.
fn namespace_pids(init: Pid, namespace: &str) -> Result<Vec<i32>> {
    let own = std::fs::read_link(format!("/proc/{init}/ns/pid"))?;
    let all = std::fs::read_dir("/proc")?.flatten();
    let numbers = all.filter_map(|entry| entry.file_name().to_str()?.parse::<i32>().ok());
    let is_meant = |pid: &i32| {
        std::fs::read_link(format!("/proc/{pid}/ns/{namespace}")).is_ok_and(|ns| ns == own)
    };
    Ok(numbers.filter(is_meant).collect())
}

/// The `nsenter` processes that wait for commands in a host. They stop when their command stops, and must be resumed to
/// reap it, or the namespace never ends.
fn nsenter_pids(init: Pid) -> Vec<i32> {
    namespace_pids(init, "pid_for_children").unwrap_or_default()
}

fn resume_processes(pids: &[i32]) {
    for caller in pids {
        // ESRCH: it has ended.
        let _ = kill(Pid::from_raw(*caller), Signal::SIGCONT);
    }
}
