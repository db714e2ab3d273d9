//! From one short file to the whole configuration of an OpenStack control plane.
//!
//! [`generate`] reads a spec (hosts, addresses, services) and gives, for each cluster that the
//! topology has, the commands that configure it and the files that its services need. It does
//! nothing itself: no file is written and no cluster asked here.
//!
//! [`spec`](mod@spec) is the file as it is written, [`site`](mod@site) what it means once it is
//! found right, [`places`] who does what in which cluster. `services` and `files` write it out.

mod catalog;
pub mod check;
mod command;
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
    /// What each cluster is told. Only a segregated topology has more than one.
    pub clusters: Vec<Cluster>,
    /// What services read on their hosts.
    pub files: Vec<File>,
    /// What OpenStack's own configuration is to name, and which hosts are no members; sentences.
    pub notes: Vec<String>,
}

/// One cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cluster {
    /// Its name.
    pub name: String,
    /// The names of its members.
    pub members: Vec<String>,
    /// What configures it, from nothing.
    pub commands: Vec<Command>,
}

/// Works out the configuration that a spec asks for.
///
/// # Errors
/// With the first mistake in the spec: its line, what is wrong and what to write.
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
