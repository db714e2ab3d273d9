//! A missing or empty selector, as an unset shell variable leaves it, never means "all".

use super::resource_scope::{sample_cib, try_command};

/// Commands with `$` for a selector, a valid value, and whether the value may also be omitted.
const SELECTORS: &[(&str, &str, bool)] = &[
    ("stonith level clear stonith $", "pdu", false),
    ("stonith level clear target $", "n1", false),
    ("stonith level clear $", "n1", true),
    ("stonith level delete 1 stonith $", "pdu", false),
    ("stonith level delete 1 target $", "n1", false),
    ("stonith level delete 1 target n1 stonith $", "pdu", false),
    ("stonith level delete 1 target $ stonith pdu", "n1", false),
    ("stonith level delete 1 stonith pdu target $", "n1", false),
    ("stonith level delete 1 stonith $ target n1", "pdu", false),
    ("stonith level add 2 regexp%$ pdu", "n.", false),
    ("constraint location regexp%$ avoids n1", "db", false),
    ("constraint location db avoids $", "n1", false),
    ("constraint delete $", "together", false),
    ("tag update t add $ remove db", "g", false),
    ("tag update t add g remove $", "db", false),
    ("resource cleanup $", "db", true),
    ("resource cleanup node=$", "n1", false),
    ("resource cleanup db operation=$", "start", false),
    ("resource refresh node=$", "n1", false),
    ("resource ungroup g $", "ip", true),
    ("resource delete $", "db", false),
    ("node standby $", "n1", true),
];

#[test]
fn an_empty_selector_is_refused() {
    let mut cib = sample_cib();
    for line in [
        "stonith create pdu fence_apc --force",
        "stonith level add 1 n1 pdu",
        "tag create t db web",
    ] {
        cib.config = try_command(&cib, line).unwrap().config.unwrap();
    }
    for (line, value, is_optional) in SELECTORS {
        let error = |value| try_command(&cib, &line.replace('$', value)).err();
        assert!(error(value).is_none(), "{line}: {:?}", error(value));
        assert!(error("''").is_some(), "{line} accepts an empty value");
        assert_eq!(error("").is_none(), *is_optional, "{line} without a value");
    }
}
