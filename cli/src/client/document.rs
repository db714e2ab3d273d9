//! The CIB, whole or in part.

use rota_cib::change::{Change, Configure};
use rota_cib::status::Status;
use rota_cib::{Cib, xml};
use rota_status::history::PlanId;
use rota_status::{Conditions, Restraint, StatusReport};
use rota_wire::admin::{CibReply, CibRequest, PlanInputRequest, StatusRequest};

use super::{Client, Histories, keep_metadata, parse_status};
use crate::error::Error;

impl Client {
    /// Waits until this node has applied every acknowledged change. It submits an empty change, whose reply is held
    /// until this node has caught up with the leader.
    ///
    /// # Errors
    /// When the cluster has no quorum.
    pub fn catch_up(&mut self) -> Result<(), Error> {
        match self.change(&Change::Configure(Configure::default())) {
            // Under ACLs each change is tied to this node's version. A refusal is held as long as a success.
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

    /// Fetches the CIB and the status concurrently.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cib_and_status(&mut self) -> Result<(Cib, (StatusReport, Conditions)), Error> {
        let cib = self.read_async(async |mut admin| admin.cib(request(Histories::Wanted)).await);
        let status = self.read_async(async |mut admin| {
            admin.status(StatusRequest::default()).await.map(keep_metadata)
        });
        // The first reply is parsed while the daemon prepares the other.
        let cib = async { read(&cib.await?) };
        let status = async { parse_status(&status.await?) };
        self.runtime.block_on(async { tokio::try_join!(cib, status) })
    }

    /// Like [`Client::cib_and_name`] without operation history. The daemon may return only the
    /// [`rota_cib::Config::excerpt`] for these resources.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cib_about(&mut self, about: Vec<String>) -> Result<(Cib, String), Error> {
        self.cib_as_asked(CibRequest { about, ..request(Histories::LeftOut) })
    }

    /// The scheduler input of a transition that this node computed.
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
    // An older daemon sends the status inside the XML.
    if reply.status.is_empty() {
        return document();
    }
    std::thread::scope(|both| {
        // Agents call this too, so it must work when no thread can be spawned.
        let aside = std::thread::Builder::new().spawn_scoped(both, document);
        let status = Status::decode(&reply.status).map_err(|error| unreadable(&error))?;
        let cib = aside.ok().and_then(|aside| aside.join().ok()).unwrap_or_else(document)?;
        Ok(Cib { status, ..cib })
    })
}
