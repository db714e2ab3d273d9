//! `rotad.toml.d`.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use rota_settings::{ConfigDir, LogLevel, permissions};

const BASE: &str = r#"
cluster = "lab"
node = "n1"
node_id = 1
links = ["127.0.0.1:7610"]
state_dir = "/var/lib/rota"
run_dir = "/run/rota"
log = "warn"
metrics = "127.0.0.1:9611"
agent_env = { A = "base", B = "base" }
timing = { heartbeat_ms = 40 }
"#;

fn config_with_drop_ins(files: &[(&str, &str)]) -> (tempfile::TempDir, ConfigDir) {
    let dir = tempfile::tempdir().unwrap();
    fs::create_dir(dir.path().join("rotad.toml.d")).unwrap();
    let files = files.iter().map(|(name, text)| (format!("rotad.toml.d/{name}"), *text));
    for (name, text) in files.chain([("rotad.toml".to_owned(), BASE)]) {
        fs::write(dir.path().join(&name), text).unwrap();
        fs::set_permissions(dir.path().join(name), fs::Permissions::from_mode(0o644)).unwrap();
    }
    let directory = ConfigDir::new(dir.path());
    (dir, directory)
}

#[test]
fn later_files_override_earlier_ones_key_by_key() {
    let (_dir, host) = config_with_drop_ins(&[
        ("20-b.toml", "\u{feff}log = 'debug'\r\n[timing]\r\nlost_after_ms = 900\r\n"),
        ("10-a.toml", "log = 'error'\nweb = '127.0.0.1:9612'\n[agent_env]\nB = 'a'"),
        ("15-empty.toml", ""),
        ("30-c.toml.dpkg-old", "not TOML"),
        (".40-d.toml", "not TOML"),
    ]);
    let settings = host.settings().unwrap();
    assert_eq!(settings.log, Some(LogLevel::Debug));
    assert_eq!([settings.metrics, settings.web].map(|it| it.unwrap().port()), [9611, 9612]);
    assert_eq!(Vec::from_iter(settings.agent_env.values()), ["base", "a"]);
    assert_eq!(
        [settings.timing.heartbeat_ms, settings.timing.lost_after_ms],
        [Some(40), Some(900)]
    );
    assert_eq!(host.ignored_drop_ins(), [host.path().join("rotad.toml.d/30-c.toml.dpkg-old")]);
    assert_eq!(host.base_settings().unwrap().web, None);
}

#[test]
fn an_error_names_the_file_and_the_cause() {
    for (text, cause) in [
        ("node_id = 2", "'node_id' can only be set in rotad.toml"),
        ("\nwbe = '127.0.0.1:1'", "line 2"),
        ("web = 'nowhere'", "invalid socket address"),
        ("bind = ['127.0.0.1:1', '127.0.0.1:2']", "one address for each"),
        ("[agent_env]\nweb = '127.0.0.1:1'", "move it above all tables"),
    ] {
        let (_dir, host) =
            config_with_drop_ins(&[("bad.toml", text), ("good.toml", "log = 'info'")]);
        let error = host.settings().unwrap_err().to_string();
        assert!(error.contains("rotad.toml.d/bad.toml") && error.contains(cause), "{error}");
    }
}

#[test]
fn only_the_file_with_a_password_is_closed_to_other_users() {
    let (_dir, host) = config_with_drop_ins(&[
        ("a.toml", "agent_env.DB_PASSWORD = 'x'"),
        ("b.toml", "log = 'info'"),
    ]);
    assert_eq!(
        permissions::restrict_secret_files(&host, &host.settings().unwrap()).unwrap().len(),
        1
    );
    let mode = |name| host.path().join(name).metadata().unwrap().permissions().mode() & 0o777;
    let files = ["rotad.toml.d/a.toml", "rotad.toml.d/b.toml", "rotad.toml"];
    assert_eq!(files.map(mode), [0o640, 0o644, 0o644]);
}
