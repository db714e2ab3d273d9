//! Names of units.

/// The unit that a resource means. A plain name means a service.
pub(super) fn unit(name: &str) -> String {
    const KINDS: [&str; 8] =
        ["service", "socket", "mount", "timer", "path", "target", "slice", "device"];
    match name.rsplit_once('.') {
        Some((_, kind)) if KINDS.contains(&kind) => name.to_owned(),
        _ => format!("{name}.service"),
    }
}

/// The error message if `unit` is a template without an instance. A template has no state, so every query would fail.
pub(super) fn lacks_instance(unit: &str) -> Option<String> {
    let (template, _) = unit.rsplit_once('.')?;
    let template = template.strip_suffix('@')?;
    Some(format!("{unit} is a template: name an instance of it ({template}@NAME)"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plain_name_is_a_service() {
        assert_eq!(unit("haproxy"), "haproxy.service");
        assert_eq!(unit("dbus-org.freedesktop.login1"), "dbus-org.freedesktop.login1.service");
        assert_eq!(unit("var-lib.mount"), "var-lib.mount");
    }

    #[test]
    fn template_without_an_instance_is_detected() {
        let is_template = |name| lacks_instance(&unit(name)).is_some();
        assert!(is_template("db@") && is_template("db@.service") && is_template("db@.socket"));
        assert!(!is_template("db@main") && !is_template("db") && !is_template("db@a.b"));
    }
}
