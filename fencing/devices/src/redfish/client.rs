//! Redfish requests with retries. All requests share one deadline and a limit on silence. A wrong password is tried
//! only once, and redirects to other hosts are not followed.

use hyper::Uri;
use serde_json::Value;
use tokio::time::{Instant, sleep_until, timeout_at};

use super::http::{Answer, Ask, Door, Key, Setback};
use super::login::basic;
use super::options::{HTTP, HTTPS, Options};
use super::reason::{Sense, reason, sense};
use super::trust::{Fingerprint, Judge};
use crate::failure::Failure;
use crate::limits::{AGAIN_PAUSE, REDIRECTS_MAX, RETRY_MAX};
use crate::words::for_a_line;

/// A BMC, for one action with one deadline.
pub(crate) struct Client {
    pub options: Options,
    pub deadline: Instant,
    door: Door,
    password: Key,
    /// The BMC has served a protected resource since it last answered 401.
    pub(super) is_authenticated: bool,
    pub(super) session: Option<Session>,
    /// Why there is no session though one was wanted.
    pub note: Option<String>,
    /// When the current run of requests without a valid response began.
    pub(super) silent_since: Option<Instant>,
}

/// An open session.
pub(super) struct Session {
    pub token: Key,
    /// The resource to delete at logout.
    pub path: String,
}

impl Client {
    /// Loads the trusted certificates. Does not contact the BMC.
    pub(crate) async fn new(options: Options, deadline: Instant) -> Result<Self, Failure> {
        let judge = match options.trust.clone() {
            None => None,
            Some(trust) => {
                // This reads files, and a hung disk must not block the deadline or other tasks.
                let judge = tokio::task::spawn_blocking(move || Judge::new(&trust));
                let judge = timeout_at(deadline, judge)
                    .await
                    .map_err(|_| Failure::TimeUp("reading the trusted certificates".into()))?;
                let judge = judge.map_err(|error| Failure::Silent(error.to_string()))?;
                Some(judge.map_err(|error| Failure::Refused(error.to_string()))?)
            }
        };
        let door = Door::new(&options.host, options.port, judge);
        Ok(Self {
            door: door.map_err(|error| Failure::Refused(error.to_string()))?,
            password: basic(&options)?,
            options,
            deadline,
            is_authenticated: false,
            session: None,
            note: None,
            silent_since: None,
        })
    }

    /// The BMC's address, for messages.
    pub(crate) fn address(&self) -> String {
        self.door.address()
    }

    /// The certificate that the BMC showed, if it was asked for one.
    pub(super) fn certificate(&self) -> Option<Fingerprint> {
        self.door.certificate()
    }

    /// Reads a resource, retrying while the BMC is busy.
    pub(crate) async fn read(&mut self, path: &str) -> Result<Value, Failure> {
        let mut tries = 0;
        loop {
            let answer = self.ask(&Ask::get(path)).await?;
            let why = self.says(&answer);
            match sense(&answer) {
                Sense::Good => return Ok(answer.body),
                Sense::Busy => self.pause(&mut tries, &format!("{why} to GET {path}")).await?,
                Sense::Forbidden | Sense::Wrong | Sense::Stranger | Sense::Elsewhere => {
                    return Err(Failure::Refused(format!("{why} to GET {path}")));
                }
            }
        }
    }

    /// A resource that fencing can do without, if the BMC serves it promptly.
    pub(super) async fn read_optional(&mut self, path: &str) -> Option<Value> {
        let answer = timeout_at(self.optional_deadline(), self.ask(&Ask::get(path))).await;
        self.silent_since = None;
        answer.ok()?.ok().filter(|answer| sense(answer) == Sense::Good).map(|answer| answer.body)
    }

    /// When optional requests are abandoned, leaving most of the time to the others.
    pub(super) fn optional_deadline(&self) -> Instant {
        Instant::now() + self.options.patience.min(self.deadline - Instant::now()) / 3
    }

    /// Sends an authenticated request, following redirects and renewing an expired session.
    pub(crate) async fn ask(&mut self, ask: &Ask) -> Result<Answer, Failure> {
        let mut ask = ask.clone();
        let (mut moves, mut renewed) = (0, false);
        loop {
            let session = self.session.as_ref().map(|session| session.token.clone());
            let key = session.as_ref().unwrap_or(&self.password).clone();
            let answer = self.carry(&ask, Some(&key)).await?;
            match sense(&answer) {
                Sense::Elsewhere if moves < REDIRECTS_MAX => {
                    ask.path = self.own_path(answer.location.as_deref().unwrap_or_default())?;
                    moves += 1;
                }
                // Sessions expire, and are lost when the BMC restarts.
                Sense::Stranger if session.is_some() && !renewed => {
                    self.session = None;
                    self.log_in().await?;
                    renewed = true;
                }
                // The password has just worked; some BMCs answer 401 under load.
                Sense::Stranger if session.is_none() && self.is_authenticated => {
                    self.is_authenticated = false;
                    self.pause(&mut 0, &self.says(&answer)).await?;
                }
                Sense::Stranger => return Err(self.unknown_user(&answer)),
                Sense::Elsewhere => {
                    let why = format!("{} sent too many redirects", self.address());
                    return Err(Failure::Refused(why));
                }
                Sense::Good => {
                    // The service root needs no login.
                    self.is_authenticated |= ask.path.trim_end_matches('/') != self.options.root;
                    return Ok(answer);
                }
                Sense::Busy | Sense::Forbidden | Sense::Wrong => return Ok(answer),
            }
        }
    }

    /// Sleeps with exponential backoff. Fails with `why` if the sleep would reach the deadline.
    pub(crate) async fn pause(&self, tries: &mut u32, why: &str) -> Result<(), Failure> {
        let end = Instant::now() + (AGAIN_PAUSE * 2_u32.saturating_pow(*tries)).min(RETRY_MAX);
        if end >= self.deadline {
            return Err(Failure::TimeUp(why.into()));
        }
        *tries += 1;
        sleep_until(end).await;
        Ok(())
    }

    /// The BMC's reason, as a sentence.
    pub(crate) fn says(&self, answer: &Answer) -> String {
        format!("{} answered {}", self.address(), self.reason(answer))
    }

    /// The BMC's error message with secrets redacted, because it may echo the request.
    pub(super) fn reason(&self, answer: &Answer) -> String {
        let token = self.session.as_ref().map(|session| session.token.secret());
        let secrets = [self.password.secret(), self.options.password.as_str()];
        let mut words = reason(answer);
        for secret in secrets.into_iter().chain(token) {
            words = words.replace(secret, "***");
        }
        for_a_line(&words)
    }

    /// Sends a request and returns the response, reconnecting as needed.
    pub(super) async fn carry(&mut self, ask: &Ask, key: Option<&Key>) -> Result<Answer, Failure> {
        let mut tries = 0;
        let mut last = None;
        loop {
            let since = *self.silent_since.get_or_insert_with(Instant::now);
            let patience = since + self.options.patience;
            let asked = timeout_at(patience.min(self.deadline), self.door.ask(ask, key)).await;
            let why = match (asked, last) {
                (Ok(Ok(answer)), _) => {
                    self.silent_since = None;
                    return Ok(answer);
                }
                (Ok(Err(Setback::Lasting(why))), _) => {
                    return Err(Failure::Refused(format!("{} {why}", self.address())));
                }
                (Ok(Err(Setback::Passing(why))), _) => format!("{} {why}", self.address()),
                // The previous error is more informative than this timeout.
                (Err(_), Some(last)) => last,
                (Err(_), None) => {
                    format!("{} timed out, waiting for {}", self.address(), self.door.waits_for)
                }
            };
            if Instant::now() >= patience {
                return Err(Failure::Silent(why));
            }
            self.pause(&mut tries, &why).await?;
            last = Some(why);
        }
    }

    /// The path of a redirect or link, if it points to this BMC. On another server the path may be a different host's,
    /// and the password must not be sent there.
    pub(super) fn own_path(&self, place: &str) -> Result<String, Failure> {
        let scheme = if self.options.trust.is_some() { "https" } else { "http" };
        let usual = if self.options.trust.is_some() { HTTPS } else { HTTP };
        let ours = |uri: &Uri| match uri.host() {
            None => place.starts_with('/'),
            Some(host) => {
                host.trim_matches(['[', ']']) == self.options.host
                    && uri.port_u16().unwrap_or(usual) == self.options.port
                    && uri.scheme_str() == Some(scheme)
            }
        };
        let uri = place.parse::<Uri>().ok().filter(ours);
        match uri.as_ref().and_then(Uri::path_and_query) {
            Some(path) => Ok(path.to_string()),
            None => Err(Failure::Refused(format!(
                "the BMC at {} redirects to {}, which is not followed by this fence agent: \
                 correct the device parameters ip and ipport",
                self.address(),
                for_a_line(place)
            ))),
        }
    }
}
