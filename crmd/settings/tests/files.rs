//! Tests writing, reading and validating a host's files.

use rota_settings::{
    CertificateAuthority, ConfigDir, Identity, JoinToken, LinkKey, LogLevel, Member, Roster,
    Settings, Timing, permissions,
};
use rota_types::NodeId;

fn settings() -> Settings {
    Settings {
        cluster: "lab".to_owned(),
        node: "n1".to_owned(),
        node_id: NodeId(1),
        links: vec![([127, 0, 0, 1], 7610).into()],
        bind: vec![([127, 0, 1, 1], 7610).into()],
        key_number: 0,
        founder: true,
        state_dir: "/var/lib/rota".into(),
        run_dir: "/run/rota".into(),
        tools_dir: None,
        ocf_root: None,
        agent_env: [("http_proxy".to_owned(), "none".to_owned())].into(),
        metrics: None,
        web: None,
        watchdog: None,
        log: None,
        timing: Timing { heartbeat_ms: Some(40), lost_after_ms: None },
    }
}

#[test]
fn provisioned_files_round_trip() {
    let dir = tempfile::tempdir().unwrap();
    let directory = ConfigDir::new(dir.path().join("rota"));
    assert!(!directory.is_provisioned());
    let authority = CertificateAuthority::generate("lab").unwrap();
    let identity = authority.issue(NodeId(1)).unwrap();
    assert_eq!(identity.node(), Some(NodeId(1)));
    let key = LinkKey::random().unwrap();
    let links = settings().links;
    let roster =
        Roster { members: vec![Member { node_id: NodeId(1), name: "n1".to_owned(), links }] };
    directory.provision(&settings(), &authority, &identity, &key, &roster).unwrap();

    assert!(directory.is_provisioned());
    assert_eq!(directory.settings().unwrap(), settings());
    assert_eq!(directory.roster().unwrap(), roster);
    assert_eq!(directory.link_key().unwrap().0, key.0);
    assert_eq!(directory.identity().unwrap().certificate, identity.certificate);
}

#[test]
fn write_test_leaves_no_files() {
    let dir = tempfile::tempdir().unwrap();
    let directory = ConfigDir::new(dir.path().join("rota"));
    directory.check_writable().unwrap();
    assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 0);
    std::fs::write(dir.path().join("file"), "").unwrap();
    assert!(ConfigDir::new(dir.path().join("file/rota")).check_writable().is_err());
}

/// With ansible's `lineinfile`, or `echo … >>`.
#[test]
fn appended_line_is_a_top_level_setting() {
    let dir = tempfile::tempdir().unwrap();
    let directory = ConfigDir::new(dir.path());
    let new = Settings { agent_env: [].into(), timing: Timing::default(), ..settings() };
    directory.write_settings(&new).unwrap();
    let mut text = std::fs::read_to_string(directory.settings_path()).unwrap();
    text += "web = \"10.0.0.1:9612\"\n";
    std::fs::write(directory.settings_path(), text).unwrap();
    assert_eq!(directory.settings().unwrap().web, Some(([10, 0, 0, 1], 9612).into()));
}

#[test]
fn last_settings_are_private_and_written_only_on_change() {
    use std::os::unix::fs::{MetadataExt, PermissionsExt};
    let dir = tempfile::tempdir().unwrap();
    let directory = ConfigDir::new(dir.path());
    assert!(directory.last_settings().is_err());
    directory.save_last_settings(&settings()).unwrap();
    assert_eq!(directory.last_settings().unwrap(), settings());
    let file = || dir.path().join("last-settings.toml").metadata().unwrap();
    let first = file();
    assert_eq!(first.permissions().mode() & 0o777, 0o600);
    directory.save_last_settings(&settings()).unwrap();
    assert_eq!(file().ino(), first.ino(), "nothing has changed");
    let others = Settings { log: Some(LogLevel::Debug), ..settings() };
    directory.save_last_settings(&others).unwrap();
    assert_eq!(directory.last_settings().unwrap(), others);
}

#[test]
fn log_level_is_parsed_and_validated() {
    let dir = tempfile::tempdir().unwrap();
    let directory = ConfigDir::new(dir.path());
    directory.write_settings(&settings()).unwrap();
    let text = std::fs::read_to_string(directory.settings_path()).unwrap();
    let with = |line: &str| {
        std::fs::write(directory.settings_path(), format!("{line}\n{text}")).unwrap();
        directory.settings().map(|settings| settings.log)
    };
    assert_eq!(with("log = \"debug\"").unwrap(), Some(LogLevel::Debug));
    assert!(with("log = \"loud\"").unwrap_err().to_string().contains("loud"));
}

#[test]
fn setting_inside_agent_env_is_rejected() {
    let dir = tempfile::tempdir().unwrap();
    let directory = ConfigDir::new(dir.path());
    directory.write_settings(&Settings { timing: Timing::default(), ..settings() }).unwrap();
    let mut text = std::fs::read_to_string(directory.settings_path()).unwrap();
    text += "metrics = \"127.0.0.1:9611\"\n";
    std::fs::write(directory.settings_path(), text).unwrap();
    let refused = directory.settings().unwrap_err().to_string();
    assert!(refused.contains("'metrics' is inside the table [agent_env]"), "{refused}");
}

#[test]
fn secret_files_are_readable_only_by_their_owner() {
    use std::os::unix::fs::PermissionsExt;
    let dir = tempfile::tempdir().unwrap();
    let authority = CertificateAuthority::generate("lab").unwrap();
    let identity = authority.issue(NodeId(1)).unwrap();
    ConfigDir::new(dir.path())
        .provision(
            &settings(),
            &authority,
            &identity,
            &LinkKey::random().unwrap(),
            &Roster::default(),
        )
        .unwrap();
    for secret in ["ca.key", "node.key", "link.key"] {
        let mode = dir.path().join(secret).metadata().unwrap().permissions().mode();
        assert_eq!(mode & 0o077, 0, "{secret} has mode {mode:o}");
    }
}

#[test]
fn unknown_field_is_named_in_the_error() {
    let dir = tempfile::tempdir().unwrap();
    let text = "cluster = 'a'\nnode = 'b'\nnode_id = 1\nlinks = []\nstate_dir = '/x'\nrun_dir = '/y'\ntokn = 3\n";
    std::fs::write(dir.path().join("rotad.toml"), text).unwrap();
    let error = ConfigDir::new(dir.path()).settings().unwrap_err().to_string();
    assert!(error.contains("tokn"), "{error}");
}

#[test]
fn only_a_valid_certificate_request_is_signed() {
    let authority = CertificateAuthority::generate("lab").unwrap();
    let (_key, request) = Identity::generate_csr().unwrap();
    assert!(authority.sign(&request, NodeId(2)).unwrap().contains("BEGIN CERTIFICATE"));
    assert!(authority.sign(b"nonsense", NodeId(2)).is_err());
}

#[test]
fn join_token_round_trips_and_detects_truncation() {
    let authority = CertificateAuthority::generate("lab").unwrap();
    let token =
        JoinToken::new(vec!["10.0.0.1:7610".parse().unwrap()], authority.certificate).unwrap();
    let encoded = token.encode().unwrap();
    assert!(!encoded.contains(char::is_whitespace));
    assert!(encoded.parse::<JoinToken>().unwrap() == token);
    let cut = encoded[..encoded.len() - 9].parse::<JoinToken>().err().unwrap().to_string();
    assert!(cut.contains("rota cluster token"), "{cut}");
}

#[test]
fn state_and_run_directories_are_made_private() {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;
    let host = tempfile::tempdir().unwrap();
    let (state, run) = (host.path().join("state"), host.path().join("run"));
    let files = [state.join("log/log.redb"), run.join("memory"), run.join("journal/journal")];
    for file in &files {
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, "password=secret").unwrap();
        fs::set_permissions(file, fs::Permissions::from_mode(0o644)).unwrap();
    }
    permissions::prepare_state_dir(&state).unwrap();
    permissions::prepare_run_dir(&run).unwrap();
    let mode = |path: &std::path::Path| path.metadata().unwrap().permissions().mode() & 0o777;
    assert_eq!(files.each_ref().map(|file| mode(file)), [0o600; 3]);
    assert_eq!((mode(&state), mode(&run)), (0o700, 0o711), "the socket can be reached");
}

/// Simulates `/etc` restored from a backup with `cp -r`.
#[test]
fn exposed_keys_are_restricted_and_reported() {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;
    let host = tempfile::tempdir().unwrap();
    let directory = ConfigDir::new(host.path());
    let names = ["ca.key", "node.key", "link.key", "keys.ring", "web.key", "rotad.toml", "ca.pem"];
    let modes_after = |settings: &Settings| {
        for name in names {
            fs::write(host.path().join(name), "x").unwrap();
            let open = fs::Permissions::from_mode(0o644);
            fs::set_permissions(host.path().join(name), open).unwrap();
        }
        let warnings = permissions::restrict_secret_files(&directory, settings).unwrap();
        assert!(
            permissions::restrict_secret_files(&directory, settings).unwrap().is_empty(),
            "told once"
        );
        let mode = |name| host.path().join(name).metadata().unwrap().permissions().mode() & 0o777;
        (names.map(mode), warnings)
    };
    let (modes, warnings) = modes_after(&settings());
    assert_eq!(modes, [0o600, 0o600, 0o600, 0o600, 0o640, 0o644, 0o644]);
    assert!(
        warnings[0].contains("ca.key") && warnings[0].contains("rota cluster keys rotate"),
        "{warnings:?}"
    );
    let agent_env = [("DB_PASSWORD".to_owned(), "x".to_owned())].into();
    let (modes, warnings) = modes_after(&Settings { agent_env, ..settings() });
    assert_eq!(modes[5..], [0o640, 0o644]);
    assert_eq!(warnings.len(), 6);
}
