//! The services that make up OpenStack, by their unit names in Debian.

use crate::placement::ServiceTier;
use crate::spec::release::Release;
use crate::spec::{Distribution, Service};

/// A built-in service.
#[derive(Debug)]
pub struct CatalogEntry {
    /// The OpenStack project that this service belongs to.
    pub service: Service,
    /// The service's name in a topology spec.
    pub name: &'static str,
    /// The service's tier, which determines the hosts that run it.
    pub job: ServiceTier,
    /// The service's HTTP port, if it has one.
    pub port: Option<u16>,
}

/// The unit that serves the Horizon dashboard, which runs as a site in the web server.
pub const DASHBOARD_UNIT: &str = "apache2";

/// The unit of Nova's metadata API, which only VM instances use, through Neutron.
pub const METADATA_API_UNIT: &str = "nova-api-metadata";

pub(crate) const VOLUME_UNIT: &str = "cinder-volume";
pub(crate) const OVN_METADATA_UNIT: &str = "neutron-ovn-metadata-agent";
pub(crate) const PROCESS_MONITOR_UNIT: &str = "masakari-process-monitor";
pub(crate) const SWIFT_UNIT: &str = "swift-proxy";
pub(crate) const SWIFT_PORT: u16 = 8080;
pub(crate) const ETCD_UNIT: &str = "etcd";
pub(crate) const ETCD_PORT: u16 = 2379;

const fn entry(
    service: Service,
    name: &'static str,
    tier: ServiceTier,
    port: Option<u16>,
) -> CatalogEntry {
    CatalogEntry { service, name, job: tier, port }
}

/// All built-in services. Those in [`ServiceTier::Volume`] run on one host; the others run on every host of their tier.
pub const CATALOG: [CatalogEntry; 24] = {
    use Service::{
        Cinder, CinderBackup, Glance, Heat, Horizon, Keystone, Manila, Neutron, Nova, Placement,
    };
    [
        entry(Keystone, "keystone", ServiceTier::Api, Some(5000)),
        entry(Glance, "glance-api", ServiceTier::Api, Some(9292)),
        entry(Placement, "placement-api", ServiceTier::Api, Some(8778)),
        entry(Nova, "nova-api", ServiceTier::Api, Some(8774)),
        entry(Nova, METADATA_API_UNIT, ServiceTier::Api, Some(8775)),
        entry(Nova, "nova-conductor", ServiceTier::Api, None),
        entry(Nova, "nova-scheduler", ServiceTier::Api, None),
        entry(Nova, "nova-novncproxy", ServiceTier::Api, Some(6080)),
        entry(Neutron, "neutron-api", ServiceTier::Api, Some(9696)),
        entry(Neutron, "neutron-rpc-server", ServiceTier::Api, None),
        entry(Neutron, "neutron-openvswitch-agent", ServiceTier::Network, None),
        entry(Neutron, "neutron-l3-agent", ServiceTier::Network, None),
        entry(Neutron, "neutron-dhcp-agent", ServiceTier::Network, None),
        entry(Neutron, "neutron-metadata-agent", ServiceTier::Network, None),
        entry(Cinder, "cinder-api", ServiceTier::Api, Some(8776)),
        entry(Cinder, "cinder-scheduler", ServiceTier::Api, None),
        entry(Cinder, "cinder-volume", ServiceTier::Volume, None),
        entry(CinderBackup, "cinder-backup", ServiceTier::Volume, None),
        entry(Manila, "manila-api", ServiceTier::Api, Some(8786)),
        entry(Manila, "manila-scheduler", ServiceTier::Api, None),
        entry(Manila, "manila-share", ServiceTier::Volume, None),
        entry(Heat, "heat-api", ServiceTier::Api, Some(8004)),
        entry(Heat, "heat-engine", ServiceTier::Api, None),
        entry(Horizon, DASHBOARD_UNIT, ServiceTier::Api, Some(80)),
    ]
};

/// The infrastructure units.
pub const INFRASTRUCTURE_UNITS: [&str; 4] = ["haproxy", "mariadb", "memcached", "rabbitmq-server"];

/// The names of all built-in services.
pub fn service_names() -> impl Iterator<Item = &'static str> {
    CATALOG.iter().map(|entry| entry.name).chain(INFRASTRUCTURE_UNITS)
}

/// The name of a service's configuration directory, system group and database.
pub fn project_name(service: Service) -> Option<&'static str> {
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

/// The web server that runs the API `name`, if the release has no program for it. Debian has a uwsgi unit for each API.
pub(crate) fn required_web_server(
    name: &str,
    distribution: Distribution,
    release: Option<Release>,
) -> Option<&'static str> {
    let removed_in = match name {
        "neutron-api" | "nova-api" | METADATA_API_UNIT | "heat-api" | "heat-api-cfn" => {
            Release::FLAMINGO
        }
        "glance-api" => Release::HIBISCUS,
        _ => return None,
    };
    match distribution {
        Distribution::Ubuntu if release >= Some(removed_in) => Some("apache2"),
        Distribution::Rhel if release >= Some(removed_in) => Some("httpd"),
        _ => None,
    }
}

impl CatalogEntry {
    /// Like [`Self::systemd_unit`], for a release in which some APIs may need a web server.
    pub(crate) fn unit_in_release(
        &self,
        distribution: Distribution,
        release: Option<Release>,
    ) -> Option<String> {
        if self.name == "neutron-rpc-server" && release >= Some(Release::FLAMINGO) {
            return Some(self.name.to_owned());
        }
        let web_server = required_web_server(self.name, distribution, release);
        web_server.map(str::to_owned).or_else(|| self.systemd_unit(distribution))
    }

    /// The service's systemd unit; `None` if the distribution runs it inside another service.
    pub fn systemd_unit(&self, distribution: Distribution) -> Option<String> {
        use Distribution::{Debian, Rhel, Ubuntu};
        let name = match (distribution, self.name) {
            (Debian, name) => name,
            (_, "neutron-rpc-server") => return None,
            (_, "neutron-api") => "neutron-server",
            (Ubuntu, "keystone" | "placement-api" | "cinder-api") => "apache2",
            (Ubuntu, METADATA_API_UNIT) => "nova-api",
            (Rhel, "keystone" | "placement-api" | DASHBOARD_UNIT) => "httpd",
            (Rhel, METADATA_API_UNIT) => "openstack-nova-api",
            (Rhel, name) if self.service != Service::Neutron => {
                return Some(format!("openstack-{name}"));
            }
            (Ubuntu | Rhel, name) => name,
        };
        Some(name.to_owned())
    }

    /// The path of HAProxy's health check; `None` for a TCP check.
    pub fn health_check_path(&self, distribution: Option<Distribution>) -> Option<&'static str> {
        match self.name {
            DASHBOARD_UNIT | "nova-novncproxy" => None,
            "keystone" | "glance-api" => Some("/healthcheck"),
            // Use /healthcheck only on Debian: it depends on the packaged api-paste.ini, and a 404 would disable every
            // server.
            "cinder-api" | "neutron-api" | "heat-api" | "manila-api"
                if distribution == Some(Distribution::Debian) =>
            {
                Some("/healthcheck")
            }
            _ => Some("/"),
        }
    }
}
