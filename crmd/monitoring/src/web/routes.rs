//! HTTP routes and their access control.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Instant;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HOST, HeaderValue, REFERRER_POLICY,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use rota_status::evaluation::NodeLoss;
use serde_json::{Value, json};

use super::commands::{CommandRequest, change_names};
use super::edits::{EditForm, Invocation};
use super::error::RequestError;
use super::sessions::SessionStore;
use super::state::{RouterState, bearer_token};
use super::{Backend, Document, DocumentSource, TokenSecret, api, options};
use crate::limits::{REQUEST_BYTES_MAX, REQUEST_TIMEOUT};

type Reply = Result<Response, RequestError>;

/// The embedded files of the web UI: path, content type and text.
const FILES: &[(&str, &str, &str)] = &[
    ("/", "text/html", include_str!("page/page.html")),
    ("/page.css", "text/css", include_str!("page/page.css")),
    ("/page.js", "text/javascript", include_str!("page/page.js")),
    ("/parts.js", "text/javascript", include_str!("page/parts.js")),
    ("/server.js", "text/javascript", include_str!("page/server.js")),
    ("/compat.js", "text/javascript", include_str!("page/compat.js")),
    ("/now.js", "text/javascript", include_str!("page/now.js")),
    ("/past.js", "text/javascript", include_str!("page/past.js")),
    ("/acts.js", "text/javascript", include_str!("page/acts.js")),
    ("/command.js", "text/javascript", include_str!("page/command.js")),
    ("/config.js", "text/javascript", include_str!("page/config.js")),
    ("/config-forms.js", "text/javascript", include_str!("page/config-forms.js")),
    ("/constraints.js", "text/javascript", include_str!("page/constraints.js")),
    ("/dependencies.js", "text/javascript", include_str!("page/dependencies.js")),
    ("/forecast.js", "text/javascript", include_str!("page/forecast.js")),
    ("/forms.js", "text/javascript", include_str!("page/forms.js")),
    ("/grid.js", "text/javascript", include_str!("page/grid.js")),
    ("/impact.js", "text/javascript", include_str!("page/impact.js")),
    ("/nodes.js", "text/javascript", include_str!("page/nodes.js")),
    ("/pager.js", "text/javascript", include_str!("page/pager.js")),
    ("/incidents.js", "text/javascript", include_str!("page/incidents.js")),
    ("/timeline.js", "text/javascript", include_str!("page/timeline.js")),
    ("/sign-in.js", "text/javascript", include_str!("page/sign-in.js")),
    ("/store.js", "text/javascript", include_str!("page/store.js")),
];

const JSON: &str = "application/json";

/// The access policy of one listener.
#[derive(Clone)]
pub struct AccessPolicy {
    /// The documents for anonymous requests; `None` requires sign-in.
    pub open: Option<DocumentSource>,
    /// The sessions of signed-in users; `None` disables sign-in on a listener that could be eavesdropped.
    pub guests: Option<Arc<SessionStore>>,
    /// Where fully qualified host names are accepted.
    pub full_names: FqdnPolicy,
}

/// The routes that accept a fully qualified `Host` header. Restricting them prevents other sites from reading anonymous
/// documents through DNS rebinding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FqdnPolicy {
    /// No route accepts fully qualified host names; local clients use the IP address.
    Nowhere,
    /// Only `/metrics` and `/health` accept fully qualified host names, because monitoring addresses targets by name.
    Metrics,
    /// All routes accept fully qualified host names, which is safe because reading requires sign-in.
    Everywhere,
}

const METRICS: &str = "/metrics";
const HEALTH: &str = "/health";

/// The router of a listener.
pub fn routes(policy: AccessPolicy, backend: Option<Arc<dyn Backend>>) -> Router {
    let state = RouterState::new(policy, backend.clone());
    let mut pages = api::routes();
    for &(path, content_type, text) in FILES {
        let content_type = HeaderValue::from_str(&format!("{content_type}; charset=utf-8"));
        let content_type = content_type.unwrap_or(HeaderValue::from_static("text/plain"));
        pages = pages.route(path, get(async move || ([(CONTENT_TYPE, content_type)], text)));
    }
    if let Some(backend) = backend.filter(|_| state.policy.open.is_some()) {
        pages = pages.route(HEALTH, get(get_health).with_state(backend));
    }
    pages
        .route("/status.json", get(get_status))
        .route("/events.json", get(get_events))
        .route("/forecast.json", get(get_forecast))
        .route("/session", post(sign_in).delete(sign_out))
        .route("/options.json", get(async || ([(CONTENT_TYPE, JSON)], options::options_json())))
        .route("/command", post(post_command))
        .route("/edit", post(post_edit))
        .route(METRICS, get(get_metrics))
        .layer(middleware::from_fn_with_state(state.clone(), check_host_header))
        .fallback(async || {
            (
                StatusCode::NOT_FOUND,
                "not found: the web UI is at /, and Prometheus metrics are at /metrics\n",
            )
        })
        .layer(middleware::map_response(add_security_headers))
        .layer(middleware::from_fn(buffer_request))
        .with_state(state)
}

/// Buffers a request with a timeout, so that a stalled client cannot hold a connection slot.
async fn buffer_request(request: Request, next: Next) -> Response {
    let (head, body) = request.into_parts();
    match tokio::time::timeout(REQUEST_TIMEOUT, to_bytes(body, REQUEST_BYTES_MAX)).await {
        Ok(Ok(body)) => next.run(Request::from_parts(head, Body::from(body))).await,
        Ok(Err(_)) => StatusCode::PAYLOAD_TOO_LARGE.into_response(),
        Err(_) => StatusCode::REQUEST_TIMEOUT.into_response(),
    }
}

async fn get_status(state: State<RouterState>, headers: HeaderMap) -> Reply {
    state.serve_document(&headers, Document::Status, JSON).await
}

async fn get_events(state: State<RouterState>, headers: HeaderMap) -> Reply {
    state.serve_document(&headers, Document::Events, JSON).await
}

/// What the loss of each node would cause, in the words of `rota health`.
async fn get_forecast(state: State<RouterState>, headers: HeaderMap) -> Reply {
    // The forecast is not filtered by ACLs, so it needs the same permission as the events.
    state.serve_document(&headers, Document::Events, JSON).await?;
    let Some(backend) = state.backend.clone() else { return Ok(json_response(&Value::Null)) };
    let report = backend.health().await?;
    let losses = report.node_losses.iter();
    Ok(json_response(&json!({
        "risks": Vec::from_iter(losses.clone().flat_map(NodeLoss::consequences)),
        "checked": Vec::from_iter(losses.map(|it| &it.node)),
        "unchecked": report.unchecked_nodes,
    })))
}

async fn get_metrics(state: State<RouterState>, headers: HeaderMap) -> Reply {
    let content_type = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    state.serve_document(&headers, Document::Metrics, content_type).await
}

/// Reports an outage in the status code, for probes that do not read the body.
async fn get_health(State(backend): State<Arc<dyn Backend>>) -> Response {
    match backend.health().await {
        Ok(report) => {
            let code =
                if report.serving { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
            (code, [(CONTENT_TYPE, JSON)], json!(report).to_string()).into_response()
        }
        Err(reason) => (StatusCode::SERVICE_UNAVAILABLE, format!("{reason}\n")).into_response(),
    }
}

/// Exchanges a ticket for a session key. An API token is its own key, and so works on every node.
async fn sign_in(State(state): State<RouterState>, ticket: String) -> Reply {
    let Some(sessions) = &state.policy.guests else {
        let reason = "signing in is disabled on this unencrypted address; use the address of 'web' in rotad.toml";
        return Err(RequestError::new("forbidden", reason));
    };
    let ticket = ticket.trim();
    let (key, user) = match TokenSecret::parse(ticket) {
        Some(token) => (ticket.to_owned(), state.token_caller(&token).await?.user),
        None => sessions.sign_in(ticket, Instant::now()).ok_or_else(|| {
            let reason = "this link has expired or was already used: 'rota web' on that host prints a new one";
            RequestError::new("forbidden", reason)
        })?,
    };
    tracing::info!(user = user.name, "signed in to the web UI");
    Ok(json_response(&json!({ "key": key, "name": user.name })))
}

async fn sign_out(State(state): State<RouterState>, headers: HeaderMap) -> StatusCode {
    if let (Some(sessions), Some(key)) = (&state.policy.guests, bearer_token(&headers)) {
        sessions.sign_out(key, Instant::now());
    }
    StatusCode::NO_CONTENT
}

async fn post_command(State(state): State<RouterState>, headers: HeaderMap, body: String) -> Reply {
    let caller = state.caller(&headers).await?;
    let request: CommandRequest = serde_json::from_str(&body).map_err(RequestError::usage)?;
    let invocation = Invocation::without_input(&request.to_args().map_err(RequestError::usage)?);
    let output = match change_names().any(|name| name == request.command) {
        true => state.run_change(caller, invocation).await?,
        false => state.run_query(caller, invocation).await?,
    };
    Ok(json_response(&json!(output)))
}

async fn post_edit(State(state): State<RouterState>, headers: HeaderMap, body: String) -> Reply {
    let caller = state.caller(&headers).await?;
    let form: EditForm = serde_json::from_str(&body).map_err(RequestError::usage)?;
    let invocation = form.invocation().map_err(RequestError::usage)?;
    let arguments = json!(invocation.arguments);
    let mut answer = json!(state.run_change(caller, invocation).await?);
    answer["arguments"] = arguments;
    Ok(json_response(&answer))
}

fn json_response(body: &Value) -> Response {
    ([(CONTENT_TYPE, JSON)], body.to_string()).into_response()
}

impl RouterState {
    async fn serve_document(
        &self,
        headers: &HeaderMap,
        document: Document,
        content_type: &'static str,
    ) -> Reply {
        // Report an expired key even where anonymous access is allowed.
        let source = match self.policy.open.clone().filter(|_| bearer_token(headers).is_none()) {
            Some(anonymous) => anonymous,
            None => Arc::clone(&self.caller(headers).await?.user.documents),
        };
        Ok(([(CONTENT_TYPE, content_type)], source(document).await?).into_response())
    }
}

async fn check_host_header(
    State(state): State<RouterState>,
    request: Request,
    next: Next,
) -> Response {
    let allows_fqdn = match state.policy.full_names {
        FqdnPolicy::Nowhere => false,
        FqdnPolicy::Metrics => [METRICS, HEALTH].contains(&request.uri().path()),
        FqdnPolicy::Everywhere => true,
    };
    if allows_fqdn || is_ip_or_short_host(request.headers()) {
        return next.run(request).await;
    }
    let reason = "unknown host name: use this host's address (other names are refused to prevent DNS rebinding)\n";
    (StatusCode::MISDIRECTED_REQUEST, reason).into_response()
}

/// Whether the `Host` header is absent, an IP address, or a name without a dot.
fn is_ip_or_short_host(headers: &HeaderMap) -> bool {
    let Some(host) = headers.get(HOST).and_then(|host| host.to_str().ok()) else { return true };
    let name = host.rsplit_once(':').map_or(host, |(name, port)| {
        if port.bytes().all(|byte| byte.is_ascii_digit()) { name } else { host }
    });
    let name = name.trim_start_matches('[').trim_end_matches(']');
    name.parse::<IpAddr>().is_ok() || !name.contains('.')
}

/// Adds security headers: same-origin content only, and no caching.
async fn add_security_headers(mut response: Response) -> Response {
    let policy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; \
                  img-src data:; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";
    for (name, value) in [
        (CACHE_CONTROL, "no-store"),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (REFERRER_POLICY, "no-referrer"),
        (CONTENT_SECURITY_POLICY, policy),
    ] {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}
