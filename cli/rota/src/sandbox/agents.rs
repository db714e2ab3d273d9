//! The agents and the configuration that a new sandbox gets.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;

use rota_cib::change::{Change, ReplaceConfig};
use rota_cib::{Config, xml};
use rota_client::client::Client;
use rota_edit::error::Error;

use super::layout::{CACHE_PORT, MemberRoles, Sandbox, WEB_PORT, file_error};

const AGENT_SCRIPT: &str = include_str!("agents/service.sh");

/// The user name for the simulated BMCs. The password is generated for each sandbox.
pub const BMC_USER: &str = "rota";

/// Where this machine has its OCF agents and their library.
const HOST_OCF_ROOT: &str = "/usr/lib/ocf";

/// The host's dummy agents. Real ones would change this machine's addresses or mounts.
const DUMMY_AGENTS: [&str; 4] =
    ["heartbeat/Delay", "heartbeat/Dummy", "pacemaker/Dummy", "pacemaker/Stateful"];

/// Installs the sandbox's OCF agents, links to the host's dummy agents, and the compatibility tools.
///
/// # Errors
/// When a file cannot be written.
pub fn install_agents(sandbox: &Sandbox) -> Result<(), Error> {
    let root = sandbox.ocf_root();
    let dir = root.join("resource.d/rota-sandbox");
    fs::create_dir_all(&dir).map_err(|error| file_error("creating", &dir, &error))?;
    for name in ["web", "address"] {
        let path = dir.join(name);
        fs::write(&path, AGENT_SCRIPT)
            .and_then(|()| fs::set_permissions(&path, Permissions::from_mode(0o755)))
            .map_err(|error| file_error("writing", &path, &error))?;
    }
    // Agents source hidden files in their own directory, and files in `lib`.
    let helper_files =
        fs::read_dir(Path::new(HOST_OCF_ROOT).join("resource.d/heartbeat")).into_iter().flatten();
    let helper_files =
        helper_files.flatten().map(|found| found.file_name().to_string_lossy().into_owned());
    let helper_files =
        helper_files.filter(|name| name.starts_with('.')).map(|name| format!("heartbeat/{name}"));
    let agents = DUMMY_AGENTS.iter().map(|name| (*name).to_owned()).chain(helper_files);
    let agents = agents.map(|name| format!("resource.d/{name}"));
    for name in agents.chain(["lib".to_owned()]) {
        let (target, link) = (Path::new(HOST_OCF_ROOT).join(&name), root.join(&name));
        let dir = link.parent().unwrap_or(&root);
        if target.exists() {
            fs::create_dir_all(dir)
                .and_then(|()| symlink(&target, &link))
                .map_err(|error| file_error("linking", &link, &error))?;
        }
    }
    rota_crm_tools::install_symlinks(&sandbox.tools_dir())
}

/// Commits the sandbox's properties, defaults, resources and constraints, and keeps the other CIB sections.
///
/// # Errors
/// When the cluster refuses.
pub fn configure_resources(
    client: &mut Client,
    sandbox: &Sandbox,
    roles: MemberRoles,
    password: &str,
) -> Result<(), Error> {
    let generated = parse_config(&cib_xml(sandbox, roles, password))?;
    let mut config = client.cib()?.config;
    config.properties = generated.properties;
    config.rsc_defaults = generated.rsc_defaults;
    config.resources = generated.resources;
    config.constraints = generated.constraints;
    let change = ReplaceConfig { config: Box::new(config), ..ReplaceConfig::default() };
    client.commit_change(&Change::ReplaceConfig(change))?;
    Ok(())
}

fn parse_config(document: &str) -> Result<Config, Error> {
    xml::read(document.as_bytes()).map(|cib| cib.config).map_err(|error| {
        Error::Refused(format!("the sandbox's built-in configuration is invalid: {error}"))
    })
}

fn cib_xml(sandbox: &Sandbox, roles: MemberRoles, password: &str) -> String {
    let mut resources = String::new();
    let mut constraints = String::new();
    for host in sandbox.hosts().filter(|host| !roles.is_witness(*host)) {
        let device = format!("bmc-{}", host.name());
        resources.push_str(&primitive_xml(
            &device,
            r#"class="stonith" type="fence_rota_ipmi""#,
            "60s",
            &[
                ("ip", &sandbox.bmc_addr(host).ip().to_string()),
                ("ipport", &sandbox.bmc_addr(host).port().to_string()),
                ("username", BMC_USER),
                ("password", password),
                ("cipher", "17"),
                ("pcmk_host_list", &host.name()),
            ],
        ));
        if host.is_remote() {
            continue;
        }
        // Ban each fence device from its own target, which cannot be trusted to fence itself.
        constraints.push_str(&format!(
            r#"<rsc_location id="{device}-not-at-home" rsc="{device}" node="{}" score="-INFINITY"/>"#,
            host.name()
        ));
    }
    let agent = |name| format!(r#"class="ocf" provider="rota-sandbox" type="{name}""#);
    let (web, cache) = (WEB_PORT.to_string(), CACHE_PORT.to_string());
    resources.push_str(&format!(
        r#"<group id="front">{}{}</group><clone id="cache-clone">{}</clone>"#,
        primitive_xml(
            "address",
            &agent("address"),
            "1s",
            &[("ip", &sandbox.virtual_ip_addr().ip().to_string()), ("port", &web)]
        ),
        primitive_xml("web", &agent("web"), "1s", &[("port", &web)]),
        primitive_xml("cache", &agent("web"), "5s", &[("port", &cache)]),
    ));
    format!(
        r#"<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
<configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options">
<nvpair id="o-fencing" name="stonith-enabled" value="true"/>
</cluster_property_set></crm_config>
<nodes/><resources>{resources}</resources><constraints>{constraints}</constraints>
<rsc_defaults><meta_attributes id="rsc-options">
<nvpair id="rsc-options-stickiness" name="resource-stickiness" value="1"/>
</meta_attributes></rsc_defaults>
</configuration><status/></cib>"#
    )
}

fn primitive_xml(id: &str, agent: &str, interval: &str, params: &[(&str, &str)]) -> String {
    let params: String = params
        .iter()
        .map(|(name, value)| format!(r#"<nvpair id="{id}-{name}" name="{name}" value="{value}"/>"#))
        .collect();
    format!(
        r#"<primitive id="{id}" {agent}><instance_attributes id="{id}-params">{params}</instance_attributes>
<operations><op id="{id}-monitor" name="monitor" interval="{interval}" timeout="20s"/></operations></primitive>"#
    )
}
