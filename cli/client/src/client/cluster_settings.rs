//! Cluster-wide daemon settings.

use std::time::Duration;

use rota_edit::error::Error;
use rota_protocol::cluster_settings::ClusterSetting;
use rota_protocol::links::LinkChangeRequest;
use rota_protocol::request::ClientRequest;
use rota_rpc::admin::{AgreedReply, AgreedRequest};

use super::Client;

impl Client {
    /// Fetches the cluster-wide daemon settings, such as the failure detection time and each node's feature level.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cluster_settings(&mut self) -> Result<AgreedReply, Error> {
        self.call_read(async |mut admin| admin.agreed(AgreedRequest {}).await)
    }

    /// Sets the failure detection time of all nodes. `None` selects each host's setting.
    ///
    /// # Errors
    /// As [`Client::submit`].
    pub fn set_detection_time(&self, millis: Option<u64>) -> Result<(), Error> {
        self.submit(&ClientRequest::DetectionTime(millis.map(Duration::from_millis)))
    }

    /// Adds, changes or removes a link; see [`LinkChangeRequest::parse`].
    ///
    /// # Errors
    /// When an address is invalid, or a member cannot use it.
    pub fn change_link(
        &self,
        link: Option<u32>,
        addresses: impl IntoIterator<Item = (String, String)>,
    ) -> Result<(), Error> {
        let change = LinkChangeRequest::parse(link, addresses).map_err(Error::Refused)?;
        self.submit(&ClientRequest::Links(change))
    }

    /// Sets the priority of a link.
    ///
    /// # Errors
    /// As [`Client::submit`].
    pub fn set_link_priority(&self, link: u32, priority: u32) -> Result<(), Error> {
        let setting = ClusterSetting::link_priority(link, priority);
        self.submit(&ClientRequest::ChangeSetting(
            setting.map_err(|it| Error::Refused(it.to_owned()))?,
        ))
    }
}
