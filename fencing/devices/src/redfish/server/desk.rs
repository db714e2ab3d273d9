//! The Redfish resources of the simulated BMC, limited to those that fencing needs.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderValue, LOCATION};
use hyper::{Method, Request, Response, StatusCode};
use serde_json::{Value, json};
use subtle::ConstantTimeEq;

use super::content::Content;
use super::{Behaviour, Bmc, Fate, locked};

const ROOT: &str = "/redfish/v1";
const SYSTEMS: &str = "/redfish/v1/Systems";
const SESSIONS: &str = "/redfish/v1/SessionService/Sessions";
const RESET: &str = "/Actions/ComputerSystem.Reset";
const RESET_INFO: &str = "/ResetActionInfo";

/// The lowest privilege that may switch the power: an operator's.
const OPERATOR: u8 = 3;

impl Bmc {
    pub(super) async fn answer(&self, request: Request<Incoming>) -> Response<Content> {
        let (head, body) = request.into_parts();
        let path = head.uri.path().trim_end_matches('/').to_owned();
        let fate = self.behave(|b| (b.whims)(head.method.as_str(), &path));
        if let Fate::Refused(status, id, text) = fate {
            return refusal(status, id, text);
        }
        if let Fate::SentTo(place) = fate {
            let mut answer = refusal(308, "Base.1.0.Moved", "elsewhere");
            if let Ok(place) = place.parse() {
                answer.headers_mut().insert(LOCATION, place);
            }
            return answer;
        }
        let body = body.collect().await.map(|all| all.to_bytes()).unwrap_or_default();
        let body: Value = serde_json::from_slice(&body).unwrap_or_default();
        let answer = self.resource(&head.method, &path, &head.headers, &body).await;
        match fate {
            Fate::Unanswered => std::future::pending().await,
            Fate::BrokenOff => answer.map(|_| Content::BrokenOff("{\"PowerState\":".into())),
            Fate::Endless => answer.map(|_| Content::Endless),
            Fate::Says(text) => Response::new(Content::Whole(text.into())),
            Fate::Answered | Fate::Refused(..) | Fate::SentTo(_) => answer,
        }
    }

    async fn resource(
        &self,
        method: &Method,
        path: &str,
        headers: &HeaderMap,
        body: &Value,
    ) -> Response<Content> {
        // DSP0266: the service root and the login need no authentication.
        match (method.as_str(), path) {
            ("GET", ROOT) => return root(),
            ("POST", SESSIONS) => return self.log_in(body),
            _ => {}
        }
        let Some(privilege) = self.privilege(headers) else {
            locked(&self.log).strangers += 1;
            return refusal(401, "Base.1.12.AccessDenied", "The credentials are not valid.");
        };
        let (system, rest) = self.system_of(path);
        match (method.as_str(), system, rest) {
            ("GET", None, SYSTEMS) => self.behave(|b| systems(b)),
            ("GET", Some(system), "") => self.look(system).await,
            ("GET", Some(_), RESET_INFO) => {
                let reset =
                    |b: &mut Behaviour| json!({"Name": "ResetType", "AllowableValues": b.resets});
                whole(200, &json!({"Parameters": [self.behave(reset)]}))
            }
            ("POST", Some(_), RESET) if privilege < OPERATOR => {
                refusal(403, "Base.1.12.InsufficientPrivilege", "Not with this user's privileges.")
            }
            ("POST", Some(_), RESET) => self.reset(&body["ResetType"]).await,
            ("DELETE", None, session) => self.log_out(session),
            _ => refusal(404, "Base.1.12.ResourceMissingAtURI", "There is no such resource."),
        }
    }

    /// The system that a path is about, and the rest of the path.
    fn system_of<'a>(&self, path: &'a str) -> (Option<&'static str>, &'a str) {
        let below = path.strip_prefix(SYSTEMS).and_then(|rest| rest.strip_prefix('/'));
        let Some(below) = below else { return (None, path) };
        let end = below.find('/').unwrap_or(below.len());
        let (name, rest) = below.split_at(end);
        (self.behave(|b| b.systems.iter().copied().find(|system| *system == name)), rest)
    }

    async fn look(&self, system: &str) -> Response<Content> {
        locked(&self.log).looks += 1;
        let Some(on) = self.power.is_on().await else {
            return refusal(500, "Base.1.12.InternalError", "The power program failed.");
        };
        let path = format!("{SYSTEMS}/{system}");
        self.behave(|b| {
            let moving = b.looks_on_the_way > 0 && !locked(&self.log).resets.is_empty();
            b.looks_on_the_way -= u32::from(moving);
            let power = match (moving, on) {
                (true, true) => "PoweringOn",
                (true, false) => "PoweringOff",
                (false, true) => "On",
                (false, false) => "Off",
            };
            let mut reset = json!({"target": format!("{path}{RESET}")});
            if b.resets_apart {
                reset["@Redfish.ActionInfo"] = json!(format!("{path}{RESET_INFO}"));
            } else {
                reset["ResetType@Redfish.AllowableValues"] = json!(b.resets);
            }
            whole(
                200,
                &json!({
                    "@odata.id": path, "Id": system, "Name": "System", "PowerState": power,
                    "Actions": {"#ComputerSystem.Reset": reset},
                }),
            )
        })
    }

    /// Like an iDRAC, returns a conflict if the power is already in the requested state.
    async fn reset(&self, kind: &Value) -> Response<Content> {
        let kind = kind.as_str().unwrap_or_default();
        if !self.behave(|b| b.resets.contains(&kind)) {
            return refusal(400, "Base.1.12.ActionParameterValueError", "There is no such reset.");
        }
        let to_on = kind != "ForceOff";
        if self.power.is_on().await == Some(to_on) && kind != "ForceRestart" {
            let id = if to_on { "IDRAC.2.8.PSU502" } else { "IDRAC.2.8.PSU501" };
            return refusal(409, id, "The server is already in that power state.");
        }
        if !self.behave(|b| b.stuck) && self.power.set(to_on).await.is_none() {
            return refusal(500, "Base.1.12.InternalError", "The power program failed.");
        }
        locked(&self.log).resets.push(kind.into());
        response(204, "")
    }

    fn log_in(&self, body: &Value) -> Response<Content> {
        let text = |name: &str| body[name].as_str().unwrap_or_default();
        let Some(privilege) = self.account(text("UserName"), text("Password").as_bytes()) else {
            locked(&self.log).strangers += 1;
            return refusal(401, "Base.1.12.AccessDenied", "The credentials are not valid.");
        };
        let mut sessions = locked(&self.sessions);
        if sessions.len() >= self.behave(|b| b.sessions_max) {
            return refusal(503, "IDRAC.2.8.RAC0218", "The session limit has been reached.");
        }
        let number = {
            let mut log = locked(&self.log);
            log.sessions += 1;
            log.sessions
        };
        let mut token = [0; 16];
        if getrandom::fill(&mut token).is_err() {
            return refusal(503, "Base.1.12.ServiceTemporarilyUnavailable", "No random numbers.");
        }
        let token = STANDARD.encode(token);
        sessions.insert(number, (token.clone(), privilege));
        let mut answer = whole(201, &json!({"Id": number.to_string()}));
        for (name, value) in [("x-auth-token", token), ("location", format!("{SESSIONS}/{number}"))]
        {
            if let Ok(value) = value.parse() {
                answer.headers_mut().insert(name, value);
            }
        }
        answer
    }

    fn log_out(&self, path: &str) -> Response<Content> {
        let number =
            path.strip_prefix(SESSIONS).and_then(|rest| rest.strip_prefix('/')?.parse().ok());
        match number.and_then(|number: u32| locked(&self.sessions).remove(&number)) {
            Some(_) => response(204, ""),
            None => refusal(404, "Base.1.12.ResourceMissingAtURI", "There is no such session."),
        }
    }

    /// The privilege level of a request, or `None` if it is not authenticated.
    fn privilege(&self, headers: &HeaderMap) -> Option<u8> {
        if let Some(token) = headers.get("x-auth-token") {
            let sessions = locked(&self.sessions);
            let mut known = sessions.values();
            return known.find(|(known, _)| known.as_bytes() == token.as_bytes()).map(|(_, p)| *p);
        }
        let basic = headers.get(AUTHORIZATION)?.to_str().ok()?.strip_prefix("Basic ")?;
        let plain = STANDARD.decode(basic).ok()?;
        let colon = plain.iter().position(|byte| *byte == b':')?;
        self.account(std::str::from_utf8(&plain[..colon]).ok()?, &plain[colon + 1..])
    }

    fn account(&self, name: &str, password: &[u8]) -> Option<u8> {
        let account = self.accounts.iter().find(|account| account.name == name)?;
        bool::from(account.password.ct_eq(password)).then_some(account.privilege)
    }
}

fn root() -> Response<Content> {
    let links = json!({"Sessions": {"@odata.id": SESSIONS}});
    let root = json!({"@odata.id": ROOT, "Systems": {"@odata.id": SYSTEMS}, "Links": links});
    whole(200, &root)
}

fn systems(behaviour: &Behaviour) -> Response<Content> {
    let member = |name: &&str| json!({"@odata.id": format!("{SYSTEMS}/{name}")});
    let members: Vec<Value> = behaviour.systems.iter().map(member).collect();
    whole(200, &json!({"Members@odata.count": members.len(), "Members": members}))
}

fn refusal(status: u16, id: &str, text: &str) -> Response<Content> {
    let info = json!([{"MessageId": id, "Message": text}]);
    whole(status, &json!({"error": {"code": id, "@Message.ExtendedInfo": info}}))
}

fn whole(status: u16, body: &Value) -> Response<Content> {
    response(status, &body.to_string())
}

fn response(status: u16, body: &str) -> Response<Content> {
    let mut answer = Response::new(Content::Whole(body.to_owned().into()));
    *answer.status_mut() = StatusCode::from_u16(status).unwrap_or_default();
    if !body.is_empty() {
        answer.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    }
    answer
}
