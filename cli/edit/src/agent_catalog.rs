//! `rota resource list | describe` and `rota stonith list | describe`: show the agents on this host.

use rota_cib::secret::is_secret;
use serde_json::{Value, json};

use super::agents::{AgentInfo, AgentSpec, Parameter, parse_agent_spec};
use super::resource::default_operations;
use super::session::{EditSession, OutputFormat};
use crate::error::UserError;

/// The classes of resource agents, excluding fence agents.
const CLASSES: [&str; 3] = ["ocf", "systemd", "lsb"];

/// `rota resource list [FILTER] [--nodesc]`
pub(super) fn list_resource_agents(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    list_agents(session, &CLASSES, args)
}

/// `rota stonith list [FILTER] [--nodesc]`
pub(super) fn list_fence_agents(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    list_agents(session, &["stonith"], args)
}

/// The agent's name as commands accept it.
fn display_name(agent: &AgentSpec) -> String {
    if agent.class == "stonith" { agent.agent.clone() } else { agent.to_string() }
}

fn list_agents(
    session: &mut EditSession<'_>,
    classes: &[&str],
    args: &[&str],
) -> Result<(), UserError> {
    let filter = args.first().map(|word| word.to_lowercase()).unwrap_or_default();
    let all = classes.iter().flat_map(|class| session.context.agents.all(class));
    let found: Vec<AgentSpec> =
        all.filter(|agent| display_name(agent).to_lowercase().contains(&filter)).collect();
    if found.is_empty() {
        return Err(UserError::refused(
            format!("no agent here has '{filter}' in its name"),
            "omit the filter to list all agents",
        ));
    }
    let only_names = session.has_option("--nodesc");
    for agent in found {
        let info = if only_names { None } else { session.context.agents.describe(&agent) };
        let summary = info.map(|info| info.summary).filter(|summary| !summary.is_empty());
        let summary = summary.map(|summary| format!(" - {}", one_line(&summary)));
        session.write_line(format!("{}{}", display_name(&agent), summary.unwrap_or_default()));
    }
    Ok(())
}

/// `rota resource describe [CLASS:[PROVIDER:]]AGENT`
pub(super) fn describe_resource_agent(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    let [agent] = args else { return Err(UserError::Form) };
    let agent = parse_agent_spec(agent, session.context.agents)?;
    describe_agent(session, &agent, "Resource options:")
}

/// `rota stonith describe AGENT`
pub(super) fn describe_fence_agent(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    let [agent] = args else { return Err(UserError::Form) };
    let agent = agent.strip_prefix("stonith:").unwrap_or(agent).to_owned();
    describe_agent(
        session,
        &AgentSpec { class: "stonith".into(), provider: None, agent },
        "Stonith options:",
    )
}

fn describe_agent(
    session: &mut EditSession<'_>,
    agent: &AgentSpec,
    heading: &str,
) -> Result<(), UserError> {
    session.accept_options(&["--full"]);
    let Some(info) = session.context.agents.describe(agent) else {
        let all = session.context.agents.all(&agent.class);
        let names: Vec<String> = all.iter().map(display_name).collect();
        let names = names.iter().map(String::as_str);
        return Err(UserError::not_found("agent", &display_name(agent), names));
    };
    if session.output_format(&[OutputFormat::Text, OutputFormat::Json])? == OutputFormat::Json {
        session.write_json(&agent_json(agent, &info));
        return Ok(());
    }
    session.write_line(format!("{} - {}", display_name(agent), one_line(&info.summary)));
    if !info.description.trim().is_empty() {
        session.write_line(format!("\n{}", info.description.trim()));
    }
    write_parameters(session, &info, heading);
    let operations = default_operations(agent, &info);
    if !operations.is_empty() {
        session.write_line("\nDefault operations:");
    }
    for (name, attributes) in operations {
        session.write_line(format!("  {name}:"));
        attributes
            .iter()
            .for_each(|(name, value)| session.write_line(format!("    {name}={value}")));
    }
    Ok(())
}

fn agent_json(agent: &AgentSpec, info: &AgentInfo) -> Value {
    let parameter = |parameter: &Parameter| {
        json!({
            "name": parameter.name,
            "description": one_line(&parameter.meaning),
            "required": parameter.required,
            "deprecated": parameter.is_deprecated,
            "secret": is_secret(&parameter.name),
            "default": parameter.default,
            "choices": parameter.choices,
        })
    };
    json!({
        "name": display_name(agent),
        "summary": one_line(&info.summary),
        "description": info.description.trim(),
        "parameters": Value::from_iter(info.parameters.iter().map(parameter)),
    })
}

fn write_parameters(session: &mut EditSession<'_>, info: &AgentInfo, heading: &str) {
    if info.parameters.is_empty() {
        return;
    }
    session.write_line(format!("\n{heading}"));
    for parameter in &info.parameters {
        let required = if parameter.required { " (required)" } else { "" };
        let default = parameter.default.as_ref().filter(|default| !default.is_empty());
        let default = default.map(|default| format!(" (default: {default})")).unwrap_or_default();
        let other = parameter.same_as.as_ref().map(|other| format!(" (alias of '{other}')"));
        let meaning = one_line(&parameter.meaning) + &other.unwrap_or_default();
        session.write_line(format!("  {}{required}: {meaning}{default}", parameter.name));
    }
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// `rota resource standards`
pub(super) fn list_standards(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    let available = CLASSES.iter().filter(|class| !session.context.agents.all(class).is_empty());
    let available: Vec<&str> = available.copied().collect();
    available.iter().for_each(|class| session.write_line(class));
    Ok(())
}

/// `rota resource providers`
pub(super) fn list_providers(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    let agents = session.context.agents.all("ocf").into_iter();
    let mut providers: Vec<String> = agents.filter_map(|agent| agent.provider).collect();
    providers.dedup();
    providers.iter().for_each(|provider| session.write_line(provider));
    Ok(())
}

/// `rota resource agents [STANDARD[:PROVIDER]]`
pub(super) fn list_agent_names(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    let all = CLASSES.iter().flat_map(|class| session.context.agents.all(class));
    let is_selected = |agent: &AgentSpec| match args.first().map(|word| word.split_once(':')) {
        None => true,
        Some(Some((class, provider))) => {
            agent.class == class && agent.provider.as_deref() == Some(provider)
        }
        Some(None) => args.first() == Some(&agent.class.as_str()),
    };
    let names: Vec<String> = all.filter(is_selected).map(|agent| agent.agent).collect();
    if names.is_empty() {
        let advice = "'rota resource standards' and 'providers' list the valid values";
        return Err(UserError::refused("no matching agents are installed on this host", advice));
    }
    names.iter().for_each(|name| session.write_line(name));
    Ok(())
}
