//! Known deviations of Redfish firmware, each with its source, imitated byte for byte.

use std::path::Path;
use std::process::Stdio;
use std::sync::{Arc, Mutex};

use crate::common::redfish::{certificate_files, params_for_port, run};
use crate::common::{LONG_TIMEOUT, expect_refused, with_params};
use rota_fencing_devices::{Action, Params, Reply, redfish};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio::process::Command;
use tokio_rustls::TlsAcceptor;

/// Replaces the first responses, as many as given, to requests that begin with the text.
type Quirk = (&'static str, usize, &'static [u8]);

const NONE: Quirk = ("", 0, b"");
const ALWAYS: usize = usize::MAX;

/// Besides these, every response ends without Content-Length and without TLS close_notify.
const TOLERATED: [(Quirk, &str); 8] = [
    (("GET /info", ALWAYS, b"404 \r\n\r\n"), "sushy and gofish reset without ActionInfo"),
    (("GET /info", ALWAYS, b"500 \r\n\r\n"), "the same"),
    (("GET /info", ALWAYS, b"200 \r\n\r\n{\"Parameters\":[{\"Name\":\"ResetType\"}]}"), "the same"),
    (("GET /one", 1, b"200 \r\n\r\n{\"Actions\":{\"#ComputerSystem.Reset\":{\"ResetType@Redfish.AllowableValues\":[]}}}"), "the same"),
    (("GET /one", ALWAYS, b"200 \r\n\r\n{\"PowerState\":\"Off\",\"AssetTag\":\"\xff\x01\"}"), "Dell EMC inventory, reported to DMTF/libredfish"),
    (("GET /one", 1, b"401 \r\n\r\n"), "HPE iLO, reported to infra-controller"),
    (("POST", 1, b"400 \r\n\r\n{\"error\":{\"@Message.ExtendedInfo\":[{\"MessageId\":\"iLO.2.15.InvalidOperationForSystemState\"}]}}"), "HPE iLO; sushy retries it"),
    (("POST", 1, b"409 \r\n\r\n"), "Dell iDRAC 10"),
];

fn resource(path: &str, power: &str, account: &Value) -> Value {
    let link = |path| json!({"@odata.id": path});
    match path {
        "/redfish/v1/" => json!({"Systems": link("/systems"), "AccountService": link("/service")}),
        "/systems" => json!({"Members": [link("/one")]}),
        "/one" => {
            json!({"PowerState": power, "Actions": {"#ComputerSystem.Reset": {"@Redfish.ActionInfo": "/info"}}})
        }
        "/service" => json!({"Accounts": link("/accounts")}),
        "/accounts" => json!({"Members": [link("/root"), link("/own")]}),
        "/root" => json!({"UserName": "root", "RoleId": "Administrator"}),
        "/own" => account.clone(),
        "/role" => json!({"AssignedPrivileges": ["Login", "ConfigureComponents"]}),
        _ => json!({}),
    }
}

/// A server with `cert.pem` and `key.pem` of this directory, whether or not they belong together.
fn acceptor(dir: &Path, version: &'static rustls::SupportedProtocolVersion) -> TlsAcceptor {
    let provider = rustls::crypto::ring::default_provider();
    let key = PrivateKeyDer::from_pem_file(dir.join("key.pem")).unwrap();
    let chain = vec![CertificateDer::from_pem_file(dir.join("cert.pem")).unwrap()];
    let key = CertifiedKey::new(chain, provider.key_provider.load_private_key(key).unwrap());
    let config = rustls::ServerConfig::builder_with_provider(provider.into());
    let config = config.with_protocol_versions(&[version]).unwrap().with_no_client_auth();
    Arc::new(config.with_cert_resolver(Arc::new(SingleCertAndKey::from(key)))).into()
}

type Requests = Arc<Mutex<Vec<String>>>;

async fn serve(quirk: Quirk, account: Value) -> (Params, Requests) {
    let dir = tempfile::tempdir().unwrap();
    let (_, pin) = certificate_files(dir.path());
    serve_with(acceptor(dir.path(), &rustls::version::TLS12), &pin, quirk, account).await
}

async fn serve_with(
    tls: TlsAcceptor,
    pin: &str,
    quirk: Quirk,
    account: Value,
) -> (Params, Requests) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let requests = Requests::default();
    let (log, (start, mut times, replacement), mut power) = (Arc::clone(&requests), quirk, "On");
    tokio::spawn(async move {
        while let Ok((tcp, _)) = listener.accept().await {
            let Ok(mut stream) = tls.accept(tcp).await else { continue };
            let mut bytes = Vec::new();
            while !bytes.ends_with(if bytes.starts_with(b"POST") { b"}" } else { b"\r\n\r\n" }) {
                bytes.push(stream.read_u8().await.unwrap());
            }
            let request = String::from_utf8(bytes).unwrap();
            let response = if times > 0 && request.starts_with(start) {
                times -= 1;
                replacement.to_vec()
            } else {
                power = if request.contains("ForceOff") { "Off" } else { power };
                format!(
                    "200 \r\n\r\n{}",
                    resource(request.split(' ').nth(1).unwrap(), power, &account)
                )
                .into()
            };
            log.lock().unwrap().push(request);
            stream.write_all(&[b"HTTP/1.1 ", &response[..]].concat()).await.unwrap();
            stream.flush().await.unwrap();
        }
    });
    (
        with_params(
            params_for_port(address.port()),
            &[("ip", &address.to_string()), ("tls_fingerprint", pin)],
        ),
        requests,
    )
}

#[tokio::test]
async fn quirks_do_not_prevent_fencing() {
    for (quirk, source) in TOLERATED {
        let (params, requests) = serve(quirk, Value::Null).await;
        let reply = run(&params, Action::Off).await;
        assert!(
            matches!(reply, Reply::ProvenOff { .. }),
            "{} ({source}): {reply}",
            quirk.2.escape_ascii()
        );
        let requests = requests.lock().unwrap();
        assert!(requests.iter().any(|request| request.starts_with(quirk.0)));
        assert!(requests.iter().all(|request| request.contains("Accept-Encoding: identity")));
    }
}

/// Dell iDRAC 8, reported to check_redfish.
#[tokio::test]
async fn a_truncated_401_is_not_repeated() {
    let cut = b"401 \r\nTransfer-Encoding: chunked\r\n\r\n";
    // Only a password that has worked gets a second attempt.
    for (start, attempts) in [("GET /systems", 1), ("GET /one", 2)] {
        let (params, requests) = serve((start, ALWAYS, cut), Value::Null).await;
        assert!(
            expect_refused(&run(&params, Action::Off).await)
                .contains("wrong user name or password")
        );
        assert_eq!(
            requests.lock().unwrap().iter().filter(|one| one.starts_with(start)).count(),
            attempts
        );
    }
}

#[tokio::test]
async fn the_check_verifies_the_privilege_or_says_that_it_could_not() {
    let ilo = |granted| json!({"Hpe": {"Privileges": {"VirtualPowerAndResetPriv": granted}}});
    for (mut account, passes, warnings) in [
        (json!({"RoleId": "Operator"}), true, 0),
        (json!({"RoleId": "ReadOnly"}), false, 0),
        (json!({"RoleId": "ReadOnly", "Oem": ilo(true)}), true, 0),
        (json!({"RoleId": "Operator", "Oem": ilo(false)}), false, 0),
        (json!({"RoleId": "Custom", "Links": {"Role": {"@odata.id": "/role"}}}), true, 0),
        (json!({"RoleId": "Custom"}), true, 1),
    ] {
        account["UserName"] = "oper".into();
        let (params, requests) = serve(NONE, account.clone()).await;
        let found = redfish::preflight(&params, LONG_TIMEOUT).await;
        assert_eq!(
            (found.reply == Reply::On, found.warnings.len()),
            (passes, warnings),
            "{account}: {found:?}"
        );
        assert!(requests.lock().unwrap().iter().all(|request| request.starts_with("GET")));
    }
}

async fn sh(dir: &Path, script: &str) -> String {
    let done = Command::new("sh").args(["-ec", script]).current_dir(dir).output().await.unwrap();
    assert!(done.status.success(), "{done:?}");
    String::from_utf8(done.stdout).unwrap()
}

/// OpenSSL before 3.2 makes X.509 v1 certificates unless it is given extensions.
#[tokio::test]
async fn a_pinned_v1_certificate_is_accepted_only_from_the_holder_of_its_key() {
    let dir = tempfile::tempdir().unwrap();
    let make = "req='openssl req -config /dev/null -newkey rsa:2048 -nodes -subj /CN=bmc -keyout key.pem'
        $req -x509v1 -out cert.pem || { $req -out csr; openssl x509 -req -in csr -signkey key.pem -out cert.pem; }
        openssl x509 -in cert.pem -text | grep -q 'Version: 1'
        openssl x509 -in cert.pem -noout -fingerprint -sha256";
    let pin = sh(dir.path(), make).await;
    for has_key in [true, false] {
        for version in rustls::ALL_VERSIONS {
            let (params, requests) =
                serve_with(acceptor(dir.path(), version), &pin, NONE, Value::Null).await;
            let reply = run(&params, Action::Status).await;
            assert_eq!(reply == Reply::On, has_key, "{version:?}: {reply}");
            assert_eq!(requests.lock().unwrap().is_empty(), !has_key);
        }
        sh(dir.path(), "openssl genrsa -out key.pem 2048").await;
    }
}

#[tokio::test]
async fn the_error_for_legacy_tls_suggests_another_agent() {
    for (key, ciphers, cause) in [
        // A user's report of HPE iLO 4's factory certificate.
        ("rsa:1024", "DEFAULT", "1024-bit RSA key"),
        // H3C HDM, reported to idrac_exporter.
        ("rsa:2048", "AES256-GCM-SHA384", "ECDHE"),
        ("rsa:2048", "ECDHE-RSA-AES256-SHA384", "AES-GCM"),
        ("ec -pkeyopt ec_paramgen_curve:P-521", "DEFAULT", "P-384"),
    ] {
        let dir = tempfile::tempdir().unwrap();
        sh(
            dir.path(),
            &format!("openssl req -x509 -newkey {key} -nodes -subj /CN=bmc -keyout key -out cert"),
        )
        .await;
        let words = format!(
            "s_server -accept 127.0.0.1:0 -www -tls1_2 -cert cert -key key -cipher {ciphers}:@SECLEVEL=0"
        );
        let mut server = Command::new("openssl");
        server.args(words.split(' ')).current_dir(dir.path()).kill_on_drop(true);
        let mut server = server.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let mut lines = BufReader::new(server.stdout.take().unwrap()).lines();
        let port = loop {
            if let Some(port) =
                lines.next_line().await.unwrap().unwrap().strip_prefix("ACCEPT 127.0.0.1:")
            {
                break port.parse().unwrap();
            }
        };
        let reply =
            run(&with_params(params_for_port(port), &[("tls_insecure", "1")]), Action::Off).await;
        assert!(
            expect_refused(&reply).contains(cause)
                && expect_refused(&reply).contains("use fence_redfish"),
            "{reply}"
        );
    }
}
