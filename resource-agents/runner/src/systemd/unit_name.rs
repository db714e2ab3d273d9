//! Names of units.

/// The full systemd unit name of a resource. A name without a unit type gets `.service`.
pub(crate) fn full_unit_name(name: &str) -> String {
    const KINDS: [&str; 8] =
        ["service", "socket", "mount", "timer", "path", "target", "slice", "device"];
    match name.rsplit_once('.') {
        Some((_, kind)) if KINDS.contains(&kind) => name.to_owned(),
        _ => format!("{name}.service"),
    }
}

/// The error message if `unit` is a template without an instance. A template has no state, so every query would fail.
pub(super) fn missing_instance_error(unit: &str) -> Option<String> {
    let (template, _) = unit.rsplit_once('.')?;
    let template = template.strip_suffix('@')?;
    Some(format!("{unit} is a template: name an instance of it ({template}@NAME)"))
}

/// Whether systemd can run a unit with this full name (systemd.unit(5)), which also makes it safe in a path.
pub(crate) fn is_valid_unit_name(unit: &str) -> bool {
    unit.chars().all(|it| it.is_ascii_alphanumeric() || ":-_.\\@".contains(it))
        && missing_instance_error(unit).is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_name_without_a_type_defaults_to_service() {
        assert_eq!(full_unit_name("haproxy"), "haproxy.service");
        assert_eq!(
            full_unit_name("dbus-org.freedesktop.login1"),
            "dbus-org.freedesktop.login1.service"
        );
        assert_eq!(full_unit_name("var-lib.mount"), "var-lib.mount");
    }

    #[test]
    fn template_without_an_instance_is_detected() {
        let is_template = |name| missing_instance_error(&full_unit_name(name)).is_some();
        assert!(is_template("db@") && is_template("db@.service") && is_template("db@.socket"));
        assert!(!is_template("db@main") && !is_template("db") && !is_template("db@a.b"));
    }
}
