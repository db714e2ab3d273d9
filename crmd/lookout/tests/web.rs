//! The web server, over real connections.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rota_lookout::limits::QUESTION_BYTES_MAX;
use rota_lookout::web::commands::Runner;
use rota_lookout::web::{Document, Door, FullNames, Guest, Guests, Refused, Source, serve};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;

/// A source whose documents contain their kind and `whose`.
fn source(whose: &'static str) -> Source {
    Arc::new(move |document: Document| {
        Box::pin(async move {
            match document {
                Document::Metrics if whose == "carol" => Err(Refused::Forbidden("not hers".into())),
                Document::Events if whose == "carol" => {
                    Err(Refused::Stranger("other groups".into()))
                }
                _ => Ok(format!("{document:?} for {whose}")),
            }
        })
    })
}

struct Served {
    _runtime: Runtime,
    address: SocketAddr,
    guests: Arc<Guests>,
}

/// A server with anonymous access, or one that requires sign-in.
fn served(is_open: bool) -> Served {
    behind(if is_open { FullNames::Nowhere } else { FullNames::Everywhere })
}

/// A server with this host name policy. `Everywhere` requires sign-in.
fn behind(full_names: FullNames) -> Served {
    let runtime = Runtime::new().unwrap();
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let address = listener.local_addr().unwrap();
    let guests = Arc::<Guests>::default();
    let door = Door {
        open: (full_names != FullNames::Everywhere).then(|| source("all")),
        guests: Some(Arc::clone(&guests)),
        full_names,
    };
    runtime.spawn(serve(listener, None, door));
    Served { _runtime: runtime, address, guests }
}

impl Served {
    fn say(&self, head: &str, body: &str) -> String {
        let mut stream = TcpStream::connect(self.address).unwrap();
        let length = body.len();
        let end = format!("Connection: close\r\nContent-Length: {length}\r\n\r\n{body}");
        write!(stream, "{head}\r\n{end}").unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        answer
    }

    fn ask(&self, method: &str, path: &str, host: &str) -> String {
        self.say(&format!("{method} {path} HTTP/1.1\r\nHost: {host}"), "")
    }

    fn with_key(&self, method: &str, path: &str, key: &str, body: &str) -> String {
        let head = format!("{method} {path} HTTP/1.1\r\nHost: n1\r\nAuthorization: Bearer {key}");
        self.say(&head, body)
    }

    /// Signs in as carol, for whom `rota` is `echo`.
    fn key(&self) -> String {
        self.key_for(&["/bin/echo"])
    }

    fn key_for(&self, program: &[&str]) -> String {
        let program = program.iter().copied().map(str::to_owned).collect();
        let rota = Runner { program, ..Runner::default() };
        let carol = Guest { name: "carol".to_owned(), documents: source("carol"), rota };
        let ticket = self.guests.invite(carol, Instant::now()).unwrap();
        let answer = self.say("POST /session HTTP/1.1\r\nHost: n1", &ticket);
        assert!(answer.contains(r#""name":"carol""#), "{answer}");
        let key = answer.split_once(r#""key":""#).unwrap().1;
        key.split_once('"').unwrap().0.to_owned()
    }
}

fn code(answer: &str) -> &str {
    &answer[9..12]
}

#[test]
fn static_files_and_documents_are_served() {
    let served = served(true);
    for (path, kind, ending) in [
        ("/", "text/html", "</html>\n"),
        ("/page.css", "text/css", "}\n"),
        ("/page.js", "text/javascript", ";\n"),
        ("/status.json", "application/json", "Status for all"),
        ("/events.json", "application/json", "Events for all"),
        ("/metrics", "application/openmetrics-text", "Metrics for all"),
    ] {
        let answer = served.ask("GET", path, &served.address.to_string());
        assert!(answer.starts_with("HTTP/1.1 200 "), "{path}: {answer}");
        assert!(answer.contains(&format!("content-type: {kind}")), "{path}: {answer}");
        assert!(answer.contains("content-security-policy: default-src 'none'"), "{path}: {answer}");
        assert!(answer.ends_with(ending), "{path}: {answer}");
    }
}

/// What the page names must be served: each script and style, and each module that they import.
#[test]
fn every_file_that_the_page_names_is_there() {
    let served = served(true);
    let mut wanted = vec!["".to_owned()];
    let mut seen: Vec<String> = Vec::new();
    while let Some(name) = wanted.pop() {
        let answer = served.ask("GET", &format!("/{name}"), "localhost");
        assert_eq!(code(&answer), "200", "/{name}");
        seen.push(name);
        let quoted = answer.split('"').skip(1).step_by(2).map(|name| name.trim_start_matches("./"));
        let files = quoted.filter(|name| name.ends_with(".js") || name.ends_with(".css"));
        wanted.extend(files.filter(|name| !seen.iter().any(|one| one == name)).map(str::to_owned));
    }
    assert!(seen.len() > 5, "{seen:?}");
}

#[test]
fn anonymous_changes_and_foreign_host_names_are_refused() {
    let served = served(true);
    let ask = |method, path, host| code(&served.ask(method, path, host)).to_owned();
    assert_eq!(ask("POST", "/status.json", "127.0.0.1"), "405");
    assert_eq!(ask("POST", "/command", "127.0.0.1"), "401");
    assert_eq!(ask("POST", "/edit", "127.0.0.1"), "401");
    assert_eq!(ask("GET", "/etc/passwd", "127.0.0.1"), "404");
    assert_eq!(ask("GET", "/status.json", "evil.example.org:9611"), "421");
    assert_eq!(ask("POST", "/session", "evil.example.org:9611"), "421");
    assert_eq!(ask("GET", "/status.json", "[::1]:9611"), "200");
    assert_eq!(ask("GET", "/status.json", "localhost:9611"), "200");
    assert_eq!(ask("GET", "/metrics", "evil.example.org:9611"), "421");
    assert_eq!(ask("GET", "/metrics", "localhost:9611"), "200");
}

/// Prometheus on another host knows its targets by full names.
#[test]
fn metrics_listener_accepts_qualified_names_only_for_metrics() {
    let served = behind(FullNames::Metrics);
    let ask = |path| code(&served.ask("GET", path, "ctl1.example.org:9611")).to_owned();
    assert_eq!(ask("/metrics"), "200");
    assert_eq!(ask("/status.json"), "421");
}

#[test]
fn signed_in_user_reads_own_documents_and_runs_commands() {
    let served = served(false);
    let ask = |path, host| code(&served.ask("GET", path, host)).to_owned();
    assert_eq!(ask("/", "ctl1.example.org:9612"), "200", "the page itself is no secret");
    assert_eq!(ask("/status.json", "ctl1.example.org:9612"), "401");
    assert_eq!(ask("/metrics", "ctl1.example.org:9612"), "401");

    let key = served.key();
    let get = |path| served.with_key("GET", path, &key, "");
    assert!(get("/status.json").ends_with("Status for carol"));
    assert_eq!(code(&get("/metrics")), "403");
    assert_eq!(code(&get("/events.json")), "401", "she is to sign in again");
    let command = |body| served.with_key("POST", "/command", &key, body);
    let done = command(r#"{"command":"node standby","names":["n2"],"plan":true}"#);
    assert!(
        done.ends_with(r#"{"good":true,"notes":"","text":"node standby n2 --dry-run\n"}"#),
        "{done}"
    );
    assert_eq!(code(&command(r#"{"command":"cluster destroy"}"#)), "400");
    assert_eq!(code(&command(&" ".repeat(QUESTION_BYTES_MAX + 1))), "413");

    assert_eq!(code(&served.with_key("DELETE", "/session", &key, "")), "204");
    assert_eq!(code(&get("/status.json")), "401");
}

/// An aborted restart would keep the service down until its bans expire.
#[test]
fn command_continues_after_the_browser_disconnects() {
    let served = served(false);
    let dir = tempfile::tempdir().unwrap();
    let done = dir.path().join("done");
    let script = format!("sleep 1; echo done > {}", done.display());
    let key = served.key_for(&["/bin/sh", "-c", &script]);
    let body = r#"{"command":"resource restart","names":["db"]}"#;
    let mut stream = TcpStream::connect(served.address).unwrap();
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
    let served = served(true);
    assert_eq!(code(&served.say("POST /session HTTP/1.1\r\nHost: n1", "guessed")), "403");
    // An invalid key is refused even where anonymous access is allowed.
    assert_eq!(code(&served.with_key("GET", "/status.json", "guessed", "")), "401");
}

#[test]
fn an_edit_passes_its_password_on_standard_input() {
    let served = served(false);
    let key = served.key_for(&["/bin/sh", "-c", "echo \"$*\"; cat >&2", "rota"]);
    let form = r#"{"edit":"stonith update","names":["f"],"values":[["password","x y"]]}"#;
    let answer = served.with_key("POST", "/edit", &key, form);
    assert!(
        answer.contains(r#""notes":"x y\n","text":"stonith update f password=-\n""#),
        "{answer}"
    );
    assert_eq!(
        code(&served.with_key("POST", "/edit", &key, r#"{"edit":"stonith update"}"#)),
        "400"
    );
}
