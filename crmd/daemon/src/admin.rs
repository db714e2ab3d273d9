//! The socket for the command line on this host.

mod private;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::Result;
use rota_fencing::Wish;
use rota_ids::{NodeName, WallTime};
use rota_lookout::Past;
use rota_node::entry::Dampening;
use rota_node::sight::Sight;
use rota_node::{Ask, Told};
use rota_settings::{JoinLine, Settings, secret_digest};
use rota_wire::admin::admin_server::{Admin, AdminServer};
use rota_wire::admin::{
    AgreedReply, AgreedRequest, AlterReply, AlterRequest, ChangeReply, ChangeRequest, CibReply,
    CibRequest, FenceReply, FenceRequest, HistoryRequest, PlanInputReply, PlanInputRequest,
    PrivateReply, PrivateRequest, RemoveNodeReply, RemoveNodeRequest, SetDelayedRequest,
    SetPrivateRequest, StatusReply, StatusRequest, StopReply, StopRequest, TokenReply,
    TokenRequest, TryDevicesReply, TryDevicesRequest, WaitReply, WaitRequest, WebLinkReply,
    WebLinkRequest,
};
use tokio_stream::wrappers::UnixListenerStream;
use tonic::transport::Server;
use tonic::{Request, Response, Status};

use crate::access::{Access, Need, aside};
use crate::fenced::{self, Awaited};
use crate::keys::Keys;
use crate::node_loop::{Inputs, now};
use crate::page::Page;
use crate::plan_inputs::PlanInputs;
use crate::reach::Reach;
use crate::who::{self, ADMINISTRATORS, Who};
use crate::{alter, document, history, matrix, reload, reports, socket};

/// A CIB may be large.
const MESSAGE_MAX: usize = 256 << 20;

/// How long the daemon waits for the log before it tells a client that there is no quorum.
const COMMIT_PATIENCE: Duration = Duration::from_secs(30);

/// Requests that may wait for the log at once.
const ASKED_MAX: usize = 512;

/// Listens on `rota.sock` in the run directory.
///
/// # Errors
/// When the socket cannot be made.
pub fn serve(
    settings: &Settings,
    keys: Arc<Keys>,
    inputs: Inputs,
    page: Arc<Page>,
    reach: Reach,
    plans: PlanInputs,
) -> Result<()> {
    let group = nix::unistd::Group::from_name(ADMINISTRATORS).ok().flatten();
    let listener = socket::listen(&settings.run_dir.join("rota.sock"), group.as_ref())?;
    let desk = Desk {
        inputs,
        keys,
        settings: settings.clone(),
        group: group.map(|group| group.gid.as_raw()),
        past: page.past(),
        page,
        reach,
        plans,
        places: tokio::sync::Semaphore::new(ASKED_MAX),
    };
    let service = AdminServer::new(desk)
        .max_decoding_message_size(MESSAGE_MAX)
        .max_encoding_message_size(MESSAGE_MAX);
    tokio::spawn(async move {
        let server = Server::builder().add_service(service);
        if let Err(error) = server.serve_with_incoming(UnixListenerStream::new(listener)).await {
            tracing::error!(?error, "the socket for the command line failed");
        }
    });
    Ok(())
}

struct Desk {
    inputs: Inputs,
    keys: Arc<Keys>,
    settings: Settings,
    group: Option<u32>,
    past: Arc<OnceLock<Past>>,
    page: Arc<Page>,
    reach: Reach,
    plans: PlanInputs,
    places: tokio::sync::Semaphore,
}

impl Desk {
    /// Who asks, if they may, and what else they may.
    async fn admit<T: Sync>(
        &self,
        request: &Request<T>,
        need: Need,
    ) -> Result<(Who, Access), Status> {
        let who = who::admit(request, self.group)?.named().await;
        reload::serving().await;
        let access = Access::of(&self.inputs, &who).await.ok_or_else(ending)?;
        access.has(&self.inputs, need).await?;
        Ok((who, access))
    }

    async fn ask(&self, ask: Ask) -> Result<Told, Status> {
        let _no_reload = reload::begin_write()?;
        // Without a quorum each of them waits; clients are many and patient.
        let Ok(_place) = self.places.try_acquire() else {
            return Err(Status::resource_exhausted(format!(
                "{ASKED_MAX} requests wait for the cluster already; 'rota status' says why"
            )));
        };
        match tokio::time::timeout(COMMIT_PATIENCE, self.inputs.ask(ask)).await {
            Ok(Some(told)) => Ok(told),
            Ok(None) => Err(ending()),
            Err(_) => Err(Status::unavailable(
                "the cluster has not agreed within 30 s: there is no quorum, or no leader. \
                 'rota status' says more. The change may still be made when quorum is back",
            )),
        }
    }
}

/// What is said to those who ask when the daemon ends.
pub fn ending() -> Status {
    Status::unavailable("the daemon is about to end")
}

fn changed(told: Told) -> ChangeReply {
    match told {
        Told::Done(version) => ChangeReply {
            admin_epoch: version.admin_epoch,
            epoch: version.epoch,
            num_updates: version.num_updates,
            refused: String::new(),
        },
        other => ChangeReply { refused: alter::told(other).1, ..ChangeReply::default() },
    }
}

fn unreadable(error: rmp_serde::decode::Error) -> Status {
    Status::invalid_argument(format!(
        "the change cannot be read ({error}); are rota and rotad of the same version?"
    ))
}

#[tonic::async_trait]
impl Admin for Desk {
    async fn status(
        &self,
        request: Request<StatusRequest>,
    ) -> Result<Response<StatusReply>, Status> {
        let (_, access) = self.admit(&request, Need::Part).await?;
        let all_links = request.into_inner().all_links;
        let name = NodeName::from(self.settings.node.as_str());
        let others = if all_links { matrix::of_others(&self.inputs).await } else { Vec::default() };
        let seen = reports::look(&self.inputs).await.ok_or_else(ending)?;
        let json = aside(move || reports::visible(seen, &name, &access, others));
        Ok(Response::new(StatusReply { json: json.await? }))
    }

    async fn cib(&self, request: Request<CibRequest>) -> Result<Response<CibReply>, Status> {
        let (_, access) = self.admit(&request, Need::Part).await?;
        let (asked, via) = (request.into_inner(), self.settings.node.clone());
        let sight = self.inputs.look(|node, _| Sight::of(node)).await.ok_or_else(ending)?;
        aside(move || document::answer(&sight, &asked, &access, via)).await.map(Response::new)
    }

    async fn change(
        &self,
        request: Request<ChangeRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        let (who, access) = self.admit(&request, Need::Part).await?;
        let mut change = rmp_serde::from_slice(&request.into_inner().change).map_err(unreadable)?;
        who.sign(&mut change, &self.settings.node);
        access.change(&self.inputs, &mut change).await?;
        Ok(Response::new(changed(self.ask(Ask::Change(change)).await?)))
    }

    async fn set_private(
        &self,
        request: Request<SetPrivateRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        self.admit(&request, Need::Administer).await?;
        let SetPrivateRequest { node, name, value } = request.into_inner();
        let value = rmp_serde::from_slice(&value).map_err(unreadable)?;
        let node = NodeName::from(node.as_str());
        let ask = Ask::Private { node, name: name.into(), value };
        Ok(Response::new(changed(self.ask(ask).await?)))
    }

    async fn set_delayed(
        &self,
        request: Request<SetDelayedRequest>,
    ) -> Result<Response<ChangeReply>, Status> {
        self.admit(&request, Need::Administer).await?;
        let asked = request.into_inner();
        let write = match asked.node.as_str() {
            "" => None,
            node => Some((node.into(), rmp_serde::from_slice(&asked.value).map_err(unreadable)?)),
        };
        let ask = Ask::Dampened(Dampening {
            name: asked.name.into(),
            delay: Duration::from_millis(asked.delay_ms),
            sets_delay: asked.sets_delay,
            write,
        });
        Ok(Response::new(changed(self.ask(ask).await?)))
    }

    async fn private(
        &self,
        request: Request<PrivateRequest>,
    ) -> Result<Response<PrivateReply>, Status> {
        self.admit(&request, Need::SeeAll).await?;
        let state = self.inputs.look(|node, _| node.state().clone()).await.ok_or_else(ending)?;
        Ok(Response::new(private::reply(&state)))
    }

    async fn wait_idle(
        &self,
        request: Request<WaitRequest>,
    ) -> Result<Response<WaitReply>, Status> {
        self.admit(&request, Need::Part).await?;
        let patience = Duration::from_millis(request.into_inner().timeout_ms);
        let reply = match tokio::time::timeout(patience, self.inputs.ask(Ask::WaitIdle)).await {
            // It was not waited for; whoever believes that takes back what it holds.
            Ok(Some(Told::Refused(why))) => {
                return Err(Status::resource_exhausted(why.to_string()));
            }
            Ok(Some(_)) => WaitReply { idle: true, pending: String::new() },
            Ok(None) => return Err(ending()),
            Err(_) => {
                let pending =
                    self.inputs.look(|node, _| node.pending()).await.ok_or_else(ending)?;
                WaitReply { idle: false, pending: pending.join(", ") }
            }
        };
        Ok(Response::new(reply))
    }

    async fn fence(&self, request: Request<FenceRequest>) -> Result<Response<FenceReply>, Status> {
        let by = self.admit(&request, Need::Administer).await?.0.in_words();
        let FenceRequest { node, action, timeout_ms } = request.into_inner();
        let node = fenced::target(&self.inputs, node).await?;
        let target = node.clone();
        let ask = match action.as_str() {
            "confirm" => Ask::Confirm { target, by },
            "cancel" => Ask::TakeBack { target, by },
            "off" => Ask::Fence { target, wish: Wish::Off, by },
            "on" => Ask::Fence { target, wish: Wish::On, by },
            "" | "reboot" => Ask::Fence { target, wish: Wish::Reboot, by },
            other => {
                return Err(Status::invalid_argument(format!(
                    "'{other}' is not one of off, reboot, on, cancel, confirm"
                )));
            }
        };
        let wish = match &ask {
            Ask::Fence { wish, .. } => Some(*wish),
            _ => None,
        };
        let awaited = match wish {
            Some(wish) => Some(Awaited::new(&self.inputs, &node, wish).await?),
            None => None,
        };
        let (done, message) = alter::told(self.ask(ask).await?);
        let reply = match awaited.filter(|_| done) {
            Some(awaited) => {
                let patience = Duration::from_millis(timeout_ms);
                awaited.end(&self.inputs, &self.settings.node, patience).await?
            }
            None => FenceReply { done, message },
        };
        Ok(Response::new(reply))
    }

    async fn try_devices(
        &self,
        request: Request<TryDevicesRequest>,
    ) -> Result<Response<TryDevicesReply>, Status> {
        self.admit(&request, Need::Administer).await?;
        self.reach.answer(request.into_inner()).await.map(Response::new)
    }

    async fn token(&self, request: Request<TokenRequest>) -> Result<Response<TokenReply>, Status> {
        self.admit(&request, Need::Administer).await?;
        let valid = i64::try_from(request.into_inner().valid_seconds).unwrap_or(i64::MAX);
        let mut line = JoinLine::new(Vec::new(), self.keys.authorities())
            .map_err(|e| Status::internal(e.to_string()))?;
        let ask = Ask::Token {
            digest: secret_digest(&line.secret),
            expires: WallTime(now().wall.0.saturating_add(valid)),
        };
        match alter::told(self.ask(ask).await?) {
            (true, _) => {
                // A cluster that was founded a moment ago knows nobody before its log does.
                line.addresses = self.inputs.look(alter::doors).await.ok_or_else(ending)?;
                let join_line = line.encode().map_err(|e| Status::internal(e.to_string()))?;
                Ok(Response::new(TokenReply { join_line }))
            }
            (false, why) => Err(Status::failed_precondition(why)),
        }
    }

    async fn stop(&self, request: Request<StopRequest>) -> Result<Response<StopReply>, Status> {
        self.admit(&request, Need::Administer).await?;
        let (stopped, message) = alter::told(self.ask(Ask::Leave).await?);
        Ok(Response::new(StopReply { stopped, message }))
    }

    async fn remove_node(
        &self,
        request: Request<RemoveNodeRequest>,
    ) -> Result<Response<RemoveNodeReply>, Status> {
        self.admit(&request, Need::Administer).await?;
        let name = NodeName::from(request.into_inner().node.as_str());
        // It keeps its keys: the others go over to new ones.
        let keys = Some(alter::fresh_keys(&self.settings.cluster)?);
        let older = alter::older_members(&self.inputs).await;
        let (done, message) = match alter::told(self.ask(Ask::Remove { node: name, keys }).await?) {
            (true, _) => (true, older),
            refused => refused,
        };
        Ok(Response::new(RemoveNodeReply { done, message }))
    }

    async fn alter(&self, request: Request<AlterRequest>) -> Result<Response<AlterReply>, Status> {
        self.admit(&request, Need::Administer).await?;
        let ask = alter::read(request.into_inner(), &self.settings.cluster)?;
        alter::await_reports(&self.inputs, &ask).await;
        let is_tried_first = matches!(ask, Ask::Links(_));
        let (done, message) = match alter::told(self.ask(ask).await?) {
            (true, _) if is_tried_first => alter::links_tried(&self.inputs).await,
            told => told,
        };
        Ok(Response::new(AlterReply { done, message }))
    }

    async fn agreed(
        &self,
        request: Request<AgreedRequest>,
    ) -> Result<Response<AgreedReply>, Status> {
        self.admit(&request, Need::SeeAll).await?;
        self.inputs.look(alter::agreed).await.map(Response::new).ok_or_else(ending)
    }

    type HistoryStream = history::Records;

    async fn history(
        &self,
        request: Request<HistoryRequest>,
    ) -> Result<Response<Self::HistoryStream>, Status> {
        let (_, access) = self.admit(&request, Need::SeeAll).await?;
        history::read(&self.past, request.into_inner(), &access).await.map(Response::new)
    }

    async fn plan_input(
        &self,
        request: Request<PlanInputRequest>,
    ) -> Result<Response<PlanInputReply>, Status> {
        let (_, access) = self.admit(&request, Need::SeeAll).await?;
        self.plans.clone().answer(request.into_inner(), access).await.map(Response::new)
    }

    async fn web_link(
        &self,
        request: Request<WebLinkRequest>,
    ) -> Result<Response<WebLinkReply>, Status> {
        let (who, _) = self.admit(&request, Need::Part).await?;
        self.page.link(who).map(Response::new)
    }
}
