//! Generates the configuration of an OpenStack control plane from a short spec.
//!
//! [`generate`] reads a spec (hosts, addresses, services) and returns the commands for each cluster in the topology and
//! the files for its services. It writes no file and contacts no cluster.
//!
//! [`spec`](mod@spec) is the file's syntax, [`site`](mod@site) its validated form, and [`places`] assigns services to
//! hosts and clusters. `services` and `files` produce the output.

mod catalog;
pub mod check;
mod command;
mod compat;
mod example;
mod files;
mod mistake;
mod notices;
pub mod places;
mod range;
mod services;
pub mod site;
pub mod spec;

pub use command::Command;
pub use example::example;
pub use files::{File, is_generated};
pub use mistake::Mistake;
pub use notices::{Migration, migrations};
pub use places::Topology;
pub use services::{OPENSTACK_TAG, TAG};

use places::Places;
use site::Site;

/// The whole configuration, of one cluster or several.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The clusters. Only a segregated topology has more than one.
    pub clusters: Vec<Cluster>,
    /// The configuration files for all hosts.
    pub files: Vec<File>,
    /// Notes for the operator: the endpoints to configure in OpenStack, and the hosts that are not members.
    pub notes: Vec<String>,
}

/// One cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cluster {
    /// Its name.
    pub name: String,
    /// The names of its members.
    pub members: Vec<String>,
    /// The commands that configure an empty cluster.
    pub commands: Vec<Command>,
}

/// Generates the configuration for a spec.
///
/// # Errors
/// The first error in the spec, with its line and a remedy.
pub fn generate(topology: Topology, spec: &str) -> Result<Plan, Mistake> {
    let site = Site::read(spec)?;
    let places = Places::new(topology, &site)?;
    let clusters = places.clusters().iter().map(|part| Cluster {
        name: part.name.clone(),
        members: part.members.iter().map(|host| host.name.clone()).collect(),
        commands: services::commands(&places, part),
    });
    Ok(Plan { clusters: clusters.collect(), files: files::all(&places)?, notes: places.notes() })
}

/// Where a spec falls short of high availability, with the remedies.
///
/// # Errors
/// With the first mistake in the spec.
pub fn warnings(topology: Topology, spec: &str) -> Result<Vec<String>, Mistake> {
    let site = Site::read(spec)?;
    Ok(notices::warnings(&Places::new(topology, &site)?))
}
