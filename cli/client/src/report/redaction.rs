//! Removes passwords and free text from the files of a report.

use std::collections::BTreeSet;

use rota_cib::access::redact_element;
use rota_cib::change::Edit;
use rota_cib::dom::Element;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::Resource;
use rota_cib::secret::{REDACTED, Secrets};
use rota_cib::{Config, Text};

/// A document with all passwords redacted.
pub(super) fn redact_document(document: &str) -> Result<String, rota_cib::dom::XmlError> {
    let mut root = Element::from_xml(document)?;
    redact_element(&mut root);
    Ok(root.text())
}

/// Adds the configuration's secrets, which the logs of agents and of older releases may quote. Free text, such as a
/// command, counts too, because it can hold a secret in any form.
pub(super) fn collect_secrets(config: &Config, nodes: &BTreeSet<Text>, secrets: &mut Secrets) {
    let mut add = |name: &str, value: &str| {
        secrets.add_parameter(name, value);
        let words = || value.split_whitespace();
        if words().count() > 1 && !words().all(|word| nodes.contains(word)) {
            secrets.add(value);
        }
    };
    config.for_each_set(|_, _, set| {
        for (name, value) in
            set.pairs.iter().filter_map(|it| it.name.as_ref().zip(it.value.as_ref()))
        {
            add(name, value);
        }
    });
    let operations = config.all_primitives().flat_map(|it| &it.operations.ops);
    let containers = config.resources.iter().filter_map(|resource| match resource {
        Resource::Bundle(bundle) => Some(&bundle.container),
        _ => None,
    });
    for (name, value) in operations.flat_map(|op| &op.attributes).chain(containers.flatten()) {
        add(name, value);
    }
    for description in config.all_primitives().filter_map(|it| it.description.as_ref()) {
        add("", description);
    }
    for recipient in config.alerts.iter().flat_map(|alert| &alert.recipients) {
        secrets.add_recipient(&recipient.value);
    }
}

/// The elements that edits set, for [`collect_secrets`].
pub(super) fn edited_elements(edits: &[Edit]) -> Config {
    let mut config = Config::default();
    for edit in edits {
        match edit {
            Edit::Put { item, .. } => item.clone().add_to(&mut config),
            Edit::SetProperties { values, .. } => {
                let pair = |(name, value): &(Text, Text)| NvPair {
                    name: Some(name.clone()),
                    value: Some(value.clone()),
                    ..NvPair::default()
                };
                let pairs = values.iter().map(pair).collect();
                config.properties.push(NvSet { pairs, ..NvSet::default() });
            }
            // The report does not show their content.
            Edit::Remove { .. } | Edit::ReplaceAll(_) => {}
        }
    }
    config
}

/// Cuts a recorded command off at its first argument with spaces, which is quoted. A command that was refused, or whose
/// record is truncated, has free text that no configuration holds.
pub(super) fn without_free_text(command: &str) -> String {
    match command.split_once('"') {
        Some((start, _)) => format!("{start}{REDACTED}"),
        None => command.to_owned(),
    }
}

/// Applies [`without_free_text`] to the commands in a daemon log.
pub(super) fn without_free_text_in_log(log: &str) -> String {
    let redact = |line: &str| {
        let start = line.find("command: ").or_else(|| line.find("command ended: "));
        let (before, command) = line.split_at(start.unwrap_or(line.len()));
        format!("{before}{}\n", without_free_text(command))
    };
    log.lines().map(redact).collect()
}

#[cfg(test)]
mod tests {
    use rota_cib::xml;

    use super::*;

    #[test]
    fn passwords_are_redacted_throughout_the_cib() {
        let pair =
            r#"<nvpair id="p" name="password" value="abc"/><nvpair id="i" name="ip" value="::1"/>"#;
        let wrap = |tag: &str| format!("<{tag} id=\"x\">{pair}</{tag}>");
        let text = format!(
            "<cib><configuration><nodes><node id=\"1\" uname=\"n1\">{0}</node></nodes><resources><group \
             id=\"g\">{0}<primitive id=\"a\" class=\"ocf\" provider=\"x\" type=\"y\">{0}<operations><op \
             id=\"o\" name=\"monitor\" interval=\"5\">{0}</op></operations></primitive></group></resources>\
             </configuration></cib>",
            wrap("instance_attributes")
        );
        let redacted = redact_document(&text).expect("a document");
        assert_eq!(
            (redacted.matches(REDACTED).count(), redacted.matches("::1").count()),
            (4, 4),
            "{redacted}"
        );
        assert!(!redacted.contains("abc"), "{redacted}");
    }

    #[test]
    fn a_logged_command_ends_before_its_free_text() {
        let log = "INFO command: rota resource update job \"check=login as abc…\nINFO node \"n1\" joined\n";
        let expected =
            format!("INFO command: rota resource update job {REDACTED}\nINFO node \"n1\" joined\n");
        assert_eq!(without_free_text_in_log(log), expected);
    }

    #[test]
    fn urls_and_cookies_are_redacted() {
        let text = r#"<a><nvpair name="erlang_cookie" value="abc"/><recipient value="https://u:abc@h/"/></a>"#;
        assert!(!redact_document(text).expect("a document").contains("abc"));
        assert_eq!(Secrets::default().redact("mysql://u:abc@h"), "mysql://u:********@h");
    }

    #[test]
    fn passwords_in_agent_output_are_redacted() {
        let text = r#"<cib validate-with="pacemaker-3.9"><configuration><resources><primitive id="a" class="ocf"
            provider="x" type="y"><instance_attributes id="i"><nvpair id="p" name="password" value="a&amp;b&quot;c"/>
            <nvpair id="u" name="user" value="keystone"/></instance_attributes></primitive></resources></configuration></cib>"#;
        let mut secrets = Secrets::default();
        collect_secrets(
            &xml::read(text.as_bytes()).expect("a document").config,
            &BTreeSet::new(),
            &mut secrets,
        );
        let redacted = secrets.redact(r#"keystone: a&b"c a&amp;b&quot;c a&b\"c"#);
        assert_eq!(redacted, format!("keystone: {REDACTED} {REDACTED} {REDACTED}"));
    }
}
