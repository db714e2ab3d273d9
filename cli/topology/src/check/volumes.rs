//! Checks that Cinder's backends suit the volume mode.

use rota_types::oslo_config::Config;

use super::HostCheck;
use crate::catalog::VOLUME_UNIT;
use crate::placement::ServiceTier;

/// The drivers that limit how cinder-volume can fail over.
#[derive(Clone, Copy)]
enum Driver {
    Lvm,
    Nfs,
}

impl Driver {
    fn of_backend(config: &Config, backend: &str) -> Option<Self> {
        let sections = [backend, "backend_defaults"];
        match sections.iter().find_map(|section| config.get(section, "volume_driver")) {
            None | Some("cinder.volume.drivers.lvm.LVMVolumeDriver") => Some(Self::Lvm),
            Some("cinder.volume.drivers.nfs.NfsDriver") => Some(Self::Nfs),
            Some(_) => None,
        }
    }
}

pub(super) fn check_volume_backends(check: &mut HostCheck<'_>) {
    let has_service = check.placement.services().any(|unit| unit.name == VOLUME_UNIT);
    if !has_service || !check.runs(ServiceTier::Volume) {
        return;
    }
    let directories = ["/etc/cinder/cinder.conf.d", "/etc/cinder/cinder-volume.conf.d"];
    let config = check.read_config(&directories, &["/etc/cinder/cinder.conf"]);
    for backend in config.list("DEFAULT", "enabled_backends") {
        let Some(driver) = Driver::of_backend(&config, backend) else { continue };
        if check.placement.site.cloud.is_volume_active_active {
            check.report(format!(
                "the driver of Cinder's backend '{backend}' does not support active/active. Set mode = \
                 \"active-passive\" in [volumes]"
            ));
        }
        match driver {
            Driver::Lvm if check.placement.hosts(ServiceTier::Volume).len() > 1 => {
                check.report(format!(
                    "Cinder's backend '{backend}' uses LVM, whose volumes do not follow cinder-volume to \
                     another host. Use storage that all hosts reach, such as NFS or Ceph"
                ));
            }
            Driver::Nfs if !check.system.has_program("mount.nfs") => check.report(format!(
                "Cinder's backend '{backend}' needs mount.nfs, which is not installed"
            )),
            Driver::Lvm | Driver::Nfs => {}
        }
    }
}
