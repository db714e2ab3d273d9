//! The CIB, whole or in part.

use rota_cib::change::{Change, Configure};
use rota_cib::status::Status;
use rota_cib::{Cib, xml};
use rota_eyes::history::PlanId;
use rota_node::report::{Restraint, StatusReport};
use rota_wire::admin::{CibReply, CibRequest, PlanInputRequest, StatusRequest};

use super::{Client, Histories, report};
use crate::error::Error;

impl Client {
    /// Returns when this node knows all that anybody has been told is done: only the leader can say that a change
    /// of nothing is one, and its word is passed on when this node has applied as much.
    ///
    /// # Errors
    /// When the cluster has no quorum.
    pub fn catch_up(&mut self) -> Result<(), Error> {
        match self.change(&Change::Configure(Configure::default())) {
            // Whom access rules bind has each change tied to this node's version. A refusal is as late as a yes.
            Ok(_) | Err(Error::Stale(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// The CIB as XML.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cib_xml(&mut self) -> Result<Vec<u8>, Error> {
        let reply = self.read(async |mut admin| admin.cib(CibRequest::default()).await)?;
        Ok(reply.xml)
    }

    /// The CIB.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cib(&mut self) -> Result<Cib, Error> {
        self.cib_and_name(Histories::Wanted).map(|(cib, _)| cib)
    }

    /// The CIB, and the name of the node that answers.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cib_and_name(&mut self, histories: Histories) -> Result<(Cib, String), Error> {
        self.cib_as_asked(request(histories))
    }

    /// The CIB, and what the cluster looks like from here; the daemon works on both at once.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cib_and_status(&mut self) -> Result<(Cib, StatusReport), Error> {
        let cib = self.read_async(async |mut admin| admin.cib(request(Histories::Wanted)).await);
        let status =
            self.read_async(async |mut admin| admin.status(StatusRequest::default()).await);
        // The one that is ready first is read while the other one is made.
        let cib = async { read(&cib.await?) };
        let status = async { report(&status.await?.json) };
        self.runtime.block_on(async { tokio::try_join!(cib, status) })
    }

    /// The same without histories, and perhaps no more than [`rota_cib::Config::excerpt`] of these resources.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cib_about(&mut self, about: Vec<String>) -> Result<(Cib, String), Error> {
        self.cib_as_asked(CibRequest { about, ..request(Histories::LeftOut) })
    }

    /// What a plan of this node was made from.
    ///
    /// # Errors
    /// When the node does not have it.
    pub fn plan_input(
        &mut self,
        PlanId { term, number }: PlanId,
    ) -> Result<(Cib, Restraint), Error> {
        let request = PlanInputRequest { term, number };
        let reply = self.read(async |mut admin| admin.plan_input(request).await)?;
        let odd = |error: &dyn std::error::Error| {
            Error::Refused(format!("could not parse the daemon's reply: {error}"))
        };
        let cib = xml::read_known(&reply.xml).map_err(|error| odd(&error))?;
        Ok((cib, serde_json::from_str(&reply.restraint).map_err(|error| odd(&error))?))
    }

    fn cib_as_asked(&mut self, request: CibRequest) -> Result<(Cib, String), Error> {
        let reply = self.read(async |mut admin| admin.cib(request.clone()).await)?;
        Ok((read(&reply)?, reply.via))
    }
}

fn request(histories: Histories) -> CibRequest {
    let without_history = histories == Histories::LeftOut;
    CibRequest { without_history, about: Vec::new(), packed_status: !without_history }
}

fn read(reply: &CibReply) -> Result<Cib, Error> {
    let unreadable = |error: &dyn std::error::Error| {
        Error::Refused(format!("the daemon's CIB cannot be read: {error}"))
    };
    let document = || xml::read_known(&reply.xml).map_err(|error| unreadable(&error));
    // An older daemon leaves it in the document.
    if reply.status.is_empty() {
        return document();
    }
    std::thread::scope(|both| {
        // Agents ask as well, also on a host that has no thread left.
        let aside = std::thread::Builder::new().spawn_scoped(both, document);
        let status = Status::decode(&reply.status).map_err(|error| unreadable(&error))?;
        let cib = aside.ok().and_then(|aside| aside.join().ok()).unwrap_or_else(document)?;
        Ok(Cib { status, ..cib })
    })
}
