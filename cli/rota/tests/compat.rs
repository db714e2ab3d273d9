//! The compat tools answer as the real ones do.

mod file_edits;
mod manual_agent_runs;
mod pacemaker_3;
mod tool_output;
mod transcripts;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const ROTA: &str = env!("CARGO_BIN_EXE_rota");

fn fixtures_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compat")
}

/// Runs a tool, and formats its result as in a story file.
fn run_tool(
    args: &[String],
    environment: &[(&str, &str)],
    cib: &Path,
    use_pacemaker: bool,
) -> String {
    let mut command = if use_pacemaker {
        let mut command = Command::new(&args[0]);
        command.args(&args[1..]);
        command
    } else {
        let mut command = Command::new(ROTA);
        command.arg("compat").args(args);
        command
    };
    command.env("CIB_shadow_dir", cib.parent().unwrap());
    command.env("CIB_file", cib).env("TZ", "UTC").env_remove("OCF_RESOURCE_INSTANCE");
    command.envs(environment.iter().copied()).stdin(Stdio::null());
    // No daemon listens there, so any attempt to connect shows in the output.
    command.env("ROTA_SOCKET", cib.with_extension("no-such-socket"));
    let output = command.output().unwrap();
    let mut text = String::new();
    for (name, bytes) in [("out", &output.stdout), ("err", &output.stderr)] {
        for line in String::from_utf8_lossy(bytes).lines() {
            text.push_str(format!("  {name}: {line}").trim_end());
            text.push('\n');
        }
    }
    text.push_str(&format!("  rc={}\n", output.status.code().unwrap_or(-1)));
    strip_timestamps(&text)
}

/// Replaces what differs from run to run: the time of the display and the tool's own change.
fn strip_timestamps(text: &str) -> String {
    let mut steady = String::new();
    for line in text.lines() {
        let cut = |mark: &str| line.find(mark).map(|at| &line[..at + mark.len()]);
        let cut = cut("Last updated: ").or_else(|| cut("<last_update time=\""));
        steady.push_str(cut.unwrap_or(line));
        steady.push('\n');
    }
    steady
}

/// Splits a command line at blanks; quotes hold words together.
fn split_args(line: &str) -> Vec<String> {
    let mut args = vec![String::new()];
    let mut quote = None;
    let mut is_word = false;
    for c in line.chars() {
        match (quote, c) {
            (Some(end), c) if c == end => quote = None,
            (None, '\'' | '"') => (quote, is_word) = (Some(c), true),
            (None, ' ') => {
                if is_word || !args[args.len() - 1].is_empty() {
                    args.push(String::new());
                }
                is_word = false;
            }
            (_, c) => args.last_mut().unwrap().push(c),
        }
    }
    args
}

#[test]
fn tool_symlink_installation_is_idempotent_and_keeps_foreign_files() {
    let directory = tempfile::tempdir().unwrap();
    let install = || {
        let output =
            Command::new(ROTA).args(["compat", "install"]).arg(directory.path()).output().unwrap();
        (output.status.code(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    assert_eq!(install().0, Some(0));
    assert_eq!(install().0, Some(0), "again changes nothing");
    let output =
        Command::new(directory.path().join("crm_attribute")).arg("--version").output().unwrap();
    assert!(output.stdout.starts_with(b"Pacemaker 2.1.5\n"));
    let foreign = directory.path().join("crm_mon");
    std::fs::remove_file(&foreign).unwrap();
    std::fs::remove_file(directory.path().join("crm_node")).unwrap();
    std::fs::write(&foreign, "mine").unwrap();
    let (code, args) = install();
    assert_eq!(code, Some(108), "{args}");
    assert!(args.contains("crm_mon"), "{args}");
    assert_eq!(std::fs::read(&foreign).unwrap(), b"mine");
    assert!(!directory.path().join("crm_node").exists(), "nothing was changed");
}

#[test]
fn links_of_the_package_count_as_rotas() {
    let directory = tempfile::tempdir().unwrap();
    let (tools, sbin) = (directory.path().join("tools"), directory.path().join("sbin"));
    let install = |to| Command::new(ROTA).args(["compat", "install"]).arg(to).output().unwrap();
    assert!(install(&tools).status.success());
    std::fs::create_dir(&sbin).unwrap();
    std::os::unix::fs::symlink("../tools/dlm_stonith", sbin.join("dlm_stonith")).unwrap();
    assert!(install(&sbin).status.success());
    assert!(sbin.join("crm_attribute").exists());
    let kept = std::fs::read_link(sbin.join("dlm_stonith")).unwrap();
    assert_eq!(kept.to_str(), Some("../tools/dlm_stonith"));
}

#[test]
fn the_compatibility_package_links_every_tool() {
    let listed = Command::new(ROTA).args(["compat", "list"]).output().unwrap().stdout;
    assert_eq!(String::from_utf8(listed).unwrap(), include_str!("../../../packaging/compat/tools"));
}

#[test]
fn without_a_daemon_every_tool_says_not_connected() {
    for line in ["crm_node -n", "crm_mon -1", "crm_mon -X", "attrd_updater -n x -Q", "cibadmin -Q"]
    {
        let output = Command::new(ROTA)
            .arg("compat")
            .args(line.split(' '))
            .env_remove("CIB_file")
            .env("ROTA_SOCKET", "/nonexistent/rota.sock")
            .output()
            .unwrap();
        assert_eq!(output.status.code(), Some(102), "{line}");
    }
}

#[test]
fn pacemakerd_shutdown_is_refused_with_advice() {
    let directory = tempfile::tempdir().unwrap();
    for line in ["pacemakerd -S", "pacemakerd --shutdown"] {
        let shown = run_tool(&split_args(line), &[], &directory.path().join("none"), false);
        assert!(
            shown.ends_with("rc=64\n") && shown.contains("rota cluster stop"),
            "{line}: {shown}"
        );
    }
}

#[test]
fn an_empty_selector_changes_nothing() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let cib = "<cib validate-with='pacemaker-3.9'><configuration><nodes><node id='1' uname='n1'/></nodes>\
        <resources><primitive id='a' class='lsb' type='a'/></resources></configuration><status/></cib>";
    std::fs::write(&file, cib).unwrap();
    for line in [
        "crm_attribute -N n1 -l reboot -D -P ''",
        "crm_attribute -N n1 -l reboot -v 0 -P ''",
        "cibadmin --delete-all --force -o '' -X <primitive/>",
        "cibadmin --delete-all --force --xpath ''",
    ] {
        let shown = run_tool(&split_args(line), &[], file.path(), false);
        assert!(
            shown.contains("must not be empty") && shown.ends_with("rc=64\n"),
            "{line}: {shown}"
        );
        assert_eq!(std::fs::read_to_string(&file).unwrap(), cib);
    }
}
