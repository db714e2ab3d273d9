//! The HTTP API, which docs/api.md describes.

mod changes;
mod events;
mod openapi;
mod status;

use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::header::{CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{AppendHeaders, IntoResponse, Response};
use axum::routing::{get, post};
use rota_status::evaluation::HealthReport;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value, json};

use self::openapi::Description;
use super::Caller;
use super::edits::Invocation;
use super::error::RequestError;
use super::state::{RouterState, bearer_token};
use super::tokens::TokenSecret;

const JSON: &str = "application/json";

/// An authenticated request.
struct Call {
    state: RouterState,
    caller: Caller,
    uri: Uri,
    body: Bytes,
}

impl Call {
    fn require_full_read_access(&self) -> Result<(), RequestError> {
        let reason = "this request requires permission to read the whole CIB";
        self.caller.may_read_all.then_some(()).ok_or_else(|| RequestError::new("forbidden", reason))
    }
}

/// The routes and their description, which are declared together so that they cannot differ.
struct Api {
    router: Router<RouterState>,
    description: Description,
}

impl Api {
    fn new() -> Self {
        let mut api = Self { router: Router::new(), description: Description::new() };
        api.add(&Method::GET, "status", "The state of nodes and resources", status::get);
        api.add(&Method::GET, "health", "Outages and single points of failure", get_health);
        api.add(&Method::GET, "configuration", "The JSON output of 'rota config'", get_config);
        api.add(&Method::GET, "events", "This node's event history", events::get)["parameters"] =
            events::parameters();
        let body = api.description.request_body::<changes::ChangeRequest>();
        api.add(&Method::POST, "previews", "Preview a change", changes::preview)["requestBody"] =
            body.clone();
        api.add(&Method::POST, "changes", "Make a change", changes::apply)["requestBody"] = body;
        api
    }

    /// Adds a route that requires a token, and returns its OpenAPI operation.
    fn add<T, F>(
        &mut self,
        method: &Method,
        name: &str,
        summary: &str,
        handle: fn(Call) -> F,
    ) -> &mut Value
    where
        T: Serialize + JsonSchema + 'static,
        F: Future<Output = Result<T, RequestError>> + Send + 'static,
    {
        let handler = move |State(state): State<RouterState>,
                            headers: HeaderMap,
                            uri: Uri,
                            body: Bytes| async move {
            match authenticate(&state, &headers).await {
                Ok(caller) => respond(handle(Call { state, caller, uri, body }).await),
                Err(error) => respond::<()>(Err(error)),
            }
        };
        let path = format!("/api/v1/{name}");
        let route = if method == Method::POST { post(handler) } else { get(handler) };
        self.router = std::mem::take(&mut self.router).route(&path, route);
        self.description.add_operation::<T>(method, &path, name, summary)
    }
}

pub(super) fn routes() -> Router<RouterState> {
    let Api { router, description } = Api::new();
    let description = Bytes::from(description.render());
    router.route("/api/v1/openapi.json", get(([(CONTENT_TYPE, JSON)], description)))
}

async fn authenticate(state: &RouterState, headers: &HeaderMap) -> Result<Caller, RequestError> {
    // Do not ask for a token where it would be sent in the clear.
    state.api_backend()?;
    if bearer_token(headers).and_then(TokenSecret::parse).is_none() {
        let advice = "send 'Authorization: Bearer TOKEN' with a token from 'rota api token create'";
        return Err(RequestError::new("unauthorized", advice));
    }
    state.caller(headers).await
}

fn respond<T: Serialize>(result: Result<T, RequestError>) -> Response {
    let (status, body) = match result {
        Ok(body) => (StatusCode::OK, json!(body)),
        Err(error) => (error.status(), json!(error)),
    };
    let advice = match status {
        StatusCode::UNAUTHORIZED => Some((WWW_AUTHENTICATE, "Bearer")),
        StatusCode::TOO_MANY_REQUESTS => Some((RETRY_AFTER, "1")),
        _ => None,
    };
    (status, [(CONTENT_TYPE, JSON)], AppendHeaders(advice), body.to_string()).into_response()
}

async fn get_health(call: Call) -> Result<HealthReport, RequestError> {
    call.require_full_read_access()?;
    Ok(call.state.api_backend()?.health().await?)
}

async fn get_config(call: Call) -> Result<Map<String, Value>, RequestError> {
    let invocation = Invocation::without_input(&["config", "--output-format=json"]);
    let output = call.state.run_query(call.caller, invocation).await?.into_result()?;
    serde_json::from_str(&output.stdout).map_err(RequestError::internal)
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_manual_has_the_current_openapi_description() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/openapi.json");
        let current = super::Api::new().description.render();
        if std::env::var_os("ROTA_BLESS").is_some() {
            std::fs::write(path, &current).unwrap();
        }
        assert!(std::fs::read_to_string(path).unwrap() == current, "ROTA_BLESS=1 rewrites {path}");
    }
}
