//! Every command in the recipes of `docs/services` is accepted as written.

use std::fs;
use std::path::Path;
use std::process::Command;

/// Three hosts and nothing else.
const EMPTY_CIB: &str = r#"<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config/><nodes><node id="1" uname="node1"/><node id="2" uname="node2"/><node id="3" uname="node3"/></nodes>
<resources/><constraints/></configuration><status/></cib>"#;

const NOT_INSTALLED_MESSAGE: &str = "is not installed here";

/// Runs a command on a CIB file. The error is its error output.
fn run_on_file(cib: &Path, args: &str) -> Result<(), String> {
    let line = format!("exec {} -f {} {args}", env!("CARGO_BIN_EXE_rota"), cib.display());
    let result = Command::new("sh").args(["-c", &line]).output().expect("a shell");
    if result.status.success() {
        return Ok(());
    }
    Err(String::from_utf8_lossy(&result.stderr).into_owned())
}

/// The lines of all blocks of commands for the cluster.
fn extract_commands(page: &str) -> Vec<&str> {
    let blocks = page.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next());
    blocks.flat_map(str::lines).filter(|line| !line.is_empty()).collect()
}

#[test]
fn every_recipe_is_accepted_command_by_command() {
    let pages = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/services");
    let directory = tempfile::tempdir().unwrap();
    let mut command_count = 0;
    for page in fs::read_dir(pages).unwrap() {
        let page = page.unwrap().path();
        let text = fs::read_to_string(&page).unwrap();
        let cib = directory.path().join("cib.xml");
        fs::write(&cib, EMPTY_CIB).unwrap();
        for line in extract_commands(&text) {
            let args = line.strip_prefix("rota ").unwrap_or_else(|| panic!("not for rota: {line}"));
            let mut result = run_on_file(&cib, args);
            // A page may show two ways to have the same service.
            if result.as_ref().is_err_and(|errors| errors.contains("is in use already")) {
                let id = args.split_whitespace().nth(2).expect("the id after 'resource create'");
                run_on_file(&cib, &format!("resource delete {id}"))
                    .expect("the other way can be deleted");
                result = run_on_file(&cib, args);
            }
            // This machine need not have the services that the pages are about, nor our own agents.
            let may_lack =
                [" systemd:", " ocf:rota:", " ocf:linbit:"].iter().any(|a| args.contains(a));
            if may_lack && result.as_ref().is_err_and(|e| e.contains(NOT_INSTALLED_MESSAGE)) {
                result = run_on_file(&cib, &format!("{args} --force"));
            }
            result.unwrap_or_else(|errors| panic!("{}: {line}\n{errors}", page.display()));
            command_count += 1;
        }
    }
    assert!(command_count > 10, "only {command_count} commands were found");
}
