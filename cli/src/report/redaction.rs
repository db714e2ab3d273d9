//! Removes passwords from the files of a report.

use rota_access::display::{is_sensitive, redact_message, url_passwords};
use rota_cib::Cib;
use rota_cib::secret::REDACTED;
use rota_ids::xml::Escaping;
use rota_xml::Element;

/// Shorter secrets are not searched for, because they would match by chance.
const SECRET_BYTES_MIN: usize = 4;

/// A document with all passwords redacted.
pub(super) fn redact_document(document: &str) -> Result<String, rota_xml::XmlError> {
    let mut root = Element::from_xml(document)?;
    redact_element(&mut root);
    Ok(root.text())
}

/// The configuration's passwords in plain and escaped forms.
pub(super) fn collect_secrets(cib: &Cib) -> Vec<String> {
    let mut all = Vec::new();
    cib.config.for_each_set(|_, _, set| {
        let pairs = set.pairs.iter().filter_map(|pair| pair.name.as_ref().zip(pair.value.as_ref()));
        let secrets = pairs.flat_map(|(name, value)| {
            let whole = is_sensitive(name, "").then_some(value.as_str());
            url_passwords(value).map(|at| &value.as_str()[at]).chain(whole)
        });
        for value in secrets.filter(|value| value.len() >= SECRET_BYTES_MIN) {
            let in_json = value.replace('\\', "\\\\").replace('"', "\\\"");
            let in_xml = Escaping::DoubleQuoted.escape(value);
            all.extend([value.to_owned(), in_json, in_xml]);
        }
    });
    all
}

/// Redacts these passwords from a text, since agents may print them.
pub(super) fn redact_text(text: &[u8], secrets: &[String]) -> String {
    let text = String::from_utf8_lossy(text).into_owned();
    redact_message(&secrets.iter().fold(text, |text, secret| text.replace(secret, REDACTED)))
}

fn redact_element(element: &mut Element) {
    let pair = element.get("name").zip(element.get("value"));
    if pair.is_some_and(|(name, value)| is_sensitive(name, value)) {
        element.set("value", REDACTED);
    }
    // Such as the container options of a bundle.
    for (_, value) in element.attributes.iter_mut().filter(|(_, value)| is_sensitive("", value)) {
        REDACTED.clone_into(value);
    }
    element.children.iter_mut().for_each(redact_element);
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
    fn urls_and_cookies_are_redacted() {
        let text = r#"<a><nvpair name="erlang_cookie" value="abc"/><recipient value="https://u:abc@h/"/></a>"#;
        assert!(!redact_document(text).expect("a document").contains("abc"));
        assert_eq!(redact_text(b"mysql://u:abc@h", &[]), "mysql://u:********@h");
    }

    #[test]
    fn passwords_in_agent_output_are_redacted() {
        let text = r#"<cib validate-with="pacemaker-3.9"><configuration><resources><primitive id="a" class="ocf"
            provider="x" type="y"><instance_attributes id="i"><nvpair id="p" name="password" value="a&amp;b&quot;c"/>
            <nvpair id="u" name="user" value="keystone"/></instance_attributes></primitive></resources></configuration></cib>"#;
        let secrets = collect_secrets(&xml::read(text.as_bytes()).expect("a document"));
        let redacted = redact_text(br#"keystone: a&b"c a&amp;b&quot;c a&b\"c"#, &secrets);
        assert_eq!(redacted, format!("keystone: {REDACTED} {REDACTED} {REDACTED}"));
    }
}
