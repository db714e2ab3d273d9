//! Fence device passwords are redacted for other users than root, and survive their edits.

use rota_cib::access::redaction::{redact, restore_secrets, secret_exposed_by};
use rota_cib::change::{Change, Configure, apply, diff};
use rota_cib::secret::REDACTED;
use rota_cib::{Cib, xml};
use rota_types::WallTime;

fn cib() -> Cib {
    let text = r#"<cib><configuration><crm_config/><nodes/><resources>
        <primitive id="f1" class="stonith" type="fence_x"><instance_attributes id="f1-i">
          <nvpair id="f1-ip" name="ip" value="10.0.0.1"/>
          <nvpair id="f1-pw" name="password" value="s3cret"/>
        </instance_attributes><instance_attributes id="f1-late">
          <nvpair id="f1-late-pw" name="password" value="of the night"/>
        </instance_attributes></primitive>
        <primitive id="db" class="ocf" provider="heartbeat" type="pgsql"><instance_attributes id="db-i">
          <nvpair id="db-pw" name="password" value="agents read it"/>
        </instance_attributes></primitive>
        </resources><constraints/></configuration><status/></cib>"#;
    xml::read(text.as_bytes()).expect("a good document")
}

/// Applies an edit that was made to the redacted configuration.
fn edit_redacted(edit: impl Fn(&str) -> String) -> Result<String, String> {
    let mut current = cib();
    let mut redacted = current.clone();
    redact(&mut redacted.config);
    let after = xml::read(edit(&xml::write(&redacted)).as_bytes()).expect("a good document");
    let edits = diff(&redacted.config, &after.config);
    let mut change = Change::Configure(Configure { edits, force: true, ..Configure::default() });
    restore_secrets(&mut change, &current.config).map_err(|unknown| unknown.to_string())?;
    apply(&mut current, &change, WallTime(0)).map_err(|refused| refused.to_string())?;
    Ok(xml::write(&current))
}

#[test]
fn only_fence_device_passwords_are_redacted() {
    let mut redacted = cib();
    redact(&mut redacted.config);
    let redacted = xml::write(&redacted);
    assert!(!redacted.contains("s3cret") && redacted.contains(REDACTED));
    assert!(redacted.contains("10.0.0.1") && redacted.contains("agents read it"));
}

#[test]
fn editing_a_redacted_device_keeps_its_password() {
    let after =
        edit_redacted(|redacted| redacted.replace("10.0.0.1", "10.0.0.2")).expect("it is allowed");
    assert!(after.contains("10.0.0.2") && after.contains("s3cret") && !after.contains(REDACTED));
    assert!(after.contains("of the night"), "each set keeps its own");
    let after = edit_redacted(|redacted| redacted.replace(REDACTED, "new")).expect("it is allowed");
    assert!(after.contains("\"new\"") && !after.contains("s3cret"));
}

#[test]
fn placeholder_is_refused_on_a_copy_or_a_non_device() {
    let refused =
        edit_redacted(|redacted| redacted.replace("id=\"f1\"", "id=\"f2\"")).expect_err("a copy");
    assert!(refused.starts_with("f2: "), "{refused}");
    let refused = edit_redacted(|redacted| redacted.replace("\"stonith\"", "\"lsb\""))
        .expect_err("no device");
    assert!(refused.starts_with("f1: "), "{refused}");
}

/// Whether adding the resource would expose a password.
fn is_refused(resource: &str) -> bool {
    let current = cib();
    let text = xml::write(&current).replace("</resources>", &format!("{resource}</resources>"));
    let edits = diff(&current.config, &xml::read(text.as_bytes()).expect("a good document").config);
    secret_exposed_by(&mut Change::Configure(Configure { edits, ..Configure::default() }), &current)
        .is_some()
}

fn device_xml(children: &str) -> String {
    format!("<primitive id='f2' class='stonith' type='fence_x'>{children}</primitive>")
}

#[test]
fn password_may_reference_only_a_redacted_value() {
    let exposes = |parameters: &str| is_refused(&device_xml(parameters));
    let of_pair = |pair: &str| {
        exposes(&format!("<instance_attributes id='f2-i'><nvpair {pair}/></instance_attributes>"))
    };
    assert!(exposes("<instance_attributes id-ref='db-i'/>"));
    assert!(of_pair("id-ref='db-pw'"));
    assert!(of_pair("id-ref='f1-ip' name='passwd'"));
    assert!(!exposes("<instance_attributes id-ref='f1-i'/>"));
    assert!(!of_pair("id-ref='f1-pw'"));
    assert!(!of_pair("id-ref='f1-ip'"));
}

#[test]
fn password_on_a_group_clone_or_operation_is_refused() {
    let set = "<instance_attributes id='s'><nvpair id='p' name='password' value='x'/></instance_attributes>";
    assert!(!is_refused(&device_xml(set)));
    assert!(is_refused(&format!("<group id='g'>{set}{}</group>", device_xml(""))));
    assert!(is_refused(&format!("<clone id='c'>{set}{}</clone>", device_xml(""))));
    assert!(is_refused(&device_xml(&format!(
        "<operations><op id='o' name='monitor' interval='60'>{set}</op></operations>"
    ))));
}

#[test]
fn messages_lose_only_their_secrets() {
    for pattern in [
        "db: url=mysql://ü:{}@host/x, erlang_cookie={}, port=1",
        "amqp://u:{}@a,amqp://:{}@b",
        "(parameter erlang_cookie, {} -> {})",
        "parameter erlang_cookie added, {}",
        "http://host:80/x ssh://git@host:22 http://[::1]/a@b cookie_file=/c cookie, web",
    ] {
        let redacted = rota_cib::access::display::redact_message(&pattern.replace("{}", "a/b@ç"));
        assert_eq!(redacted, pattern.replace("{}", REDACTED));
    }
}
