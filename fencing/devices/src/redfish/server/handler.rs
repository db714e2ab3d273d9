//! The Redfish resources of the simulated BMC, limited to those that fencing needs.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderValue, LOCATION};
use hyper::{Method, Request, Response, StatusCode};
use serde_json::{Value, json};
use subtle::ConstantTimeEq;

use super::body::ResponseBody;
use super::{Behaviour, Bmc, Chassis, RequestFault, locked};

const ROOT: &str = "/redfish/v1";
const SYSTEMS: &str = "/redfish/v1/Systems";
const CHASSIS: &str = "/redfish/v1/Chassis/";
const SESSIONS: &str = "/redfish/v1/SessionService/Sessions";
const RESET: &str = "/Actions/ComputerSystem.Reset";
const RESET_INFO: &str = "/ResetActionInfo";

/// The lowest privilege that may switch the power: an operator's.
const OPERATOR: u8 = 3;

impl Bmc {
    pub(super) async fn handle_request(
        &self,
        request: Request<Incoming>,
    ) -> Response<ResponseBody> {
        let (head, body) = request.into_parts();
        let path = head.uri.path().trim_end_matches('/').to_owned();
        let fault = self.with_behaviour(|b| (b.fault_injector)(head.method.as_str(), &path));
        if let RequestFault::Refused(status, id, text) = fault {
            return error_response(status, id, text);
        }
        if let RequestFault::SentTo(location) = fault {
            let mut answer = error_response(308, "Base.1.0.Moved", "elsewhere");
            if let Ok(location) = location.parse() {
                answer.headers_mut().insert(LOCATION, location);
            }
            return answer;
        }
        let body = body.collect().await.map(|all| all.to_bytes()).unwrap_or_default();
        let body: Value = serde_json::from_slice(&body).unwrap_or_default();
        let answer = self.route(&head.method, &path, &head.headers, &body).await;
        match fault {
            RequestFault::Unanswered => std::future::pending().await,
            RequestFault::BrokenOff => {
                answer.map(|_| ResponseBody::Truncated("{\"PowerState\":".into()))
            }
            RequestFault::Endless => answer.map(|_| ResponseBody::Endless),
            RequestFault::Says(text) => Response::new(ResponseBody::Complete(text.into())),
            RequestFault::Answered | RequestFault::Refused(..) | RequestFault::SentTo(_) => answer,
        }
    }

    async fn route(
        &self,
        method: &Method,
        path: &str,
        headers: &HeaderMap,
        body: &Value,
    ) -> Response<ResponseBody> {
        // DSP0266: the service root and the login need no authentication.
        match (method.as_str(), path) {
            ("GET", ROOT) => return service_root(),
            ("POST", SESSIONS) => return self.log_in(body),
            _ => {}
        }
        let Some(privilege) = self.privilege(headers) else {
            locked(&self.log).strangers += 1;
            return error_response(401, "Base.1.12.AccessDenied", "The credentials are not valid.");
        };
        let (system, rest) = self.split_system_path(path);
        match (method.as_str(), system, rest) {
            ("GET", None, SYSTEMS) => self.with_behaviour(|b| systems_collection(b)),
            ("GET", Some(system), "") => self.get_system(system).await,
            ("GET", None, _) if path.starts_with(CHASSIS) => {
                self.get_chassis(&path[CHASSIS.len()..]).await
            }
            ("GET", Some(_), RESET_INFO) => {
                let reset =
                    |b: &mut Behaviour| json!({"Name": "ResetType", "AllowableValues": b.resets});
                json_response(200, &json!({"Parameters": [self.with_behaviour(reset)]}))
            }
            ("POST", Some(_), RESET) if privilege < OPERATOR => error_response(
                403,
                "Base.1.12.InsufficientPrivilege",
                "Not with this user's privileges.",
            ),
            ("POST", Some(_), RESET) => self.reset(&body["ResetType"]).await,
            ("DELETE", None, session) => self.log_out(session),
            _ => {
                error_response(404, "Base.1.12.ResourceMissingAtURI", "There is no such resource.")
            }
        }
    }

    /// The system that a path is about, and the rest of the path.
    fn split_system_path<'a>(&self, path: &'a str) -> (Option<&'static str>, &'a str) {
        let below = path.strip_prefix(SYSTEMS).and_then(|rest| rest.strip_prefix('/'));
        let Some(below) = below else { return (None, path) };
        let end = below.find('/').unwrap_or(below.len());
        let (name, rest) = below.split_at(end);
        (self.with_behaviour(|b| b.systems.iter().copied().find(|system| *system == name)), rest)
    }

    async fn get_system(&self, system: &str) -> Response<ResponseBody> {
        locked(&self.log).power_queries += 1;
        let Some(on) = self.power.is_on().await else {
            return error_response(500, "Base.1.12.InternalError", "The power program failed.");
        };
        let path = format!("{SYSTEMS}/{system}");
        self.with_behaviour(|b| {
            let moving = b.looks_on_the_way > 0 && !locked(&self.log).resets.is_empty();
            b.looks_on_the_way -= u32::from(moving);
            let power = match (moving, on) {
                _ if b.reports_off => "Off",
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
            let chassis = (b.chassis != Chassis::Missing)
                .then(|| json!({"@odata.id": format!("{CHASSIS}{system}")}));
            json_response(
                200,
                &json!({
                    "Links": {"Chassis": chassis.as_slice()},
                    "@odata.id": path, "Id": system, "Name": "System", "PowerState": power,
                    "Actions": {"#ComputerSystem.Reset": reset},
                }),
            )
        })
    }

    /// Each chassis has the name of its system.
    async fn get_chassis(&self, system: &str) -> Response<ResponseBody> {
        let Some(on) = self.power.is_on().await else {
            return error_response(500, "Base.1.12.InternalError", "The power program failed.");
        };
        let (kind, systems, has_power) = match self.with_behaviour(|b| b.chassis) {
            Chassis::Own | Chassis::Missing => ("RackMount", vec![system], on),
            Chassis::Shared => ("RackMount", vec![system, "Neighbour"], true),
            Chassis::Enclosure => ("Enclosure", vec![system], true),
        };
        let link = |name: &&str| json!({"@odata.id": format!("{SYSTEMS}/{name}")});
        let links = json!({"ComputerSystems": systems.iter().map(link).collect::<Vec<_>>()});
        let power = if has_power { "On" } else { "Off" };
        json_response(200, &json!({"ChassisType": kind, "PowerState": power, "Links": links}))
    }

    /// Like an iDRAC, returns a conflict if the power is already in the requested state.
    async fn reset(&self, kind: &Value) -> Response<ResponseBody> {
        let kind = kind.as_str().unwrap_or_default();
        if !self.with_behaviour(|b| b.resets.contains(&kind)) {
            return error_response(
                400,
                "Base.1.12.ActionParameterValueError",
                "There is no such reset.",
            );
        }
        let to_on = kind != "ForceOff";
        if self.power.is_on().await == Some(to_on) && kind != "ForceRestart" {
            let id = if to_on { "IDRAC.2.8.PSU502" } else { "IDRAC.2.8.PSU501" };
            return error_response(409, id, "The server is already in that power state.");
        }
        if !self.with_behaviour(|b| b.ignores_commands) && self.power.set(to_on).await.is_none() {
            return error_response(500, "Base.1.12.InternalError", "The power program failed.");
        }
        locked(&self.log).resets.push(kind.into());
        response(204, "")
    }

    fn log_in(&self, body: &Value) -> Response<ResponseBody> {
        let text = |name: &str| body[name].as_str().unwrap_or_default();
        let Some(privilege) = self.authenticate(text("UserName"), text("Password").as_bytes())
        else {
            locked(&self.log).strangers += 1;
            return error_response(401, "Base.1.12.AccessDenied", "The credentials are not valid.");
        };
        let mut sessions = locked(&self.sessions);
        if sessions.len() >= self.with_behaviour(|b| b.sessions_max) {
            return error_response(503, "IDRAC.2.8.RAC0218", "The session limit has been reached.");
        }
        let number = {
            let mut log = locked(&self.log);
            log.sessions += 1;
            log.sessions
        };
        let mut token = [0; 16];
        if getrandom::fill(&mut token).is_err() {
            return error_response(
                503,
                "Base.1.12.ServiceTemporarilyUnavailable",
                "No random numbers.",
            );
        }
        let token = STANDARD.encode(token);
        sessions.insert(number, (token.clone(), privilege));
        let mut answer = json_response(201, &json!({"Id": number.to_string()}));
        for (name, value) in [("x-auth-token", token), ("location", format!("{SESSIONS}/{number}"))]
        {
            if let Ok(value) = value.parse() {
                answer.headers_mut().insert(name, value);
            }
        }
        answer
    }

    fn log_out(&self, path: &str) -> Response<ResponseBody> {
        let number =
            path.strip_prefix(SESSIONS).and_then(|rest| rest.strip_prefix('/')?.parse().ok());
        match number.and_then(|number: u32| locked(&self.sessions).remove(&number)) {
            Some(_) => response(204, ""),
            None => {
                error_response(404, "Base.1.12.ResourceMissingAtURI", "There is no such session.")
            }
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
        self.authenticate(std::str::from_utf8(&plain[..colon]).ok()?, &plain[colon + 1..])
    }

    fn authenticate(&self, name: &str, password: &[u8]) -> Option<u8> {
        let account = self.accounts.iter().find(|account| account.name == name)?;
        bool::from(account.password.ct_eq(password)).then_some(account.privilege)
    }
}

fn service_root() -> Response<ResponseBody> {
    let links = json!({"Sessions": {"@odata.id": SESSIONS}});
    let root = json!({"@odata.id": ROOT, "Systems": {"@odata.id": SYSTEMS}, "Links": links});
    json_response(200, &root)
}

fn systems_collection(behaviour: &Behaviour) -> Response<ResponseBody> {
    let member = |name: &&str| json!({"@odata.id": format!("{SYSTEMS}/{name}")});
    let members: Vec<Value> = behaviour.systems.iter().map(member).collect();
    json_response(200, &json!({"Members@odata.count": members.len(), "Members": members}))
}

fn error_response(status: u16, id: &str, text: &str) -> Response<ResponseBody> {
    let info = json!([{"MessageId": id, "Message": text}]);
    json_response(status, &json!({"error": {"code": id, "@Message.ExtendedInfo": info}}))
}

fn json_response(status: u16, body: &Value) -> Response<ResponseBody> {
    response(status, &body.to_string())
}

fn response(status: u16, body: &str) -> Response<ResponseBody> {
    let mut answer = Response::new(ResponseBody::Complete(body.to_owned().into()));
    *answer.status_mut() = StatusCode::from_u16(status).unwrap_or_default();
    if !body.is_empty() {
        answer.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    }
    answer
}
