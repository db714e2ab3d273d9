//! Generates the configuration of an OpenStack control plane from a short spec.
//!
//! [`generate`] reads a spec (hosts, addresses, services) and returns the commands for each cluster in the topology and
//! the files for its services. It writes no file and contacts no cluster.
//!
//! [`spec`](mod@spec) is the file's syntax, [`site`](mod@site) its validated form, and [`placement`] assigns services to
//! hosts and clusters. `services` and `files` produce the output.

mod catalog;
pub mod check;
mod command;
mod error;
mod example;
mod files;
mod host_range;
mod host_units;
mod notices;
pub mod placement;
mod services;
pub mod site;
pub mod spec;

pub use command::Command;
pub use error::SpecError;
pub use example::example;
pub use files::{GeneratedFile, is_generated};
pub use host_units::{HostUnit, MaskChange, maskable_units};
pub use notices::{Migration, migrations};
pub use placement::Topology;
pub use services::{OPENSTACK_TAG, TAG};

use placement::Placement;
use site::Site;

/// Everything that is generated from a spec: cluster commands, configuration files and notes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeploymentPlan {
    /// The clusters. Only a segregated topology has more than one.
    pub clusters: Vec<Cluster>,
    /// The configuration files for all hosts.
    pub files: Vec<GeneratedFile>,
    /// Notes for the operator: the endpoints to configure in OpenStack, and the hosts that are not members.
    pub notes: Vec<String>,
}

/// A generated cluster: its members and the commands that configure it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cluster {
    /// The cluster's name.
    pub name: String,
    /// The host names of the cluster's members.
    pub members: Vec<String>,
    /// The commands that configure an empty cluster.
    pub commands: Vec<Command>,
}

/// Generates the configuration for a spec.
///
/// # Errors
/// The first error in the spec, with its line and a remedy.
pub fn generate(topology: Topology, spec: &str) -> Result<DeploymentPlan, SpecError> {
    let site = Site::parse(spec)?;
    let placement = Placement::new(topology, &site)?;
    let clusters = placement.clusters().iter().map(|cluster| Cluster {
        name: cluster.name.clone(),
        members: cluster.members.iter().map(|host| host.name.clone()).collect(),
        commands: services::commands(&placement, cluster),
    });
    Ok(DeploymentPlan {
        clusters: clusters.collect(),
        files: files::generate_all(&placement)?,
        notes: placement.notes(),
    })
}

/// Returns a warning, with a remedy, for each gap in the spec's high availability.
///
/// # Errors
/// Returns the first error in the spec.
pub fn warnings(topology: Topology, spec: &str) -> Result<Vec<String>, SpecError> {
    let site = Site::parse(spec)?;
    Ok(notices::warnings(&Placement::new(topology, &site)?))
}
