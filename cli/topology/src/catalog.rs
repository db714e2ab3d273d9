//! The services that make up OpenStack, by their unit names in Debian.

use crate::places::Job;
use crate::spec::{Distribution, Service};

/// A built-in service.
#[derive(Debug)]
pub struct Entry {
    /// The part of OpenStack that it belongs to.
    pub service: Service,
    /// Its name in a spec.
    pub name: &'static str,
    /// Which hosts run it.
    pub job: Job,
    /// Its HTTP port.
    pub port: Option<u16>,
}

/// The dashboard is a site of the web server.
pub const DASHBOARD: &str = "apache2";

/// Only instances use this API, through Neutron.
pub const METADATA: &str = "nova-api-metadata";

const fn entry(service: Service, name: &'static str, job: Job, port: Option<u16>) -> Entry {
    Entry { service, name, job, port }
}

/// All built-in services. Those of [`Job::Volume`] run once, the others on each host of their job.
pub const ENTRIES: [Entry; 24] = {
    use Service::{
        Cinder, CinderBackup, Glance, Heat, Horizon, Keystone, Manila, Neutron, Nova, Placement,
    };
    [
        entry(Keystone, "keystone", Job::Api, Some(5000)),
        entry(Glance, "glance-api", Job::Api, Some(9292)),
        entry(Placement, "placement-api", Job::Api, Some(8778)),
        entry(Nova, "nova-api", Job::Api, Some(8774)),
        entry(Nova, METADATA, Job::Api, Some(8775)),
        entry(Nova, "nova-conductor", Job::Api, None),
        entry(Nova, "nova-scheduler", Job::Api, None),
        entry(Nova, "nova-novncproxy", Job::Api, Some(6080)),
        entry(Neutron, "neutron-api", Job::Api, Some(9696)),
        entry(Neutron, "neutron-rpc-server", Job::Api, None),
        entry(Neutron, "neutron-openvswitch-agent", Job::Network, None),
        entry(Neutron, "neutron-l3-agent", Job::Network, None),
        entry(Neutron, "neutron-dhcp-agent", Job::Network, None),
        entry(Neutron, "neutron-metadata-agent", Job::Network, None),
        entry(Cinder, "cinder-api", Job::Api, Some(8776)),
        entry(Cinder, "cinder-scheduler", Job::Api, None),
        entry(Cinder, "cinder-volume", Job::Volume, None),
        entry(CinderBackup, "cinder-backup", Job::Volume, None),
        entry(Manila, "manila-api", Job::Api, Some(8786)),
        entry(Manila, "manila-scheduler", Job::Api, None),
        entry(Manila, "manila-share", Job::Volume, None),
        entry(Heat, "heat-api", Job::Api, Some(8004)),
        entry(Heat, "heat-engine", Job::Api, None),
        entry(Horizon, DASHBOARD, Job::Api, Some(80)),
    ]
};

/// The infrastructure units.
pub const INFRASTRUCTURE: [&str; 4] = ["haproxy", "mariadb", "memcached", "rabbitmq-server"];

/// The names of all built-in services.
pub fn names() -> impl Iterator<Item = &'static str> {
    ENTRIES.iter().map(|entry| entry.name).chain(INFRASTRUCTURE)
}

/// The name of a service's configuration directory, system group and database.
pub fn project(service: Service) -> Option<&'static str> {
    Some(match service {
        Service::Keystone => "keystone",
        Service::Glance => "glance",
        Service::Placement => "placement",
        Service::Nova => "nova",
        Service::Neutron => "neutron",
        Service::Cinder | Service::CinderBackup => "cinder",
        Service::Manila => "manila",
        Service::Heat => "heat",
        Service::Horizon => return None,
    })
}

impl Entry {
    /// Its systemd unit; `None` if the distribution runs it inside another service.
    pub fn unit(&self, distribution: Distribution) -> Option<String> {
        use Distribution::{Debian, Rhel, Ubuntu};
        let name = match (distribution, self.name) {
            (Debian, name) => name,
            (_, "neutron-rpc-server") => return None,
            (_, "neutron-api") => "neutron-server",
            (Ubuntu, "keystone" | "placement-api" | "cinder-api") => "apache2",
            (Ubuntu, METADATA) => "nova-api",
            (Rhel, "keystone" | "placement-api" | DASHBOARD) => "httpd",
            (Rhel, METADATA) => "openstack-nova-api",
            (Rhel, name) if self.service != Service::Neutron => {
                return Some(format!("openstack-{name}"));
            }
            (Ubuntu | Rhel, name) => name,
        };
        Some(name.to_owned())
    }

    /// The path of HAProxy's health check; `None` for a TCP check.
    pub fn check(&self, distribution: Option<Distribution>) -> Option<&'static str> {
        match self.name {
            DASHBOARD | "nova-novncproxy" => None,
            "keystone" | "glance-api" => Some("/healthcheck"),
            // These depend on the package's api-paste.ini, and a 404 would disable every server.
            "cinder-api" | "neutron-api" | "heat-api" | "manila-api"
                if distribution == Some(Distribution::Debian) =>
            {
                Some("/healthcheck")
            }
            _ => Some("/"),
        }
    }
}
