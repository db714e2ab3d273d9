//! `corosync-cmapctl` and a matching `corosync.conf`: the cluster's name and nodes.

use rota_client::client::{Client, socket_path};
use rota_client::{out, out_part};
use rota_status::Status;

use super::super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::super::crm_node::is_member;
use super::super::failure::{EXIT_ERROR, Failure, ToolResult};
use super::fetch_status;

/// The options of `corosync-cmapctl`.
pub const CMAPCTL_OPTIONS: &[FlagSpec] = &[("binary", "b", &[], Flag), ("get", "g", &[], Value)];

/// The emulated Corosync cmap entries, each as key, type and value.
fn cmap_entries(report: &Status) -> Vec<(String, &'static str, String)> {
    let mut keys = vec![
        ("quorum.provider".to_owned(), "str", "corosync_votequorum".to_owned()),
        ("totem.cluster_name".to_owned(), "str", report.cluster.to_string()),
        ("totem.transport".to_owned(), "str", "knet".to_owned()),
        ("totem.version".to_owned(), "u32", "2".to_owned()),
    ];
    for (at, node) in report.nodes.iter().enumerate() {
        let name = node.name.to_string();
        if node.name == report.via {
            keys.push(("nodelist.local_node_pos".to_owned(), "u32", at.to_string()));
        }
        keys.push((format!("nodelist.node.{at}.name"), "str", name.clone()));
        keys.push((format!("nodelist.node.{at}.nodeid"), "u32", node.id.to_string()));
        keys.push((format!("nodelist.node.{at}.ring0_addr"), "str", name));
        let status = if is_member(node) { "joined" } else { "left" };
        keys.push((format!("runtime.members.{}.status", node.id), "str", status.to_owned()));
    }
    keys
}

/// Runs `corosync-cmapctl`, which prints all keys, the keys with a given prefix, or one key.
pub fn cmapctl(argv: &[String]) -> ToolResult {
    let args = Args::parse("corosync-cmapctl", argv, CMAPCTL_OPTIONS)?;
    let mut keys = cmap_entries(&fetch_status()?);
    let cluster_settings = Client::connect_to(&socket_path())?.cluster_settings()?;
    let token = cluster_settings.lost_after_ms.unwrap_or(cluster_settings.own_lost_after_ms);
    keys.push(("runtime.config.totem.token".to_owned(), "u32", token.to_string()));
    keys.sort();
    let is_selected = |name: &str| match args.value("get") {
        Some(key) => key == name,
        None => {
            args.positionals.is_empty()
                || args.positionals.iter().any(|word| name.starts_with(word))
        }
    };
    let mut count = 0;
    for (name, kind, value) in keys.iter().filter(|(name, ..)| is_selected(name)) {
        count += 1;
        out!("{name} ({kind}) = {value}");
    }
    match args.value("get") {
        Some(key) if count == 0 => {
            Err(Failure::new(EXIT_ERROR, format!("Can't get key {key}. Error CS_ERR_NOT_EXIST")))
        }
        Some(_) | None => Ok(()),
    }
}

/// Prints a `corosync.conf` for clients that read the node list from that file (`rota compat corosync.conf`).
pub fn print_corosync_conf() -> ToolResult {
    out_part!("{}", render_corosync_conf(&fetch_status()?));
    Ok(())
}

fn render_corosync_conf(report: &Status) -> String {
    let nodes = report.nodes.iter().map(|node| {
        let (name, id) = (&node.name, node.id);
        format!("    node {{\n        ring0_addr: {name}\n        name: {name}\n        nodeid: {id}\n    }}\n")
    });
    format!(
        "# Written by 'rota compat corosync.conf' for programs that read it; Rota does not.\n\
         totem {{\n    version: 2\n    cluster_name: {}\n    transport: knet\n}}\n\n\
         nodelist {{\n{}}}\n\nquorum {{\n    provider: corosync_votequorum\n}}\n",
        report.cluster,
        String::from_iter(nodes)
    )
}

/// Refuses a reload of a `corosync.conf` that Rota has not generated, because its settings would not take effect.
pub(super) fn check_corosync_conf_unedited() -> ToolResult {
    const PATH: &str = "/etc/corosync/corosync.conf";
    let Ok(text) = std::fs::read_to_string(PATH) else { return Ok(()) };
    let maintained = rota_client::host::config_directory(None).generated_corosync_conf();
    if maintained.is_ok_and(|it| it == text) || text == render_corosync_conf(&fetch_status()?) {
        return Ok(());
    }
    let message = format!(
        "corosync-cfgtool: {PATH} differs from the cluster's settings, and Rota does not read it. Use 'rota cluster \
         timing', 'rota cluster link' or 'rota quorum update'"
    );
    Err(Failure::new(EXIT_ERROR, message))
}
