//! Which parameters are secret.

use rota_cib::secret::{REDACTED, Secrets, contains_secret, is_secret, redact_text};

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
        "test_pass",
        "dbpass",
        "MYSQL_PWD",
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
        "bypass",
        "smb_passdb_backend",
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

#[test]
fn text_loses_the_secrets_that_their_form_gives_away() {
    for pattern in [
        "mount -o user=u,password={} /mnt",
        "mysqladmin -uprobe -p{} ping; redis-cli -p 6379 -a '{}' ping | tool --password {}",
        "mysql -p -e 1; mysql -p$PASSWORD; mkdir -pv /run/db; ls -a /",
        r#"{"reason":"-e DB_PASSWORD=\"{}\" and token='{}'","empty":"password=","next":"x"}"#,
        r#"<op name="monitor" password="{}"/>"#,
        "POST https://hooks.example.org/{} and https://chat.example.org/{} failed",
        "password=${db_password:?} password=secret-file:/etc/db password_file=/p http://host/status",
    ] {
        let text = pattern.replacen("chat.example.org/{}", "chat.example.org/api/webhooks/{}", 1);
        assert_eq!(redact_text(&text.replace("{}", "Marked")), pattern.replace("{}", REDACTED));
    }
}

#[test]
fn known_secrets_are_redacted_wherever_they_are_quoted() {
    let mut secrets = Secrets::from_iter([
        ("url", "mysql://app:InUrl@db/app"),
        ("erlang_cookie", "Cookie1"),
        ("options", "user=u,password=InList,vers=3"),
        ("passwd", "ab"),
        ("use_token", "yes"),
    ]);
    secrets.add_recipient("https://example.org/T1/InThePath");
    assert_eq!(
        secrets.redact("InUrl Cookie1 InList 'ab' T1/InThePath, but table yes app"),
        "* * * '*' *, but table yes app".replace('*', REDACTED)
    );
}
