//! The page for browsers: where it is served, who may sign in there, and what each of them is.
//!
//! It has a thread and a runtime of its own: whatever comes in there, peers are answered in time.

use std::ffi::CString;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use nix::unistd::{Gid, Group, Uid, User, geteuid, getgrouplist, gethostname};
use rota_ids::NodeName;
use rota_lookout::Past;
use rota_lookout::metrics::{self, Counters};
use rota_lookout::web::commands::Runner;
use rota_lookout::web::{self, Document, Door, FullNames, Guest, Guests, Refused, Source};
use rota_settings::{Directory, Settings};
use rota_wire::admin::WebLinkReply;
use sha2::{Digest, Sha256};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tonic::{Code, Status};

use crate::access::{Access, Need, aside};
use crate::lookout::environment;
use crate::node_loop::Inputs;
use crate::reports;
use crate::who::{ADMINISTRATORS, Who};

/// How often an address that cannot be listened at is tried.
const TRY_AGAIN: Duration = Duration::from_secs(3);

/// The page of this host.
pub struct Page {
    eyes: Arc<Eyes>,
    guests: Arc<Guests>,
    /// Where people sign in; none if nowhere.
    entrance: Option<Entrance>,
    rota: Runner,
}

/// Where people sign in.
struct Entrance {
    address: String,
    /// What the certificate there looks like.
    fingerprint: String,
    /// Whether it is this daemon that listens: a link that leads to somebody else gives him the ticket.
    is_open: Arc<AtomicBool>,
}

impl Entrance {
    fn new(address: String, fingerprint: String) -> Self {
        Self { address, fingerprint, is_open: Arc::default() }
    }
}

/// An address at which somebody comes in, the seal of the host there, and what stands behind.
type Opening = (SocketAddr, Option<TlsAcceptor>, Door, Arc<AtomicBool>);

impl Page {
    /// Begins to serve what the settings say.
    ///
    /// # Errors
    /// When the system has no thread for it.
    pub fn open(
        directory: &Directory,
        settings: &Settings,
        inputs: Inputs,
        counters: Arc<Counters>,
        past: Arc<OnceLock<Past>>,
    ) -> Result<Arc<Self>> {
        let name = NodeName::from(settings.node.as_str());
        let eyes = Arc::new(Eyes { name, inputs, counters, past });
        let guests = Arc::<Guests>::default();
        let (mut doors, mut entrance) = (Vec::new(), None);
        if let Some(address) = settings.metrics {
            // Nobody can listen there.
            let is_here = address.ip().is_loopback();
            let door = Door {
                open: Some(eyes.source(None)),
                guests: is_here.then(|| Arc::clone(&guests)),
                full_names: if is_here { FullNames::Nowhere } else { FullNames::Metrics },
            };
            entrance = is_here.then(|| Entrance::new(format!("http://{address}/"), String::new()));
            let is_open = entrance.as_ref().map(|entrance| Arc::clone(&entrance.is_open));
            doors.push((address, None, door, is_open.unwrap_or_default()));
        }
        let sealed = settings.web.map(|address| (address, seal(directory, settings, address)));
        match sealed {
            Some((address, Ok((seal, fingerprint)))) => {
                let guests = Some(Arc::clone(&guests));
                let sealed = Entrance::new(format!("https://{}/", reachable(address)), fingerprint);
                let door = Door { open: None, guests, full_names: FullNames::Everywhere };
                doors.push((address, Some(seal), door, Arc::clone(&sealed.is_open)));
                entrance = Some(sealed);
            }
            // A certificate of somebody's is no reason to leave the cluster without this node.
            Some((address, Err(error))) => tracing::error!(%address, "there is no page: {error:#}"),
            None => {}
        }
        if !doors.is_empty() {
            thread::Builder::new().name("page".to_owned()).spawn(move || serve(doors))?;
        }
        let program = std::env::current_exe().context("finding this program")?;
        let rota = Runner {
            program: vec![program.with_file_name("rota").to_string_lossy().into_owned()],
            environment: environment(settings),
        };
        Ok(Arc::new(Self { eyes, guests, entrance, rota }))
    }

    /// The history that the page shows, as soon as it is open.
    pub fn past(&self) -> Arc<OnceLock<Past>> {
        Arc::clone(&self.eyes.past)
    }

    /// A link by which a browser signs in as somebody.
    ///
    /// # Errors
    /// When there is no page, or this daemon cannot do what they ask as them.
    pub fn link(&self, who: Who) -> Result<WebLinkReply, Status> {
        let Some(Entrance { address, fingerprint, is_open }) = &self.entrance else {
            return Err(Status::failed_precondition(
                "nobody can sign in here yet. Write at the top of this host's rotad.toml: web = \"ADDRESS:9612\" \
                 (for all who reach the address, over TLS) or metrics = \"127.0.0.1:9611\" (for this host, \
                 and through ssh -L); then: systemctl reload rotad",
            ));
        };
        if !is_open.load(Ordering::Relaxed) {
            return Err(Status::unavailable(format!(
                "{address} cannot be opened: something else listens there, or this host does not have that \
                 address. 'ss -ltnp' shows who; it is tried again every {} s",
                TRY_AGAIN.as_secs()
            )));
        }
        let guest = Guest {
            name: who.name().to_owned(),
            rota: run_as(&who, &self.rota)?,
            documents: self.eyes.source(Some(who)),
        };
        let ticket = self.guests.invite(guest, Instant::now());
        let ticket = ticket.map_err(|error| Status::internal(error.to_string()))?;
        Ok(WebLinkReply { link: format!("{address}#{ticket}"), fingerprint: fingerprint.clone() })
    }
}

/// How `rota` is run for somebody, so that the daemon meets them at its socket, and no one else.
fn run_as(who: &Who, rota: &Runner) -> Result<Runner, Status> {
    if who.is_root() {
        return Ok(rota.clone());
    }
    if !geteuid().is_root() {
        return Err(Status::permission_denied(
            "this daemon does not run as root, and can do nothing in your name",
        ));
    }
    let (uid, gid) = who.ids();
    let user = [format!("--reuid={uid}"), format!("--regid={gid}")];
    let first = ["setpriv".to_owned()].into_iter().chain(user);
    let program = first.chain(["--init-groups".to_owned()]).chain(rota.program.clone()).collect();
    Ok(Runner { program, environment: rota.environment.clone() })
}

/// An address as others write it: this host's name, where it listens on all.
fn reachable(address: SocketAddr) -> String {
    match address.ip().is_unspecified() {
        true => format!("{}:{}", host_name(), address.port()),
        false => address.to_string(),
    }
}

fn host_name() -> String {
    let name = gethostname().ok().and_then(|name| name.into_string().ok());
    name.unwrap_or_else(|| "localhost".to_owned())
}

/// What this host proves itself by, and the digest of it as browsers show it.
fn seal(
    directory: &Directory,
    settings: &Settings,
    address: SocketAddr,
) -> Result<(TlsAcceptor, String)> {
    let mut names = vec![host_name(), settings.node.clone(), "localhost".to_owned()];
    names.extend(settings.links.iter().chain([&address]).map(|known| known.ip().to_string()));
    names.sort();
    names.dedup();
    let identity = directory.browser_identity(names)?;
    let (seal, certificate) = web::seal(&identity.certificate, &identity.key)
        .context("web.pem and web.key beside rotad.toml cannot be used")?;
    let digest = Sha256::digest(certificate);
    let pairs: Vec<String> = digest.iter().map(|byte| format!("{byte:02X}")).collect();
    Ok((seal, pairs.join(":")))
}

fn serve(doors: Vec<Opening>) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = match runtime {
        Ok(runtime) => runtime,
        Err(error) => return tracing::error!(%error, "there are no metrics, and no page"),
    };
    runtime.block_on(async {
        let all: Vec<_> = doors
            .into_iter()
            .map(|(address, seal, door, is_open)| {
                tokio::spawn(listen(address, seal, door, is_open))
            })
            .collect();
        for one in all {
            // Each goes on for as long as the daemon lives.
            let _ = one.await;
        }
    });
}

/// A port that is taken is no reason to leave the cluster without this node. It may be free later, and an
/// address may come after the daemon.
async fn listen(
    address: SocketAddr,
    seal: Option<TlsAcceptor>,
    door: Door,
    is_open: Arc<AtomicBool>,
) {
    let mut was_told = false;
    let listener = loop {
        match TcpListener::bind(address).await {
            Ok(listener) => break listener,
            Err(error) if !was_told => {
                tracing::error!(%error, %address, "there are no metrics, and no page; it is tried again");
                was_told = true;
            }
            Err(_) => {}
        }
        tokio::time::sleep(TRY_AGAIN).await;
    };
    is_open.store(true, Ordering::Relaxed);
    let kind = if seal.is_some() { "https" } else { "http" };
    tracing::info!("the cluster can be looked at: {kind}://{}/", reachable(address));
    web::serve(listener, seal, door).await;
}

/// What documents are made of.
struct Eyes {
    name: NodeName,
    inputs: Inputs,
    counters: Arc<Counters>,
    past: Arc<OnceLock<Past>>,
}

impl Eyes {
    /// Makes documents for somebody; for everybody, if it is nobody.
    fn source(self: &Arc<Self>, who: Option<Who>) -> Source {
        let eyes = Arc::clone(self);
        let reader = who.map(|who| Arc::new(Reader { who, standing: Standing::default() }));
        Arc::new(move |document| {
            let (eyes, reader) = (Arc::clone(&eyes), reader.clone());
            Box::pin(async move {
                eyes.make(document, reader).await.map_err(|why| match why.code() {
                    Code::PermissionDenied => Refused::Forbidden(why.message().to_owned()),
                    Code::Unauthenticated => Refused::Stranger(why.message().to_owned()),
                    _ => Refused::Ending,
                })
            })
        })
    }

    async fn make(
        &self,
        document: Document,
        reader: Option<Arc<Reader>>,
    ) -> Result<String, Status> {
        let ending = || Status::unavailable("the daemon is about to end");
        let access = match reader {
            Some(reader) => {
                let access = Access::of(&self.inputs, &reader.who).await.ok_or_else(ending)?;
                aside(move || reader.may_go_on()).await?;
                access
            }
            None => Access::OF_ALL,
        };
        let (name, past, counters) =
            (self.name.clone(), Arc::clone(&self.past), Arc::clone(&self.counters));
        if document != Document::Status {
            access.has(&self.inputs, Need::SeeAll).await?;
        }
        if document == Document::Events {
            return aside(move || Ok(web::events(past.get()))).await;
        }
        let seen = reports::look(&self.inputs).await.ok_or_else(ending)?;
        aside(move || match document {
            Document::Metrics => Ok(metrics::page_with_replicas(
                &reports::make(&seen, &name),
                &seen.sight,
                &counters,
            )),
            _ => reports::visible(seen, &name, &access, Vec::new()),
        })
        .await
    }
}

/// Somebody who has signed in, and reads for hours.
struct Reader {
    who: Who,
    standing: Standing,
}

impl Reader {
    /// Asks the system whether they may still; for a thread that may wait for a directory.
    ///
    /// # Errors
    /// When they may not, or may see something else now.
    fn may_go_on(&self) -> Result<(), Status> {
        let is_same = self.who.is_root()
            || match groups_of(self.who.ids().0) {
                Ok(groups) => self.standing.is_still(groups),
                // A directory that does not answer has taken nobody out.
                Err(_) => true,
            };
        is_same.then_some(()).ok_or_else(|| {
            Status::unauthenticated(format!(
                "your groups have changed, or {ADMINISTRATORS} is none of them: 'rota web' on that host signs you \
                 in again, if you may"
            ))
        })
    }
}

/// The groups that somebody had when they began to read: their roles may hang on each.
#[derive(Default)]
struct Standing(OnceLock<Vec<u32>>);

impl Standing {
    /// Whether these groups are still the same; none is nobody who may ask.
    fn is_still(&self, groups: Option<Vec<u32>>) -> bool {
        groups.is_some_and(|groups| *self.0.get_or_init(|| groups.clone()) == groups)
    }
}

/// The groups of a user by the present word of the system; none for a user who is gone, or does not administer
/// the cluster.
fn groups_of(uid: u32) -> nix::Result<Option<Vec<u32>>> {
    let user = User::from_uid(Uid::from_raw(uid))?;
    let named = user.and_then(|user| Some((CString::new(user.name).ok()?, user.gid)));
    let (Some((name, own)), Some(administrators)) = (named, Group::from_name(ADMINISTRATORS)?)
    else {
        return Ok(None);
    };
    let mut groups: Vec<u32> = getgrouplist(&name, own)?.into_iter().map(Gid::as_raw).collect();
    groups.sort_unstable();
    Ok(groups.contains(&administrators.gid.as_raw()).then_some(groups))
}

#[cfg(test)]
mod tests {
    use super::Standing;

    /// Somebody was taken out of haclient, and read on for half a day.
    #[test]
    fn whoever_has_other_groups_now_signs_in_again() {
        let standing = Standing::default();
        assert!(standing.is_still(Some(vec![100, 990])));
        assert!(standing.is_still(Some(vec![100, 990])));
        assert!(!standing.is_still(Some(vec![990])), "a role may have hung on it");
        assert!(!standing.is_still(None), "they may not ask any more");
    }
}
