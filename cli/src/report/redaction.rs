//! Removes passwords from the files of a report.

use rota_access::internal::redact_element;
use rota_cib::Cib;
use rota_cib::internal::Secrets;
use rota_xml::Element;

/// A document with all passwords redacted.
pub(super) fn redact_document(document: &str) -> Result<String, rota_xml::XmlError> {
    let mut root = Element::from_xml(document)?;
    redact_element(&mut root);
    Ok(root.text())
}

/// Adds the configuration's secrets, which the logs of agents and of older releases may quote.
pub(super) fn collect_secrets(cib: &Cib, secrets: &mut Secrets) {
    cib.config.for_each_set(|_, _, set| {
        for (name, value) in
            set.pairs.iter().filter_map(|it| it.name.as_ref().zip(it.value.as_ref()))
        {
            secrets.add_parameter(name, value);
        }
    });
    for op in cib.config.all_primitives().flat_map(|it| &it.operations.ops) {
        op.attributes.iter().for_each(|(name, value)| secrets.add_parameter(name, value));
    }
    for recipient in cib.config.alerts.iter().flat_map(|alert| &alert.recipients) {
        secrets.add_recipient(&recipient.value);
    }
}

#[cfg(test)]
mod tests {
    use rota_cib::secret::REDACTED;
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
        collect_secrets(&xml::read(text.as_bytes()).expect("a document"), &mut secrets);
        let redacted = secrets.redact(r#"keystone: a&b"c a&amp;b&quot;c a&b\"c"#);
        assert_eq!(redacted, format!("keystone: {REDACTED} {REDACTED} {REDACTED}"));
    }
}
