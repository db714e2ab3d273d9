//! A cluster of Rota in a lab.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use serde_json::Value;

use crate::host::Host;
use crate::lab::Lab;
use crate::process::{bin_dir, lab_tool_path, wait_until};
use crate::{BMC_PASSWORD, BMC_USER, SERVICE_PORT, VIP};

/// Each host's boot script, which supervises the daemon in place of an init system.
const BOOT_SCRIPT: &str = r#"#!/bin/bash
[ -e /etc/rota/rotad.toml ] || exit 0
mkdir -p -m 1755 /run/resource-agents
mkdir -p /var/log/rota
while :; do
    began=$SECONDS
    /etc/rota-lab/rotad >>/var/log/rota/rotad.log 2>&1 &
    echo $! > /run/rotad-supervised.pid
    wait $!
    code=$?
    echo "$(date +%T.%N) rotad ended with $code"
    [ $code = 0 ] && break
    [ $((SECONDS - began)) -lt 2 ] && sleep 0.2
done
"#;

/// Options for creating a cluster.
#[derive(Clone, Copy, Debug, Default)]
pub struct BootstrapOptions<'a> {
    /// The daemon that all hosts begin with, in place of the one under test.
    pub daemon: Option<&'a Path>,
    /// Whether the last host joins as a witness.
    pub witness: bool,
    /// How many hosts at the end are left out, to become remote nodes.
    pub remotes: usize,
}

/// Rota on every host of a lab.
#[derive(Debug)]
pub struct Cluster<'a> {
    lab: &'a Lab,
    bin_dir: PathBuf,
}

impl<'a> Cluster<'a> {
    /// Why there can be no cluster; `None` when there can.
    pub fn skip_reason() -> Option<String> {
        let Ok(bin) = bin_dir() else { return Some("no build directory".into()) };
        let missing = ["rotad", "rota"].into_iter().find(|name| !bin.join(name).exists());
        missing.map(|name| format!("needs {name} in {} (or ROTA_BIN_DIR)", bin.display()))
    }

    /// Makes a cluster: `init` on the first host, `join` on the others, one by one.
    ///
    /// # Errors
    /// A command fails, or the nodes do not come together.
    pub fn bootstrap(lab: &'a Lab) -> Result<Self> {
        Self::bootstrap_with(lab, BootstrapOptions::default())
    }

    /// The same with another daemon, or a witness.
    ///
    /// # Errors
    /// As [`Cluster::bootstrap`].
    pub fn bootstrap_with(lab: &'a Lab, options: BootstrapOptions<'_>) -> Result<Self> {
        Self::create(Self::attach(lab)?, options)
    }

    /// [`Cluster::bootstrap`] with the programs of another release.
    ///
    /// # Errors
    /// As [`Cluster::bootstrap`].
    pub fn bootstrap_release(lab: &'a Lab, programs: &Path) -> Result<Self> {
        Self::create(Self::attach_release(lab, programs), BootstrapOptions::default())
    }

    /// Uses the programs of another release on a cluster that exists already.
    pub fn attach_release(lab: &'a Lab, programs: &Path) -> Self {
        Self { lab, bin_dir: programs.to_owned() }
    }

    /// Uses the programs under test on a cluster that exists already.
    ///
    /// # Errors
    /// The build directory is unknown.
    pub fn attach(lab: &'a Lab) -> Result<Self> {
        Ok(Self { lab, bin_dir: bin_dir()? })
    }

    fn create(cluster: Self, options: BootstrapOptions<'_>) -> Result<Self> {
        let lab = cluster.lab;
        cluster.install_tools()?;
        for host in lab.hosts() {
            cluster.install(host, options.daemon)?;
        }
        let (first, others) =
            lab.hosts()[..lab.hosts().len() - options.remotes].split_first().context("no hosts")?;
        let mut init =
            owned_args(&["cluster", "init", "lab", "--no-start", "--node", first.name()]);
        init.extend(link_args(first));
        cluster.run_rota(first, &init)?;
        cluster.start_daemon(first)?;
        cluster.wait_online(first, 1)?;
        for (count, host) in (2..).zip(others) {
            let line = cluster.run_rota(first, &owned_args(&["cluster", "token"]))?;
            let token = line.split_whitespace().last().context("no token")?.to_owned();
            let mut join =
                owned_args(&["cluster", "join", &token, "--no-start", "--node", host.name()]);
            join.extend(link_args(host));
            if options.witness && count == lab.hosts().len() {
                join.push("--witness".to_owned());
            }
            cluster.run_rota(host, &join)?;
            cluster.start_daemon(host)?;
            cluster.wait_online(first, count)?;
        }
        Ok(cluster)
    }

    /// Configures BMC fencing and a virtual IP with a service, in one change.
    ///
    /// # Errors
    /// It is refused.
    pub fn configure(&self) -> Result<()> {
        let via = self.first_powered_host()?;
        let members = self.status(via)?["nodes"].as_array().map_or(0, Vec::len);
        let xml = configuration(self.lab.hosts(), members, &lab_tool_path()?);
        via.sh(&format!("cat > /run/configuration.xml <<'END'\n{xml}\nEND"))?;
        self.run_rota(via, &owned_args(&["cib", "replace", "/run/configuration.xml", "--force"]))
            .map(drop)
    }

    /// Runs `rota` on a host, and returns its output.
    ///
    /// # Errors
    /// The host is off, or the command fails.
    pub fn run_rota(&self, host: &Host, args: &[String]) -> Result<String> {
        let mut line = vec![self.bin_dir.join("rota").display().to_string()];
        line.extend_from_slice(args);
        let output = host.exec(&line)?;
        let printed = String::from_utf8_lossy(&output.stdout).into_owned();
        if !output.status.success() {
            let errors = String::from_utf8_lossy(&output.stderr);
            bail!("{}: {line:?}: {}\n{printed}{errors}", host.name(), output.status);
        }
        Ok(printed)
    }

    /// Like [`Cluster::run_rota`], with whitespace-separated arguments.
    ///
    /// # Errors
    /// As [`Cluster::run_rota`].
    pub fn run(&self, host: &Host, line: &str) -> Result<String> {
        self.run_rota(host, &owned_args(&line.split_whitespace().collect::<Vec<_>>()))
    }

    /// Installs a daemon binary, by default the one under test. The running daemon is not affected.
    ///
    /// # Errors
    /// The host is off.
    pub fn install(&self, host: &Host, daemon: Option<&Path>) -> Result<()> {
        let daemon = daemon.map_or_else(|| self.bin_dir.join("rotad"), Path::to_owned);
        let link = format!("ln -sfn {} /etc/rota-lab/rotad", daemon.display());
        host.sh(&format!("mkdir -p /etc/rota-lab && {link}")).map(drop)
    }

    /// `rota status` as one host sees it.
    ///
    /// # Errors
    /// It does not answer, or not in JSON.
    pub fn status(&self, host: &Host) -> Result<Value> {
        let output = self.run_rota(host, &owned_args(&["status", "--output-format", "json"]))?;
        Ok(serde_json::from_str(&output)?)
    }

    /// Waits until nothing is left to do.
    ///
    /// # Errors
    /// Something is left to do after a minute.
    pub fn settle(&self, host: &Host) -> Result<()> {
        self.run_rota(host, &owned_args(&["wait", "--timeout", "60"])).map(drop)
    }

    /// Waits until a host's daemon answers and sees this many nodes online.
    ///
    /// # Errors
    /// They do not come together.
    pub fn wait_online(&self, via: &Host, count: usize) -> Result<()> {
        let what = format!("{} sees {count} nodes online", via.name());
        wait_until(&what, Duration::from_secs(30), || {
            Ok(self.status(via).is_ok_and(|status| {
                let nodes = status["nodes"].as_array().into_iter().flatten();
                // A witness is always in standby.
                let online =
                    |node: &Value| if node["witness"] == true { "standby" } else { "online" };
                nodes.filter(|node| node["state"] == online(node)).count() >= count
            }))
        })
        .map(drop)
    }

    /// The state of a node as another one sees it; `None` when it does not know it.
    ///
    /// # Errors
    /// It does not answer.
    pub fn state_of(&self, node: &str, via: &Host) -> Result<Option<String>> {
        let all = node_states(&self.status(via)?);
        Ok(all.into_iter().find(|(name, _)| name == node).map(|(_, state)| state))
    }

    /// The number of the membership that a host knows: it grows with each change.
    ///
    /// # Errors
    /// It does not answer.
    pub fn membership_id(&self, via: &Host) -> Result<u64> {
        self.status(via)?["view"].as_u64().context("no view in the status")
    }

    /// Kills the daemon of a host as a crash would; its supervisor starts another one.
    ///
    /// # Errors
    /// The host is off, or no daemon runs there.
    pub fn kill_daemon(&self, host: &Host) -> Result<()> {
        host.sh("kill -9 $(cat /run/rotad-supervised.pid)").map(drop)
    }

    /// Reloads a host's daemon from the program on disk, as an upgrade does.
    ///
    /// # Errors
    /// The host is off, or no daemon runs there.
    pub fn reload_daemon(&self, host: &Host) -> Result<()> {
        host.sh("kill -HUP $(cat /run/rotad-supervised.pid)").map(drop)
    }

    /// The path of one of the programs under test.
    pub fn program_path(&self, name: &str) -> String {
        self.bin_dir.join(name).display().to_string()
    }

    /// Makes a host a remote node with these options, and starts its daemon now and at each boot.
    ///
    /// # Errors
    /// A command fails, or the node does not come online.
    pub fn add_remote(&self, host: &Host, options: &str) -> Result<()> {
        let (via, name, daemon) =
            (self.first_powered_host()?, host.name(), self.program_path("rota-remoted"));
        let join = self.run(via, &format!("cluster node add-remote {name} {options}"))?;
        host.sh(&format!(
            "{}\ncat > /etc/rota-lab/boot <<'END'\n#!/bin/sh\nmkdir -p -m 1755 /run/resource-agents\n\
             exec {daemon} supervise >>/var/log/rota-remoted.log 2>&1\nEND\nchmod 755 /etc/rota-lab/boot\n\
             setsid /etc/rota-lab/boot </dev/null >>/var/log/boot.log 2>&1 &",
            join.replacen("rota-remoted", &daemon, 1)
        ))?;
        self.wait_state(name, "online")
    }

    /// Waits until a member sees a node of any kind in this state.
    ///
    /// # Errors
    /// It does not within a minute.
    pub fn wait_state(&self, node: &str, state: &str) -> Result<()> {
        let predicate = || {
            Ok(self
                .state_of(node, self.first_powered_host()?)
                .is_ok_and(|it| it.as_deref() == Some(state)))
        };
        wait_until(&format!("{node} is {state}"), Duration::from_secs(60), predicate).map(drop)
    }

    /// The first host that is on.
    ///
    /// # Errors
    /// All are off.
    pub fn first_powered_host(&self) -> Result<&'a Host> {
        let found = self.lab.hosts().iter().find(|host| host.is_on());
        found.map(AsRef::as_ref).context("all hosts are off")
    }

    /// Installs the compatibility tools beside the programs, where `init` and `join` find them. The lock is needed
    /// because concurrent labs create the same links.
    fn install_tools(&self) -> Result<()> {
        let lock = std::fs::File::open(&self.bin_dir)?;
        lock.lock()?;
        let directory = self.bin_dir.join("tools").display().to_string();
        self.run_rota(self.first_powered_host()?, &owned_args(&["compat", "install", &directory]))
            .map(drop)
    }

    /// Starts the daemon of a host below its supervisor, now and at each boot.
    ///
    /// # Errors
    /// The host is off.
    pub fn start_daemon(&self, host: &Host) -> Result<()> {
        // Written from inside: an overlay's upper directory must not be changed from outside.
        host.sh(&format!(
            "cat > /etc/rota-lab/boot <<'END'\n{BOOT_SCRIPT}END\nchmod 755 /etc/rota-lab/boot\n\
             setsid /etc/rota-lab/boot </dev/null >>/var/log/boot.log 2>&1 &"
        ))
        .map(drop)
    }
}

fn configuration(hosts: &[Arc<Host>], members: usize, tool: &Path) -> String {
    let (mut nodes, mut devices, mut locations) = (String::new(), String::new(), String::new());
    for host in hosts {
        let (name, number) = (host.name(), host.number());
        if usize::from(number) <= members {
            nodes += &format!("<node id=\"{number}\" uname=\"{name}\"/>\n");
        }
        let params = [
            ("ip", format!("10.10.9.{}", 10 + number)),
            ("username", BMC_USER.to_owned()),
            ("password", BMC_PASSWORD.to_owned()),
            ("cipher", "3".to_owned()),
            ("pcmk_host_list", name.to_owned()),
        ];
        let id = format!("fence-{name}");
        devices += &primitive(&id, "class=\"stonith\" type=\"fence_rota_ipmi\"", &params, "60s");
        locations += &format!(
            "<rsc_location id=\"{id}-not-self\" rsc=\"{id}\" node=\"{name}\" score=\"-INFINITY\"/>\n"
        );
    }
    let ocf = |name: &str| format!("class=\"ocf\" provider=\"heartbeat\" type=\"{name}\"");
    let vip = [("ip", VIP), ("cidr_netmask", "24"), ("nic", "ring0")];
    let svc = [
        ("binfile", tool.display().to_string()),
        ("cmdline_options", format!("names {SERVICE_PORT}")),
    ];
    let vip = primitive("vip", &ocf("IPaddr2"), &vip.map(|(n, v)| (n, v.to_owned())), "10s");
    let svc = primitive("svc", &ocf("anything"), &svc, "1s");
    format!(
        "<cib validate-with=\"pacemaker-3.9\" admin_epoch=\"0\" epoch=\"1\" num_updates=\"0\">\n\
         <configuration>\n<crm_config><cluster_property_set id=\"options\">\n{}\
         </cluster_property_set></crm_config>\n<nodes>\n{nodes}</nodes>\n<resources>\n{devices}\
         <group id=\"front\">\n{vip}{svc}</group></resources>\n\
         <constraints>\n{locations}</constraints>\n\
         <rsc_defaults><meta_attributes id=\"defaults\">\n{}</meta_attributes></rsc_defaults>\n\
         </configuration><status/></cib>",
        nvpair("options", "stonith-enabled", "true"),
        nvpair("defaults", "resource-stickiness", "1"),
    )
}

fn primitive(id: &str, kind: &str, params: &[(&str, String)], monitor: &str) -> String {
    let set = format!("{id}-params");
    let params: String = params.iter().map(|(name, value)| nvpair(&set, name, value)).collect();
    format!(
        "<primitive id=\"{id}\" {kind}>\n<instance_attributes id=\"{set}\">\n{params}\
         </instance_attributes>\n<operations><op id=\"{id}-monitor\" name=\"monitor\" \
         interval=\"{monitor}\" timeout=\"20s\"/></operations></primitive>\n"
    )
}

fn nvpair(set: &str, name: &str, value: &str) -> String {
    format!("<nvpair id=\"{set}-{name}\" name=\"{name}\" value=\"{value}\"/>\n")
}

fn owned_args(args: &[&str]) -> Vec<String> {
    args.iter().map(|word| (*word).to_owned()).collect()
}

fn link_args(host: &Host) -> Vec<String> {
    let address = 10 + host.number();
    owned_args(&["--link", &format!("10.10.0.{address}"), "--link", &format!("10.10.1.{address}")])
}

/// (name, state) of every node in what `rota status` says.
fn node_states(status: &Value) -> Vec<(String, String)> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let nodes = ["nodes", "remotes"].into_iter().flat_map(|kind| status[kind].as_array()).flatten();
    nodes.map(|node| (text(&node["name"]), text(&node["state"]))).collect()
}
