//! Ordering constraints.

use super::CommandBuilder;

/// The start stages. Resources in one stage start in parallel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum StartStage {
    /// A promotable database, ordered by its promotion.
    PromotedDatabase,
    /// A database without roles, and memcached.
    Infrastructure,
    /// Keystone, which all other services use for authentication, and the lock service.
    Identity,
    /// The remaining services, which start after Keystone.
    OtherServices,
}

/// Adds the ordering constraints. All are optional: they apply within one transition, and never restart a dependent
/// service, because clients reconnect.
pub(super) fn add_order_constraints(builder: &mut CommandBuilder<'_>) {
    add_start_order(builder);
    add_scheduler_order(builder);
    add_stop_order(builder, "rabbitmq-clone", "stop", "stop-before-queue");
    add_stop_order(builder, "galera-clone", "demote", "stop-before-database");
}

/// Orders cinder-scheduler after cinder-volume. The scheduler queries capabilities once at startup; if cinder-volume is
/// not listening yet, all requests fail until the next periodic report, a minute later. Only Rota's agent waits until
/// cinder-volume listens.
fn add_scheduler_order(builder: &mut CommandBuilder<'_>) {
    let scheduler = format!("{}-clone", builder.placement.site.unit_name("cinder-scheduler"));
    let has = |id: &str| builder.resource_ids.iter().any(|known| known == id);
    if builder.uses_rota_agents() && has("cinder-volume") && has(&scheduler) {
        builder.push_command(&format!(
            "constraint order start cinder-volume then start {scheduler} kind=Optional \
             symmetrical=false"
        ));
    }
}

/// Lets OpenStack's services finish their requests before a broker or database server goes away.
fn add_stop_order(builder: &mut CommandBuilder<'_>, then: &str, action: &str, id: &str) {
    if builder.openstack_ids.is_empty() || !builder.resource_ids.iter().any(|known| known == then) {
        return;
    }
    builder.push_command(&format!(
        "constraint order set {} action=stop sequential=false set {then} action={action} \
         setoptions id={id} kind=Optional symmetrical=false",
        builder.openstack_ids.join(" ")
    ));
}

/// Orders the start stages. Galera and RabbitMQ are omitted: one node can take an hour to start while the others are
/// available.
fn add_start_order(builder: &mut CommandBuilder<'_>) {
    let stages = [
        StartStage::PromotedDatabase,
        StartStage::Infrastructure,
        StartStage::Identity,
        StartStage::OtherServices,
    ];
    let mut sets = String::new();
    let mut count = 0;
    for stage in stages {
        let ids: Vec<&str> = builder
            .start_stages
            .iter()
            .filter(|(of, _)| *of == stage)
            .map(|(_, id)| id.as_str())
            .collect();
        if ids.is_empty() {
            continue;
        }
        count += 1;
        sets += &format!(" set {}", ids.join(" "));
        if stage == StartStage::PromotedDatabase {
            sets += " action=promote";
        }
        if ids.len() > 1 {
            sets += " sequential=false";
        }
    }
    if count > 1 {
        builder.push_command(&format!(
            "constraint order{sets} setoptions id=start-order kind=Optional"
        ));
    }
}
