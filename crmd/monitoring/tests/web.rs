//! The web server, over real connections.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rota_monitoring::limits::REQUEST_BYTES_MAX;
use rota_monitoring::web::commands::CliRunner;
use rota_monitoring::web::{
    AccessPolicy, Document, DocumentError, DocumentSource, FqdnPolicy, SessionStore, SessionUser,
    serve,
};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;

/// A source whose documents contain their kind and `user`.
fn document_source(user: &'static str) -> DocumentSource {
    Arc::new(move |document: Document| {
        Box::pin(async move {
            match document {
                Document::Metrics if user == "carol" => {
                    Err(DocumentError::Forbidden("not hers".into()))
                }
                Document::Events if user == "carol" => {
                    Err(DocumentError::Stranger("other groups".into()))
                }
                _ => Ok(format!("{document:?} for {user}")),
            }
        })
    })
}

struct TestServer {
    _runtime: Runtime,
    address: SocketAddr,
    sessions: Arc<SessionStore>,
}

/// A server with anonymous access, or one that requires sign-in.
fn start_server(allows_anonymous: bool) -> TestServer {
    start_with_policy(if allows_anonymous { FqdnPolicy::Nowhere } else { FqdnPolicy::Everywhere })
}

/// A server with this host name policy. `Everywhere` requires sign-in.
fn start_with_policy(fqdn_policy: FqdnPolicy) -> TestServer {
    let runtime = Runtime::new().unwrap();
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let address = listener.local_addr().unwrap();
    let sessions = Arc::<SessionStore>::default();
    let policy = AccessPolicy {
        open: (fqdn_policy != FqdnPolicy::Everywhere).then(|| document_source("all")),
        guests: Some(Arc::clone(&sessions)),
        full_names: fqdn_policy,
    };
    runtime.spawn(serve(listener, None, policy));
    TestServer { _runtime: runtime, address, sessions }
}

impl TestServer {
    fn send_raw(&self, head: &str, body: &str) -> String {
        let mut stream = TcpStream::connect(self.address).unwrap();
        let length = body.len();
        let end = format!("Connection: close\r\nContent-Length: {length}\r\n\r\n{body}");
        write!(stream, "{head}\r\n{end}").unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response
    }

    fn request(&self, method: &str, path: &str, host: &str) -> String {
        self.send_raw(&format!("{method} {path} HTTP/1.1\r\nHost: {host}"), "")
    }

    fn request_with_key(&self, method: &str, path: &str, key: &str, body: &str) -> String {
        let head = format!("{method} {path} HTTP/1.1\r\nHost: n1\r\nAuthorization: Bearer {key}");
        self.send_raw(&head, body)
    }

    /// Signs in as carol, for whom `rota` is `echo`.
    fn sign_in(&self) -> String {
        self.sign_in_with_program(&["/bin/echo"])
    }

    fn sign_in_with_program(&self, program: &[&str]) -> String {
        let program = program.iter().copied().map(str::to_owned).collect();
        let rota = CliRunner { program, ..CliRunner::default() };
        let carol =
            SessionUser { name: "carol".to_owned(), documents: document_source("carol"), rota };
        let ticket = self.sessions.issue_ticket(carol, Instant::now()).unwrap();
        let response = self.send_raw("POST /session HTTP/1.1\r\nHost: n1", &ticket);
        assert!(response.contains(r#""name":"carol""#), "{response}");
        let key = response.split_once(r#""key":""#).unwrap().1;
        key.split_once('"').unwrap().0.to_owned()
    }
}

fn status_code(response: &str) -> &str {
    &response[9..12]
}

#[test]
fn static_files_and_documents_are_served() {
    let server = start_server(true);
    for (path, kind, ending) in [
        ("/", "text/html", "</html>\n"),
        ("/page.css", "text/css", "}\n"),
        ("/page.js", "text/javascript", ";\n"),
        ("/status.json", "application/json", "Status for all"),
        ("/events.json", "application/json", "Events for all"),
        ("/metrics", "application/openmetrics-text", "Metrics for all"),
    ] {
        let response = server.request("GET", path, &server.address.to_string());
        assert!(response.starts_with("HTTP/1.1 200 "), "{path}: {response}");
        assert!(response.contains(&format!("content-type: {kind}")), "{path}: {response}");
        assert!(
            response.contains("content-security-policy: default-src 'none'"),
            "{path}: {response}"
        );
        assert!(response.ends_with(ending), "{path}: {response}");
    }
}

/// What the page names must be served: each script and style, and each module that they import.
#[test]
fn every_script_and_stylesheet_referenced_by_the_web_ui_is_served() {
    let server = start_server(true);
    let mut wanted = vec!["".to_owned()];
    let mut seen: Vec<String> = Vec::new();
    while let Some(name) = wanted.pop() {
        let response = server.request("GET", &format!("/{name}"), "localhost");
        assert_eq!(status_code(&response), "200", "/{name}");
        seen.push(name);
        let quoted =
            response.split('"').skip(1).step_by(2).map(|name| name.trim_start_matches("./"));
        let files = quoted.filter(|name| name.ends_with(".js") || name.ends_with(".css"));
        wanted.extend(files.filter(|name| !seen.iter().any(|one| one == name)).map(str::to_owned));
    }
    assert!(seen.len() > 5, "{seen:?}");
}

#[test]
fn anonymous_changes_and_foreign_host_names_are_refused() {
    let server = start_server(true);
    let status_of =
        |method, path, host| status_code(&server.request(method, path, host)).to_owned();
    assert_eq!(status_of("POST", "/status.json", "127.0.0.1"), "405");
    assert_eq!(status_of("POST", "/command", "127.0.0.1"), "401");
    assert_eq!(status_of("POST", "/edit", "127.0.0.1"), "401");
    assert_eq!(status_of("GET", "/etc/passwd", "127.0.0.1"), "404");
    assert_eq!(status_of("GET", "/status.json", "evil.example.org:9611"), "421");
    assert_eq!(status_of("POST", "/session", "evil.example.org:9611"), "421");
    assert_eq!(status_of("GET", "/status.json", "[::1]:9611"), "200");
    assert_eq!(status_of("GET", "/status.json", "localhost:9611"), "200");
    assert_eq!(status_of("GET", "/metrics", "evil.example.org:9611"), "421");
    assert_eq!(status_of("GET", "/metrics", "localhost:9611"), "200");
}

/// Prometheus on another host knows its targets by full names.
#[test]
fn metrics_listener_accepts_qualified_names_only_for_metrics() {
    let server = start_with_policy(FqdnPolicy::Metrics);
    let status_of =
        |path| status_code(&server.request("GET", path, "ctl1.example.org:9611")).to_owned();
    assert_eq!(status_of("/metrics"), "200");
    assert_eq!(status_of("/status.json"), "421");
}

#[test]
fn signed_in_user_reads_own_documents_and_runs_commands() {
    let server = start_server(false);
    let status_of = |path, host| status_code(&server.request("GET", path, host)).to_owned();
    assert_eq!(status_of("/", "ctl1.example.org:9612"), "200", "the page itself is no secret");
    assert_eq!(status_of("/status.json", "ctl1.example.org:9612"), "401");
    assert_eq!(status_of("/metrics", "ctl1.example.org:9612"), "401");

    let key = server.sign_in();
    let get = |path| server.request_with_key("GET", path, &key, "");
    assert!(get("/status.json").ends_with("Status for carol"));
    assert_eq!(status_code(&get("/metrics")), "403");
    assert_eq!(status_code(&get("/events.json")), "401", "she is to sign in again");
    let command = |body| server.request_with_key("POST", "/command", &key, body);
    let done = command(r#"{"command":"node standby","names":["n2"],"plan":true}"#);
    assert!(
        done.ends_with(r#"{"good":true,"notes":"","text":"node standby n2 --dry-run\n"}"#),
        "{done}"
    );
    assert_eq!(status_code(&command(r#"{"command":"cluster destroy"}"#)), "400");
    assert_eq!(status_code(&command(&" ".repeat(REQUEST_BYTES_MAX + 1))), "413");

    assert_eq!(status_code(&server.request_with_key("DELETE", "/session", &key, "")), "204");
    assert_eq!(status_code(&get("/status.json")), "401");
}

/// An aborted restart would keep the service down until its bans expire.
#[test]
fn command_continues_after_the_browser_disconnects() {
    let server = start_server(false);
    let dir = tempfile::tempdir().unwrap();
    let done = dir.path().join("done");
    let script = format!("sleep 1; echo done > {}", done.display());
    let key = server.sign_in_with_program(&["/bin/sh", "-c", &script]);
    let body = r#"{"command":"resource restart","names":["db"]}"#;
    let mut stream = TcpStream::connect(server.address).unwrap();
    let head = format!("POST /command HTTP/1.1\r\nHost: n1\r\nAuthorization: Bearer {key}");
    write!(stream, "{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len()).unwrap();
    std::thread::sleep(Duration::from_millis(300));
    drop(stream);
    let deadline = Instant::now() + Duration::from_secs(20);
    while !done.exists() && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(50));
    }
    assert!(done.exists());
}

#[test]
fn invalid_tickets_and_keys_are_refused() {
    let server = start_server(true);
    assert_eq!(
        status_code(&server.send_raw("POST /session HTTP/1.1\r\nHost: n1", "guessed")),
        "403"
    );
    // An invalid key is refused even where anonymous access is allowed.
    assert_eq!(status_code(&server.request_with_key("GET", "/status.json", "guessed", "")), "401");
}

#[test]
fn an_edit_passes_its_password_on_standard_input() {
    let server = start_server(false);
    let key = server.sign_in_with_program(&["/bin/sh", "-c", "echo \"$*\"; cat >&2", "rota"]);
    let form = r#"{"edit":"stonith update","names":["f"],"values":[["password","x y"]]}"#;
    let response = server.request_with_key("POST", "/edit", &key, form);
    assert!(
        response.contains(r#""notes":"x y\n","text":"stonith update f password=-\n""#),
        "{response}"
    );
    assert_eq!(
        status_code(&server.request_with_key(
            "POST",
            "/edit",
            &key,
            r#"{"edit":"stonith update"}"#
        )),
        "400"
    );
}
