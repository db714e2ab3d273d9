//! HTTP routes and their access control.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Instant;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::header::{
    AUTHORIZATION, CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HOST, HeaderValue,
    REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use serde_json::json;
use tokio::sync::Semaphore;

use super::commands::Wanted;
use super::edits::{Edit, Invocation};
use super::guests::{Guest, Guests};
use super::{Document, Refused, Source, options};
use crate::limits::{COMMANDS_MAX, QUESTION_BYTES_MAX, QUESTION_PATIENCE};

/// The embedded files of the web UI: path, content type and text.
const FILES: &[(&str, &str, &str)] = &[
    ("/", "text/html", include_str!("page/page.html")),
    ("/page.css", "text/css", include_str!("page/page.css")),
    ("/page.js", "text/javascript", include_str!("page/page.js")),
    ("/parts.js", "text/javascript", include_str!("page/parts.js")),
    ("/server.js", "text/javascript", include_str!("page/server.js")),
    ("/now.js", "text/javascript", include_str!("page/now.js")),
    ("/past.js", "text/javascript", include_str!("page/past.js")),
    ("/acts.js", "text/javascript", include_str!("page/acts.js")),
    ("/command.js", "text/javascript", include_str!("page/command.js")),
    ("/config.js", "text/javascript", include_str!("page/config.js")),
    ("/config-forms.js", "text/javascript", include_str!("page/config-forms.js")),
    ("/constraints.js", "text/javascript", include_str!("page/constraints.js")),
    ("/dependencies.js", "text/javascript", include_str!("page/dependencies.js")),
    ("/forms.js", "text/javascript", include_str!("page/forms.js")),
    ("/grid.js", "text/javascript", include_str!("page/grid.js")),
    ("/impact.js", "text/javascript", include_str!("page/impact.js")),
    ("/nodes.js", "text/javascript", include_str!("page/nodes.js")),
    ("/pager.js", "text/javascript", include_str!("page/pager.js")),
    ("/store.js", "text/javascript", include_str!("page/store.js")),
];

const JSON: &str = "application/json";

/// The access policy of one listener.
#[derive(Clone)]
pub struct Door {
    /// The documents for anonymous requests; `None` requires sign-in.
    pub open: Option<Source>,
    /// The sessions; `None` on a listener that could be eavesdropped.
    pub guests: Option<Arc<Guests>>,
    /// Where fully qualified host names are accepted.
    pub full_names: FullNames,
}

/// Where a fully qualified `Host` header is accepted. Otherwise a foreign site could read anonymous documents through
/// DNS rebinding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FullNames {
    /// Nowhere: local clients use the address.
    Nowhere,
    /// Only for metrics, since Prometheus addresses targets by name.
    Metrics,
    /// Everywhere, since reading requires sign-in.
    Everywhere,
}

const METRICS: &str = "/metrics";

#[derive(Clone)]
struct Here {
    door: Door,
    /// Commands that may run at once.
    places: Arc<Semaphore>,
}

/// The router of a listener.
pub fn routes(door: Door) -> Router {
    let here = Here { door, places: Arc::new(Semaphore::new(COMMANDS_MAX)) };
    let mut pages = Router::new();
    for &(path, kind, text) in FILES {
        let kind = HeaderValue::from_str(&format!("{kind}; charset=utf-8"));
        let kind = kind.unwrap_or(HeaderValue::from_static("text/plain"));
        pages = pages.route(path, get(async move || ([(CONTENT_TYPE, kind)], text)));
    }
    pages
        .route("/status.json", get(status))
        .route("/events.json", get(events))
        .route("/session", post(sign_in).delete(sign_out))
        .route("/options.json", get(async || ([(CONTENT_TYPE, JSON)], options::json())))
        .route("/command", post(command))
        .route("/edit", post(edit))
        .route(METRICS, get(metrics))
        .layer(middleware::from_fn_with_state(here.clone(), only_as_people_say))
        .fallback(async || {
            (
                StatusCode::NOT_FOUND,
                "not found: the web UI is at /, and Prometheus metrics are at /metrics\n",
            )
        })
        .layer(middleware::map_response(guarded))
        .layer(middleware::from_fn(arrived))
        .with_state(here)
}

/// Buffers a request with a timeout, so that a stalled client cannot hold a connection slot.
async fn arrived(request: Request, next: Next) -> Response {
    let (head, body) = request.into_parts();
    match tokio::time::timeout(QUESTION_PATIENCE, to_bytes(body, QUESTION_BYTES_MAX)).await {
        Ok(Ok(body)) => next.run(Request::from_parts(head, Body::from(body))).await,
        Ok(Err(_)) => StatusCode::PAYLOAD_TOO_LARGE.into_response(),
        Err(_) => StatusCode::REQUEST_TIMEOUT.into_response(),
    }
}

async fn status(here: State<Here>, headers: HeaderMap) -> Response {
    here.read(&headers, Document::Status, JSON).await
}

async fn events(here: State<Here>, headers: HeaderMap) -> Response {
    here.read(&headers, Document::Events, JSON).await
}

async fn metrics(here: State<Here>, headers: HeaderMap) -> Response {
    let kind = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    here.read(&headers, Document::Metrics, kind).await
}

/// Exchanges a ticket for a session key.
async fn sign_in(State(here): State<Here>, ticket: String) -> Response {
    let Some(guests) = &here.door.guests else {
        let why = "signing in is disabled on this unencrypted address; use the address of 'web' in rotad.toml\n";
        return (StatusCode::FORBIDDEN, why).into_response();
    };
    match guests.sign_in(ticket.trim(), Instant::now()) {
        Some((key, guest)) => {
            tracing::info!(user = guest.name, "signed in to the web UI");
            let kind = [(CONTENT_TYPE, HeaderValue::from_static(JSON))];
            (kind, json!({ "key": key, "name": guest.name }).to_string()).into_response()
        }
        None => {
            let why = "this link has expired or was already used: 'rota web' on that host prints a new one\n";
            (StatusCode::FORBIDDEN, why).into_response()
        }
    }
}

async fn sign_out(State(here): State<Here>, headers: HeaderMap) -> StatusCode {
    if let (Some(guests), Some(key)) = (&here.door.guests, key(&headers)) {
        guests.sign_out(key, Instant::now());
    }
    StatusCode::NO_CONTENT
}

async fn command(State(here): State<Here>, headers: HeaderMap, question: String) -> Response {
    let Some(guest) = here.guest(&headers) else { return sign_in_first() };
    let wanted: Wanted = match serde_json::from_str(&question) {
        Ok(wanted) => wanted,
        Err(error) => return bad_request(&error),
    };
    let arguments = match wanted.words() {
        Ok(words) => words.into_iter().map(str::to_owned).collect(),
        Err(why) => return bad_request(&why),
    };
    here.run(guest, Invocation { arguments, input: String::new() }, false).await
}

async fn edit(State(here): State<Here>, headers: HeaderMap, form: String) -> Response {
    let Some(guest) = here.guest(&headers) else { return sign_in_first() };
    match serde_json::from_str::<Edit>(&form).map(|edit| edit.invocation()) {
        Ok(Ok(invocation)) => here.run(guest, invocation, true).await,
        Ok(Err(why)) => bad_request(&why),
        Err(error) => bad_request(&error),
    }
}

fn bad_request(why: &impl ToString) -> Response {
    (StatusCode::BAD_REQUEST, why.to_string()).into_response()
}

impl Here {
    /// Runs `rota` as the guest. With `echo`, the reply includes the arguments.
    async fn run(&self, guest: Arc<Guest>, invocation: Invocation, echo: bool) -> Response {
        let Ok(place) = Arc::clone(&self.places).try_acquire_owned() else {
            let why = "too many commands from the web UI are running; try again\n";
            return (StatusCode::SERVICE_UNAVAILABLE, why).into_response();
        };
        // Closing the browser in the middle of a restart must not end it there: the service would stay off.
        let run = tokio::spawn(async move {
            let _place = place;
            let Invocation { arguments, input } = invocation;
            let mut answer = json!(guest.rota.run_with_input(&arguments, &input).await);
            if echo {
                answer["arguments"] = json!(arguments);
            }
            answer.to_string()
        });
        match run.await {
            Ok(answer) => ([(CONTENT_TYPE, JSON)], answer).into_response(),
            Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
        }
    }

    fn guest(&self, headers: &HeaderMap) -> Option<Arc<Guest>> {
        self.door.guests.as_ref()?.find(key(headers)?, Instant::now())
    }

    async fn read(&self, headers: &HeaderMap, document: Document, kind: &'static str) -> Response {
        let guest = self.guest(headers);
        // Report an expired key even where anonymous access is allowed.
        let open = self.door.open.as_ref().filter(|_| key(headers).is_none());
        let Some(source) = guest.as_ref().map(|guest| &guest.documents).or(open) else {
            return sign_in_first();
        };
        match source(document).await {
            Ok(text) => ([(CONTENT_TYPE, HeaderValue::from_static(kind))], text).into_response(),
            Err(why) => {
                let code = match why {
                    Refused::Ending => StatusCode::SERVICE_UNAVAILABLE,
                    Refused::Forbidden(_) => StatusCode::FORBIDDEN,
                    Refused::Stranger(_) => StatusCode::UNAUTHORIZED,
                };
                (code, format!("{why}\n")).into_response()
            }
        }
    }
}

fn sign_in_first() -> Response {
    (StatusCode::UNAUTHORIZED, "sign in first: 'rota web' on that host prints a link\n")
        .into_response()
}

/// A request's session key. It is not a cookie, so other sites cannot use it.
fn key(headers: &HeaderMap) -> Option<&str> {
    headers.get(AUTHORIZATION)?.to_str().ok()?.strip_prefix("Bearer ")
}

async fn only_as_people_say(State(here): State<Here>, request: Request, next: Next) -> Response {
    let takes_all = match here.door.full_names {
        FullNames::Nowhere => false,
        FullNames::Metrics => request.uri().path() == METRICS,
        FullNames::Everywhere => true,
    };
    if takes_all || is_named_by_people(request.headers()) {
        return next.run(request).await;
    }
    let why = "unknown host name: use this host's address (other names are refused to prevent DNS rebinding)\n";
    (StatusCode::MISDIRECTED_REQUEST, why).into_response()
}

/// Whether the `Host` header is absent, an IP address, or a name without a dot.
fn is_named_by_people(headers: &HeaderMap) -> bool {
    let Some(host) = headers.get(HOST).and_then(|host| host.to_str().ok()) else { return true };
    let name = host.rsplit_once(':').map_or(host, |(name, port)| {
        if port.bytes().all(|byte| byte.is_ascii_digit()) { name } else { host }
    });
    let name = name.trim_start_matches('[').trim_end_matches(']');
    name.parse::<IpAddr>().is_ok() || !name.contains('.')
}

/// Adds security headers: same-origin content only, and no caching.
async fn guarded(mut response: Response) -> Response {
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
