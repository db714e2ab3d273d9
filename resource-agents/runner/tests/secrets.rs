//! Parameters that refer to secrets outside the CIB.

use std::fs::{Permissions, create_dir_all, set_permissions, write};
use std::os::unix::fs::PermissionsExt;

use rota_cib::secret::Secrets;
use rota_runner::{Action, SecretStore};
use rota_types::Text;

use crate::common::{RunnerFixture, request};

fn write_secret(fixture: &RunnerFixture, name: &str, text: &str, mode: u32) -> String {
    let path = fixture.path(name);
    create_dir_all(path.parent().unwrap()).unwrap();
    write(&path, text).unwrap();
    set_permissions(&path, Permissions::from_mode(mode)).unwrap();
    format!("secret-file:{}", path.display())
}

fn resolve(fixture: &RunnerFixture, reference: &str) -> Result<Text, String> {
    let store =
        SecretStore { credentials: fixture.path("credentials"), cibsecret: fixture.path("lrm") };
    let (name, mut value) = (Text::from("pw"), Text::from(reference));
    let result = store.resolve("db:1", [(&name, &mut value)], &mut Secrets::default());
    result.map(|()| value).map_err(|error| error.to_string())
}

#[test]
fn each_kind_of_reference_is_read() {
    let fixture = RunnerFixture::new();
    let file = write_secret(&fixture, "file", "two\nlines \n", 0o600);
    write_secret(&fixture, "credentials/db", "from systemd", 0o440);
    write_secret(&fixture, "lrm/db/pw", "abc\n", 0o600);
    write_secret(&fixture, "lrm/db/pw.sign", "900150983cd24fb0d6963f7d28e17f72\n", 0o600);
    for (reference, secret) in [
        (file.as_str(), "two\nlines "),
        ("secret-credential:db", "from systemd"),
        ("lrm://", "abc"),
        ("file:///etc/passwd", "file:///etc/passwd"),
    ] {
        assert_eq!(resolve(&fixture, reference), Ok(secret.into()));
    }
}

#[test]
fn a_bad_reference_says_what_is_wrong() {
    let fixture = RunnerFixture::new();
    write_secret(&fixture, "lrm/db/pw", "abcd\n", 0o600);
    write_secret(&fixture, "lrm/db/pw.sign", "900150983cd24fb0d6963f7d28e17f72\n", 0o600);
    nix::unistd::mkfifo(&fixture.path("pipe"), nix::sys::stat::Mode::S_IRWXU).unwrap();
    for (reference, cause) in [
        (write_secret(&fixture, "open", "word", 0o640), "mode 0600"),
        (write_secret(&fixture, "empty", "\n", 0o600), "bytes of text"),
        (write_secret(&fixture, "long", &"x".repeat(70_000), 0o600), "bytes of text"),
        (format!("secret-file:{}", fixture.path("pipe").display()), "must be a file"),
        ("secret-file:open".to_owned(), "absolute"),
        ("secret-credential:../open".to_owned(), "plain file name"),
        ("secret-credential:absent".to_owned(), "No such file"),
        ("lrm://".to_owned(), "does not match"),
    ] {
        let error = resolve(&fixture, &reference).unwrap_err();
        assert!(error.contains("secret of pw from") && error.contains(cause), "{error}");
    }
}

#[tokio::test]
async fn an_agent_gets_the_secret_and_cannot_print_it() {
    let fixture = RunnerFixture::new();
    fixture.install_agent(
        "a",
        "echo $OCF_RESKEY_key >got; echo ocf-exit-reason:bad $OCF_RESKEY_key >&2; exit 1",
    );
    let mut start = request("ocf:test:a", "r", Action::Start);
    start.params.insert("key".into(), write_secret(&fixture, "file", "swordfish\n", 0o400).into());
    assert_eq!(fixture.runner().run(start).await.exit_reason, "bad ********");
    assert_eq!(fixture.read("got"), "swordfish\n");
}

#[tokio::test]
async fn a_missing_secret_prevents_a_start_but_no_probe_or_stop() {
    let fixture = RunnerFixture::new();
    fixture.install_agent("a", "echo $1 >>calls");
    let runner = fixture.runner();
    for (action, code) in
        [(Action::Start, 5), (Action::Promote, 5), (Action::Monitor, 0), (Action::Stop, 0)]
    {
        let mut call = request("ocf:test:a", "r", action);
        call.params.insert(
            "key".into(),
            format!("secret-file:{}", fixture.path("absent").display()).into(),
        );
        assert_eq!(i32::from(runner.run(call).await.code), code, "{action}");
    }
    assert_eq!(fixture.read("calls"), "monitor\nstop\n");
}
