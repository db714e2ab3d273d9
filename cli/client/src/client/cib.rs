//! Client calls that fetch all or part of the CIB.

use rota_cib::change::{Change, Configure};
use rota_cib::{Cib, xml};
use rota_edit::error::Error;
use rota_rpc::admin::{CibReply, CibRequest, PlanInputRequest, StatusRequest};
use rota_status::history::TransitionId;
use rota_status::{SchedulerContext, Status};
use tonic::metadata::MetadataValue;

use super::{Client, OpHistory, parse_status};

impl Client {
    /// Waits until this node has applied every acknowledged change. It submits an empty change, whose reply is held
    /// until this node has caught up with the leader.
    ///
    /// # Errors
    /// When the cluster has no quorum.
    pub fn catch_up(&mut self) -> Result<(), Error> {
        match self.commit_change(&Change::Configure(Configure::default())) {
            // With ACLs, the change can be refused as stale. That reply also waits for this node to catch up.
            Ok(_) | Err(Error::Stale(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// The CIB as XML.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cib_xml(&mut self) -> Result<Vec<u8>, Error> {
        let reply = self.call_read(async |mut admin| admin.cib(CibRequest::default()).await)?;
        Ok(reply.xml)
    }

    /// The CIB.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cib(&mut self) -> Result<Cib, Error> {
        self.cib_and_local_node(OpHistory::Include).map(|(cib, _)| cib)
    }

    /// The CIB, and the name of the node that answers.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cib_and_local_node(&mut self, op_history: OpHistory) -> Result<(Cib, String), Error> {
        self.fetch_cib(cib_request(op_history))
    }

    /// Fetches the CIB and the status concurrently.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cib_and_status(&mut self) -> Result<(Cib, Status), Error> {
        let cib = self
            .call_read_async(async |mut admin| admin.cib(cib_request(OpHistory::Include)).await);
        let status =
            self.call_read_async(async |mut admin| admin.status(StatusRequest::default()).await);
        // Parse each reply on arrival, while the daemon prepares the other one.
        let cib = async { parse_cib_reply(&cib.await?) };
        let status = async { parse_status(&status.await?) };
        self.runtime.block_on(async { tokio::try_join!(cib, status) })
    }

    /// Like [`Client::cib_and_local_node`] without operation history. The daemon may return only the
    /// [`rota_cib::Config::excerpt`] for these resources.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cib_excerpt(&mut self, resource_ids: Vec<String>) -> Result<(Cib, String), Error> {
        self.fetch_cib(CibRequest { about: resource_ids, ..cib_request(OpHistory::Omit) })
    }

    /// Like [`Client::cib_and_local_node`] without operation history. Resources and constraints may be missing too.
    pub fn brief_cib(&mut self) -> Result<(Cib, String), Error> {
        let request = || brief(cib_request(OpHistory::Omit));
        let reply = self.call_read(async |mut admin| admin.cib(request()).await)?;
        Ok((parse_cib_reply(&reply)?, reply.via))
    }

    /// The status of the members and of fencing. Resources, remote nodes and warnings may be missing.
    pub(crate) fn brief_status(&mut self) -> Result<Status, Error> {
        let reply =
            self.call_read(async |mut admin| admin.status(brief(StatusRequest::default())).await)?;
        parse_status(&reply)
    }

    /// The scheduler input of a transition that this node computed.
    ///
    /// # Errors
    /// When this node has no stored input for the transition.
    pub fn scheduler_input(
        &mut self,
        TransitionId { term, number }: TransitionId,
    ) -> Result<(Cib, SchedulerContext), Error> {
        let request = PlanInputRequest { term, number };
        let reply = self.call_read(async |mut admin| admin.plan_input(request).await)?;
        let parse_error = |error: &dyn std::error::Error| {
            Error::Refused(format!("could not parse the daemon's reply: {error}"))
        };
        let cib =
            xml::read_allowing_duplicate_ids(&reply.xml).map_err(|error| parse_error(&error))?;
        Ok((
            cib,
            serde_json::from_str(&reply.scheduler_context).map_err(|error| parse_error(&error))?,
        ))
    }

    fn fetch_cib(&mut self, request: CibRequest) -> Result<(Cib, String), Error> {
        let reply = self.call_read(async |mut admin| admin.cib(request.clone()).await)?;
        Ok((parse_cib_reply(&reply)?, reply.via))
    }
}

fn brief<T>(message: T) -> tonic::Request<T> {
    let mut request = tonic::Request::new(message);
    request.metadata_mut().insert(rota_settings::BRIEF_REPLY_KEY, MetadataValue::from_static("1"));
    request
}

fn cib_request(op_history: OpHistory) -> CibRequest {
    let without_history = op_history == OpHistory::Omit;
    CibRequest { without_history, about: Vec::new(), packed_status: !without_history }
}

/// The size of the XML from which a second thread saves much more time than it costs.
const PARALLEL_PARSE_BYTES: usize = 64 << 10;

fn parse_cib_reply(reply: &CibReply) -> Result<Cib, Error> {
    let unreadable = |error: &dyn std::error::Error| {
        Error::Refused(format!("the daemon's CIB cannot be read: {error}"))
    };
    let document =
        || xml::read_allowing_duplicate_ids(&reply.xml).map_err(|error| unreadable(&error));
    // An older daemon sends the status inside the XML.
    if reply.status.is_empty() {
        return document();
    }
    std::thread::scope(|scope| {
        // Parse the XML in a second thread, or inline if spawning fails, because agents depend on this call.
        let parser_thread = (reply.xml.len() >= PARALLEL_PARSE_BYTES)
            .then(|| std::thread::Builder::new().spawn_scoped(scope, document));
        let status =
            rota_cib::status::Status::decode(&reply.status).map_err(|error| unreadable(&error))?;
        let cib = parser_thread
            .and_then(|parser_thread| parser_thread.ok()?.join().ok())
            .unwrap_or_else(document)?;
        Ok(Cib { status, ..cib })
    })
}
