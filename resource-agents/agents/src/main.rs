//! Rota's OCF agents as one multi-call program. The program name selects the agent: a link `resource.d/rota/vip` is
//! `ocf:rota:vip`. Called as `rota-agent`, it takes the agent as its first argument (`rota-agent vip monitor`).
//! `rota-agent list` prints the names to link.
//!
//! All are plain OCF 1.1 agents, so they run under any cluster manager or by hand.

use std::ffi::OsStr;
use std::path::Path;
use std::process::ExitCode;

use rota_agents::cinder_volume::CinderVolume;
use rota_agents::galera::{Galera, GaleraRecovery};
use rota_agents::galera_health::GaleraHealth;
use rota_agents::haproxy::Haproxy;
use rota_agents::ocf::{self, Agent, OcfCode};
use rota_agents::rabbitmq::RabbitMq;
use rota_agents::vip::Vip;
use rota_agents::{Observer, connection_guard, dlm};

const AGENTS: &[&dyn Agent] = &[
    &CinderVolume,
    connection_guard::AGENT,
    dlm::AGENT,
    &Galera,
    &GaleraHealth,
    &GaleraRecovery,
    &Haproxy,
    &Observer,
    &RabbitMq,
    &Vip,
];

fn main() -> ExitCode {
    let mut args = std::env::args();
    let called = args.next().unwrap_or_default();
    let mut name = Path::new(&called).file_name().and_then(OsStr::to_str).unwrap_or("").to_owned();
    if name == "rota-agent" {
        name = args.next().unwrap_or_default();
    }
    if name == "list" {
        AGENTS.iter().for_each(|agent| println!("{}", agent.meta().name));
        return ocf::exit_status(OcfCode::Success);
    }
    let Some(agent) = AGENTS.iter().find(|agent| agent.meta().name == name) else {
        let known: Vec<&str> = AGENTS.iter().map(|agent| agent.meta().name).collect();
        eprintln!("usage: rota-agent AGENT ACTION, with one of: {}", known.join(" "));
        return ocf::exit_status(OcfCode::NotInstalled);
    };
    ocf::run(*agent, args.next().as_deref())
}
