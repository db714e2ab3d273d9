//! Checks the generated resources that a changed spec no longer has. Applying a spec deletes nothing, so they keep
//! running beside the new ones.

use rota_cib::Config;
use rota_cib::resource::{AgentClass, Primitive, Resource};
use rota_client::out;
use rota_edit::error::Error;

const VOLUME_SERVICE: &str = "cinder-volume";

/// Refuses a plan that conflicts with a leftover, even with `--force`. `generated` lists the earlier plan's services.
pub(super) fn check(
    planned: &Config,
    config: &Config,
    generated: &[rota_cib::Text],
) -> Result<(), Error> {
    let absent_from =
        |other: &Config, it: &Resource| !other.resources.iter().any(|known| known.id() == it.id());
    let dropped = config.resources.iter().filter(|it| absent_from(planned, it));
    let added = || planned.resources.iter().filter(|it| absent_from(config, it));
    // A custom unit name can hide the service on one side, but a single instance always has the usual ID.
    for old in dropped.clone().filter(|it| generated.contains(it.id()) || it.id() == VOLUME_SERVICE)
    {
        let replacement = added().find(|new| runs_volume_service(new));
        let was_volume_service = runs_volume_service(old) && generated.contains(old.id());
        if let Some(new) = replacement.or_else(|| added().next().filter(|_| was_volume_service)) {
            return Err(Error::Refused(format!(
                "the spec would add {} while {} stays configured, so {VOLUME_SERVICE} could run twice; follow \"Volume \
                 mode\" in docs/openstack/changes.md, or delete the old resource first",
                new.id(),
                old.id()
            )));
        }
    }
    for old in dropped.flat_map(Resource::primitives) {
        let Some((host, address)) = host_and_address(old) else { continue };
        let reuses = |new: &&Primitive| {
            new.class == old.class && host_and_address(new).is_some_and(|it| it.1 == address)
        };
        if let Some(new) = planned.resources.iter().flat_map(Resource::primitives).find(reuses) {
            return Err(Error::Refused(format!(
                "the spec gives {} the address {address}, which belongs to {}, so the wrong host could be fenced. \
                 Correct the spec, or remove {host} and its fence device first",
                new.id, old.id
            )));
        }
    }
    Ok(())
}

/// Names the remote nodes and fence devices of the hosts that have left the spec.
pub(super) fn report_hosts(planned: &Config, config: &Config) {
    let devices = config
        .resources
        .iter()
        .flat_map(Resource::primitives)
        .filter(|it| it.class == Some(AgentClass::Stonith));
    for id in devices.map(|it| &it.id).filter(|id| planned.top_level_resource(id).is_none()) {
        let Some(host) = id.strip_prefix("bmc-") else { continue };
        if config
            .resources
            .iter()
            .flat_map(Resource::primitives)
            .any(|it| it.id == host && is_remote_node(it))
        {
            out!(
                "no longer in the spec: {host}. The remote node keeps running its services; to remove it: rota cluster \
                 node remove-remote {host}, and only then rota stonith delete {id}"
            );
        } else {
            out!(
                "no longer in the spec: {id}. The fence device stays configured; to remove it: rota stonith delete {id}"
            );
        }
    }
}

fn runs_volume_service(resource: &Resource) -> bool {
    resource.primitives().iter().any(|it| it.id.ends_with(VOLUME_SERVICE))
}

fn is_remote_node(primitive: &Primitive) -> bool {
    (primitive.provider.as_deref(), primitive.agent.as_deref())
        == (Some("pacemaker"), Some("remote"))
}

/// The host and the address of a remote node or of a generated BMC device.
fn host_and_address(primitive: &Primitive) -> Option<(&str, &str)> {
    let (host, name) = if is_remote_node(primitive) {
        (primitive.id.as_str(), "server")
    } else {
        (primitive.id.strip_prefix("bmc-")?, "ip")
    };
    let mut pairs = primitive.parameters.iter().flat_map(|set| &set.pairs);
    Some((host, pairs.find(|pair| pair.name.as_deref() == Some(name))?.value.as_deref()?))
}
