//! Which parameters are secret.

use rota_cib::secret::{contains_secret, is_secret};

#[test]
fn common_fence_agent_secrets_are_recognized_by_name() {
    let secrets = [
        "password",
        "passwd",
        "snmp_priv_passwd",
        "community",
        "apikey",
        "hexadecimal_kg",
        "secret_key",
        "access_key",
        "token",
    ];
    assert!(secrets.into_iter().all(is_secret));
    let open = [
        "ip",
        "username",
        "passwd_script",
        "token_file",
        "identity_file",
        "snmp_priv_prot",
        "key_value",
        "tlskey",
    ];
    assert!(!open.into_iter().any(is_secret));
}

#[test]
fn value_that_assigns_a_secret_is_private() {
    for value in ["-e POSTGRES_PASSWORD=x", "username=u,password=x,vers=3", "--token=abc"] {
        assert!(contains_secret("options", value), "{value}");
    }
    for value in ["vers=3", "password_file=/etc/p", "password=", "a b=c"] {
        assert!(!contains_secret("options", value), "{value}");
    }
}
