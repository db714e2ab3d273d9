//! What our own agents say about themselves, checked as `ocf-tester` checks it.

use std::process::{Command, Stdio};

use rota_test_programs::skip;

#[test]
fn each_description_follows_its_grammar() {
    if Command::new("xmllint").arg("--version").output().is_err() {
        skip::missing("xmllint is not installed");
        return;
    }
    let agent = env!("CARGO_BIN_EXE_rota-agent");
    let names = Command::new(agent).arg("list").output().unwrap().stdout;
    let names = String::from_utf8(names).unwrap();
    assert!(names.lines().count() > 3, "{names}");
    for name in names.lines() {
        let mut describes =
            Command::new(agent).args([name, "meta-data"]).stdout(Stdio::piped()).spawn().unwrap();
        let mut lint = Command::new("xmllint");
        lint.args(["--noout", "--valid", "-"]).stdin(describes.stdout.take().unwrap());
        let checked = lint.output().unwrap();
        describes.wait().unwrap();
        let errors = String::from_utf8_lossy(&checked.stderr);
        assert!(checked.status.success(), "{name}: {errors}");
    }
}
