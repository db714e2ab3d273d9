//! Serves the web UI and the metrics. They have their own thread and runtime, so that HTTP load
//! cannot delay peer messages.

use std::ffi::CString;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use nix::unistd::{Gid, Group, Uid, User as Account, geteuid, getgrouplist, gethostname};
use rota_engine::status_snapshot::StatusSnapshot;
use rota_host::clock::now;
use rota_monitoring::HistoryStore;
use rota_monitoring::metrics::{Counters, metrics_document};
use rota_monitoring::web::commands::CliRunner;
use rota_monitoring::web::{
    self, AccessPolicy, Backend, BackendReply, Caller, Document, DocumentError, DocumentSource,
    FqdnPolicy, Restriction, SessionStore, SessionUser, status_document,
};
use rota_protocol::command::API_TOKEN_VARIABLE;
use rota_rpc::admin::WebLinkReply;
use rota_settings::{ConfigDir, Settings};
use rota_status::evaluation::HealthReport;
use sha2::{Digest, Sha256};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tonic::{Code, Status};

use crate::access::user::{ADMIN_GROUP, User};
use crate::access::{RequiredPermission, UserAccess};
use crate::admin::status::StatusReporter;
use crate::config;
use crate::rpc::{Detail, run_blocking, shutting_down_error};

const BIND_RETRY: Duration = Duration::from_secs(3);

/// Half of Prometheus's default scrape timeout.
const METRICS_HEALTH_TIMEOUT: Duration = Duration::from_secs(5);

/// The web server of this node.
pub struct WebServer {
    documents: Arc<DocumentRenderer>,
    sessions: Arc<SessionStore>,
    /// The endpoint that sign-in links point to; `None` if no endpoint allows signing in.
    login: Option<LoginEndpoint>,
}

/// The endpoint for signing in.
struct LoginEndpoint {
    address: String,
    /// The fingerprint of the endpoint's TLS certificate.
    fingerprint: String,
    /// Whether rotad has bound the port. If not, a sign-in link could send its ticket to another program.
    is_listening: Arc<AtomicBool>,
}

impl LoginEndpoint {
    fn new(address: String, fingerprint: String) -> Self {
        Self { address, fingerprint, is_listening: Arc::default() }
    }
}

/// An address, its TLS acceptor, its routes, and whether it is bound.
type Endpoint = (SocketAddr, Option<TlsAcceptor>, AccessPolicy, Arc<AtomicBool>);

impl WebServer {
    /// Starts serving on the configured addresses.
    pub fn open(
        directory: &ConfigDir,
        settings: &Settings,
        reporter: Arc<StatusReporter>,
        counters: Arc<Counters>,
        history: Arc<OnceLock<HistoryStore>>,
    ) -> Result<Arc<Self>> {
        let cli_runner = cli_runner(settings)?;
        let documents = Arc::new(DocumentRenderer { reporter, counters, history, cli_runner });
        let sessions = Arc::<SessionStore>::default();
        let (mut endpoints, mut login) = (Vec::new(), None);
        if let Some(address) = settings.metrics {
            // Signing in without TLS is safe only on loopback.
            let is_loopback = address.ip().is_loopback();
            let routes = AccessPolicy {
                open: Some(documents.source_for(None)),
                guests: is_loopback.then(|| Arc::clone(&sessions)),
                full_names: if is_loopback { FqdnPolicy::Nowhere } else { FqdnPolicy::Metrics },
            };
            login = is_loopback
                .then(|| LoginEndpoint::new(format!("http://{address}/"), String::new()));
            let is_listening = login.as_ref().map(|login| Arc::clone(&login.is_listening));
            endpoints.push((address, None, routes, is_listening.unwrap_or_default()));
        }
        let secure =
            settings.web.map(|address| (address, tls_acceptor(directory, settings, address)));
        match secure {
            Some((address, Ok((tls, fingerprint)))) => {
                let sessions = Some(Arc::clone(&sessions));
                let secure = LoginEndpoint::new(
                    format!("https://{}/", public_address(address)),
                    fingerprint,
                );
                let routes = AccessPolicy {
                    open: None,
                    guests: sessions,
                    full_names: FqdnPolicy::Everywhere,
                };
                endpoints.push((address, Some(tls), routes, Arc::clone(&secure.is_listening)));
                login = Some(secure);
            }
            // A bad web certificate must not keep the node out of the cluster.
            Some((address, Err(error))) => {
                tracing::error!(%address, "the web UI is disabled: {error:#}")
            }
            None => {}
        }
        if !endpoints.is_empty() {
            let backend: Arc<dyn Backend> = documents.clone();
            thread::Builder::new()
                .name("page".to_owned())
                .spawn(move || serve(endpoints, &backend))?;
        }
        Ok(Arc::new(Self { documents, sessions, login }))
    }

    /// The event history, once it is open.
    pub fn history(&self) -> Arc<OnceLock<HistoryStore>> {
        Arc::clone(&self.documents.history)
    }

    /// Creates a link that signs a browser in as `user`.
    pub fn create_login_link(&self, user: User) -> Result<WebLinkReply, Status> {
        let Some(LoginEndpoint { address, fingerprint, is_listening }) = &self.login else {
            return Err(Status::failed_precondition(
                "the web UI is not enabled. Set in /etc/rota/rotad.toml.d/web.toml: web = \
                 \"ADDRESS:9612\" (remote access over TLS) or metrics = \"127.0.0.1:9611\" \
                 (local access, or through ssh -L); then: systemctl reload rotad",
            ));
        };
        if !is_listening.load(Ordering::Relaxed) {
            return Err(Status::unavailable(format!(
                "could not listen on {address}: the port is in use ('ss -ltnp'), or this host \
                 does not have the address. Retrying every {} s",
                BIND_RETRY.as_secs()
            )));
        }
        let session_user = self.documents.session_user(user)?;
        let ticket = self.sessions.issue_ticket(session_user, Instant::now());
        let ticket = ticket.map_err(|error| Status::internal(error.to_string()))?;
        Ok(WebLinkReply { link: format!("{address}#{ticket}"), fingerprint: fingerprint.clone() })
    }
}

/// Runs the `rota` that is installed beside this daemon.
fn cli_runner(settings: &Settings) -> Result<CliRunner> {
    let program = std::env::current_exe().context("could not locate rotad")?;
    let mut environment = config::command_environment(settings);
    // Pass on `OCF_ROOT`, so that the web UI's forms describe the agents that this daemon runs.
    let ocf_root = settings.ocf_root.as_ref().map(|root| root.to_string_lossy().into_owned());
    environment.extend(ocf_root.map(|root| ("OCF_ROOT".to_owned(), root)));
    let program = vec![program.with_file_name("rota").to_string_lossy().into_owned()];
    Ok(CliRunner { program, environment })
}

/// Wraps `cli_runner` to run as `user`, so that the admin socket applies that user's ACLs.
fn run_as(user: &User, cli_runner: &CliRunner) -> Result<CliRunner, Status> {
    if user.is_root() {
        return Ok(cli_runner.clone());
    }
    if !geteuid().is_root() {
        return Err(Status::permission_denied(
            "rotad is not running as root, so it cannot run commands as your user",
        ));
    }
    let (uid, gid) = user.uid_and_gid();
    let user = [format!("--reuid={uid}"), format!("--regid={gid}")];
    let first = ["setpriv".to_owned()].into_iter().chain(user);
    let program =
        first.chain(["--init-groups".to_owned()]).chain(cli_runner.program.clone()).collect();
    Ok(CliRunner { program, environment: cli_runner.environment.clone() })
}

/// Replaces a wildcard address with the host name.
fn public_address(address: SocketAddr) -> String {
    match address.ip().is_unspecified() {
        true => format!("{}:{}", host_name(), address.port()),
        false => address.to_string(),
    }
}

fn host_name() -> String {
    let name = gethostname().ok().and_then(|name| name.into_string().ok());
    name.unwrap_or_else(|| "localhost".to_owned())
}

/// The TLS acceptor, and the certificate's fingerprint as browsers show it.
fn tls_acceptor(
    directory: &ConfigDir,
    settings: &Settings,
    address: SocketAddr,
) -> Result<(TlsAcceptor, String)> {
    let mut names = vec![host_name(), settings.node.clone(), "localhost".to_owned()];
    names.extend(settings.links.iter().chain([&address]).map(|known| known.ip().to_string()));
    names.sort();
    names.dedup();
    let identity = directory.web_identity(names)?;
    let (tls, certificate) = web::tls_acceptor(&identity.certificate, &identity.key).context(
        "could not use the web UI's TLS certificate and key (web.pem and web.key, in the \
             directory of rotad.toml)",
    )?;
    let digest = Sha256::digest(certificate);
    let pairs: Vec<String> = digest.iter().map(|byte| format!("{byte:02X}")).collect();
    Ok((tls, pairs.join(":")))
}

fn serve(endpoints: Vec<Endpoint>, backend: &Arc<dyn Backend>) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = match runtime {
        Ok(runtime) => runtime,
        Err(error) => return tracing::error!(%error, "could not start the web server"),
    };
    runtime.block_on(async {
        let tasks: Vec<_> = endpoints
            .into_iter()
            .map(|endpoint| tokio::spawn(listen(endpoint, Arc::clone(backend))))
            .collect();
        for task in tasks {
            // The listeners never return.
            let _ = task.await;
        }
    });
}

/// Serves HTTP or HTTPS on `address`, retrying the bind until the port is free and the address exists.
async fn listen((address, tls, routes, is_listening): Endpoint, backend: Arc<dyn Backend>) {
    let mut was_logged = false;
    let listener = loop {
        match TcpListener::bind(address).await {
            Ok(listener) => break listener,
            Err(error) if !was_logged => {
                tracing::error!(%error, %address, "the web server could not listen; retrying");
                was_logged = true;
            }
            Err(_) => {}
        }
        tokio::time::sleep(BIND_RETRY).await;
    };
    is_listening.store(true, Ordering::Relaxed);
    let kind = if tls.is_some() { "https" } else { "http" };
    tracing::info!("web UI listening on {kind}://{}/", public_address(address));
    web::serve_with_backend(listener, tls, routes, backend).await;
}

/// Renders the status, event and metrics documents that the web server serves.
struct DocumentRenderer {
    reporter: Arc<StatusReporter>,
    counters: Arc<Counters>,
    history: Arc<OnceLock<HistoryStore>>,
    cli_runner: CliRunner,
}

impl DocumentRenderer {
    fn session_user(self: &Arc<Self>, user: User) -> Result<SessionUser, Status> {
        Ok(SessionUser {
            name: user.name().to_owned(),
            rota: run_as(&user, &self.cli_runner)?,
            documents: self.source_for(Some(user)),
        })
    }

    /// Checks an API token. Nothing is cached, so a revocation or a change of roles applies to the next request.
    async fn token_caller(self: &Arc<Self>, digest: [u8; 32]) -> Result<Caller, Status> {
        let inputs = &self.reporter.inputs;
        let found = inputs.query(move |node| {
            let token = node.state().api_tokens(now().wall).find(|token| token.digest == digest);
            (token.cloned(), node.is_quorate())
        });
        let (token, has_quorum) = found.await.ok_or_else(shutting_down_error)?;
        let token = token
            .ok_or_else(|| Status::unauthenticated("the token is unknown, expired or revoked"))?;
        let user = run_blocking(move || User::from_account(&token.user)).await?;
        let access = UserAccess::for_user(inputs, &user).await.ok_or_else(shutting_down_error)?;
        let mut session = self.session_user(user)?;
        session.rota.environment.insert(API_TOKEN_VARIABLE.to_owned(), token.name.to_string());
        let mut caller = Caller::new(Arc::new(session));
        caller.may_read_all = access.require(inputs, RequiredPermission::ReadAll).await.is_ok();
        caller.restriction = match (token.read_only, has_quorum) {
            (true, _) => Some(Restriction::ReadOnly),
            (false, false) => Some(Restriction::NoQuorum),
            (false, true) => None,
        };
        Ok(caller)
    }

    /// Renders documents for a user, or for anonymous clients.
    fn source_for(self: &Arc<Self>, user: Option<User>) -> DocumentSource {
        let documents = Arc::clone(self);
        let session = user.map(|user| Arc::new(Session { user, groups: LoginGroups::default() }));
        Arc::new(move |document| {
            let (documents, session) = (Arc::clone(&documents), session.clone());
            Box::pin(
                async move { documents.render(document, session).await.map_err(document_error) },
            )
        })
    }

    async fn render(
        &self,
        document: Document,
        session: Option<Arc<Session>>,
    ) -> Result<String, Status> {
        let access = match session {
            Some(session) => {
                let access = UserAccess::for_user(&self.reporter.inputs, &session.user)
                    .await
                    .ok_or_else(shutting_down_error)?;
                run_blocking(move || session.revalidate()).await?;
                access
            }
            None => UserAccess::ANONYMOUS,
        };
        let (reporter, history, counters) =
            (Arc::clone(&self.reporter), Arc::clone(&self.history), Arc::clone(&self.counters));
        if document == Document::Status {
            return reporter.render(access, false, Detail::Full, status_document).await;
        }
        access.require(&reporter.inputs, RequiredPermission::ReadAll).await?;
        if document == Document::Events {
            return run_blocking(move || Ok(web::events_json(history.get()))).await;
        }
        // A slow or failing simulation must not cost the other metrics.
        let check = tokio::time::timeout(METRICS_HEALTH_TIMEOUT, reporter.check_health(true)).await;
        let snapshot =
            reporter.inputs.query(StatusSnapshot::capture).await.ok_or_else(shutting_down_error)?;
        run_blocking(move || {
            let status = reporter.build_report(&snapshot);
            let health = check.ok().and_then(Result::ok);
            Ok(metrics_document(&status, Some(&snapshot), health.as_ref(), &counters))
        })
        .await
    }
}

impl Backend for DocumentRenderer {
    fn authenticate(self: Arc<Self>, digest: [u8; 32]) -> BackendReply<Caller> {
        Box::pin(async move { self.token_caller(digest).await.map_err(document_error) })
    }

    fn history(&self) -> Option<HistoryStore> {
        self.history.get().cloned()
    }

    fn health(self: Arc<Self>) -> BackendReply<HealthReport> {
        Box::pin(async move { self.reporter.check_health(true).await.map_err(document_error) })
    }
}

fn document_error(status: Status) -> DocumentError {
    match status.code() {
        Code::PermissionDenied => DocumentError::Forbidden(status.message().to_owned()),
        Code::Unauthenticated => DocumentError::Stranger(status.message().to_owned()),
        _ => DocumentError::Ending,
    }
}

/// A signed-in user.
struct Session {
    user: User,
    groups: LoginGroups,
}

impl Session {
    /// Fails if the user's groups have changed. May block on a directory service.
    fn revalidate(&self) -> Result<(), Status> {
        let is_same = self.user.is_root()
            || match admin_user_groups(self.user.uid_and_gid().0) {
                Ok(groups) => self.groups.are_unchanged(groups),
                // Keep the session valid if the directory service is unreachable.
                Err(_) => true,
            };
        is_same.then_some(()).ok_or_else(|| {
            Status::unauthenticated(format!(
                "your groups have changed, or no longer include {ADMIN_GROUP}; sign in again \
                 with 'rota web' on that host"
            ))
        })
    }
}

/// The user's groups at sign-in. ACL roles may depend on any of them.
#[derive(Default)]
struct LoginGroups(OnceLock<Vec<u32>>);

impl LoginGroups {
    /// Whether the user's groups match those at sign-in. `groups` is `None` if the user has lost access.
    fn are_unchanged(&self, groups: Option<Vec<u32>>) -> bool {
        groups.is_some_and(|groups| *self.0.get_or_init(|| groups.clone()) == groups)
    }
}

/// The current groups of a user; `None` if the user is deleted or not an administrator.
fn admin_user_groups(uid: u32) -> nix::Result<Option<Vec<u32>>> {
    let user = Account::from_uid(Uid::from_raw(uid))?;
    let named = user.and_then(|user| Some((CString::new(user.name).ok()?, user.gid)));
    let (Some((name, own)), Some(administrators)) = (named, Group::from_name(ADMIN_GROUP)?) else {
        return Ok(None);
    };
    let mut groups: Vec<u32> = getgrouplist(&name, own)?.into_iter().map(Gid::as_raw).collect();
    groups.sort_unstable();
    Ok(groups.contains(&administrators.gid.as_raw()).then_some(groups))
}

#[cfg(test)]
mod tests {
    use super::LoginGroups;

    #[test]
    fn a_change_of_groups_ends_the_session() {
        let groups = LoginGroups::default();
        assert!(groups.are_unchanged(Some(vec![100, 990])));
        assert!(groups.are_unchanged(Some(vec![100, 990])));
        assert!(!groups.are_unchanged(Some(vec![990])), "a role may have hung on it");
        assert!(!groups.are_unchanged(None), "they may not ask any more");
    }
}
