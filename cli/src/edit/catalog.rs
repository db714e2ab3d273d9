//! Agents on this host: `rota resource list`, `describe`, and the same of fence agents.

use rota_cib::secret::is_secret;
use serde_json::{Value, json};

use super::agents::{AgentInfo, AgentSpec, Parameter, parse};
use super::resource::default_operations;
use super::work::{Format, Work};
use crate::error::UserError;

/// Classes of agents for services.
const CLASSES: [&str; 3] = ["ocf", "systemd", "lsb"];

/// `rota resource list [FILTER] [--nodesc]`
pub(super) fn services(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    list(work, &CLASSES, words)
}

/// `rota stonith list [FILTER] [--nodesc]`
pub(super) fn devices(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    list(work, &["stonith"], words)
}

/// The agent's name as commands accept it.
fn shown(agent: &AgentSpec) -> String {
    if agent.class == "stonith" { agent.agent.clone() } else { agent.to_string() }
}

fn list(work: &mut Work<'_>, classes: &[&str], words: &[&str]) -> Result<(), UserError> {
    let filter = words.first().map(|word| word.to_lowercase()).unwrap_or_default();
    let all = classes.iter().flat_map(|class| work.context.agents.all(class));
    let found: Vec<AgentSpec> =
        all.filter(|agent| shown(agent).to_lowercase().contains(&filter)).collect();
    if found.is_empty() {
        return Err(UserError::refused(
            format!("no agent here has '{filter}' in its name"),
            "omit the filter to list all agents",
        ));
    }
    let only_names = work.has("--nodesc");
    for agent in found {
        let info = if only_names { None } else { work.context.agents.describe(&agent) };
        let summary = info.map(|info| info.summary).filter(|summary| !summary.is_empty());
        let summary = summary.map(|summary| format!(" - {}", one_line(&summary)));
        work.line(format!("{}{}", shown(&agent), summary.unwrap_or_default()));
    }
    Ok(())
}

/// `rota resource describe [CLASS:[PROVIDER:]]AGENT`
pub(super) fn describe_service(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let [agent] = words else { return Err(UserError::Form) };
    let agent = parse(agent, work.context.agents)?;
    describe(work, &agent, "Resource options:")
}

/// `rota stonith describe AGENT`
pub(super) fn describe_device(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let [agent] = words else { return Err(UserError::Form) };
    let agent = agent.strip_prefix("stonith:").unwrap_or(agent).to_owned();
    describe(
        work,
        &AgentSpec { class: "stonith".into(), provider: None, agent },
        "Stonith options:",
    )
}

fn describe(work: &mut Work<'_>, agent: &AgentSpec, heading: &str) -> Result<(), UserError> {
    work.does_anyway(&["--full"]);
    let Some(info) = work.context.agents.describe(agent) else {
        let all = work.context.agents.all(&agent.class);
        let names: Vec<String> = all.iter().map(shown).collect();
        let names = names.iter().map(String::as_str);
        return Err(UserError::not_found("agent", &shown(agent), names));
    };
    if work.format(&[Format::Text, Format::Json])? == Format::Json {
        work.json(&as_json(agent, &info));
        return Ok(());
    }
    work.line(format!("{} - {}", shown(agent), one_line(&info.summary)));
    if !info.description.trim().is_empty() {
        work.line(format!("\n{}", info.description.trim()));
    }
    options(work, &info, heading);
    let operations = default_operations(agent, &info);
    if !operations.is_empty() {
        work.line("\nDefault operations:");
    }
    for (name, attributes) in operations {
        work.line(format!("  {name}:"));
        attributes.iter().for_each(|(name, value)| work.line(format!("    {name}={value}")));
    }
    Ok(())
}

fn as_json(agent: &AgentSpec, info: &AgentInfo) -> Value {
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
        "name": shown(agent),
        "summary": one_line(&info.summary),
        "description": info.description.trim(),
        "parameters": Value::from_iter(info.parameters.iter().map(parameter)),
    })
}

fn options(work: &mut Work<'_>, info: &AgentInfo, heading: &str) {
    if info.parameters.is_empty() {
        return;
    }
    work.line(format!("\n{heading}"));
    for parameter in &info.parameters {
        let required = if parameter.required { " (required)" } else { "" };
        let default = parameter.default.as_ref().filter(|default| !default.is_empty());
        let default = default.map(|default| format!(" (default: {default})")).unwrap_or_default();
        let other = parameter.same_as.as_ref().map(|other| format!(" (alias of '{other}')"));
        let meaning = one_line(&parameter.meaning) + &other.unwrap_or_default();
        work.line(format!("  {}{required}: {meaning}{default}", parameter.name));
    }
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// `rota resource standards`
pub(super) fn standards(work: &mut Work<'_>, _: &[&str]) -> Result<(), UserError> {
    let there = CLASSES.iter().filter(|class| !work.context.agents.all(class).is_empty());
    let there: Vec<&str> = there.copied().collect();
    there.iter().for_each(|class| work.line(class));
    Ok(())
}

/// `rota resource providers`
pub(super) fn providers(work: &mut Work<'_>, _: &[&str]) -> Result<(), UserError> {
    let agents = work.context.agents.all("ocf").into_iter();
    let mut providers: Vec<String> = agents.filter_map(|agent| agent.provider).collect();
    providers.dedup();
    providers.iter().for_each(|provider| work.line(provider));
    Ok(())
}

/// `rota resource agents [STANDARD[:PROVIDER]]`
pub(super) fn agents(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let all = CLASSES.iter().flat_map(|class| work.context.agents.all(class));
    let is_meant = |agent: &AgentSpec| match words.first().map(|word| word.split_once(':')) {
        None => true,
        Some(Some((class, provider))) => {
            agent.class == class && agent.provider.as_deref() == Some(provider)
        }
        Some(None) => words.first() == Some(&agent.class.as_str()),
    };
    let names: Vec<String> = all.filter(is_meant).map(|agent| agent.agent).collect();
    if names.is_empty() {
        let advice = "'rota resource standards' and 'providers' list the valid values";
        return Err(UserError::refused("no matching agents are installed on this host", advice));
    }
    names.iter().for_each(|name| work.line(name));
    Ok(())
}
