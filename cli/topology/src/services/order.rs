//! Ordering constraints.

use super::Orders;

/// The start stages. Resources in one stage start in parallel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    /// A promotable database, ordered by its promotion.
    PromotedData,
    /// A database without roles, and memcached.
    Ground,
    /// Keystone, which all other services use for authentication.
    Identity,
    /// All others.
    Rest,
}

/// All orderings are optional: they apply within one transition, and never restart a dependent
/// service, because clients reconnect.
pub(super) fn add(orders: &mut Orders<'_>) {
    add_start_order(orders);
    add_scheduler_order(orders);
    add_stop_order(orders, "rabbitmq-clone", "stop", "stop-before-queue");
    add_stop_order(orders, "galera-clone", "demote", "stop-before-database");
}

/// A starting scheduler asks cinder-volume for its capabilities once. If that is not listening yet,
/// the scheduler fails all requests until the next periodic report, a minute later. Only Rota's
/// agent waits until cinder-volume listens.
fn add_scheduler_order(orders: &mut Orders<'_>) {
    let scheduler = format!("{}-clone", orders.places.site.unit("cinder-scheduler"));
    let has = |id: &str| orders.all.iter().any(|known| known == id);
    if orders.is_own() && has("cinder-volume") && has(&scheduler) {
        orders.give(&format!(
            "constraint order start cinder-volume then start {scheduler} kind=Optional \
             symmetrical=false"
        ));
    }
}

/// Lets OpenStack's services finish their requests before a broker or database server goes away.
fn add_stop_order(orders: &mut Orders<'_>, then: &str, action: &str, id: &str) {
    if orders.openstack.is_empty() || !orders.all.iter().any(|known| known == then) {
        return;
    }
    orders.give(&format!(
        "constraint order set {} action=stop sequential=false set {then} action={action} \
         setoptions id={id} kind=Optional symmetrical=false",
        orders.openstack.join(" ")
    ));
}

/// Galera and RabbitMQ are left out: one node can take an hour to start while the others serve.
fn add_start_order(orders: &mut Orders<'_>) {
    let stages = [Stage::PromotedData, Stage::Ground, Stage::Identity, Stage::Rest];
    let mut sets = String::new();
    let mut count = 0;
    for stage in stages {
        let ids: Vec<&str> = orders
            .stages
            .iter()
            .filter(|(of, _)| *of == stage)
            .map(|(_, id)| id.as_str())
            .collect();
        if ids.is_empty() {
            continue;
        }
        count += 1;
        sets += &format!(" set {}", ids.join(" "));
        if stage == Stage::PromotedData {
            sets += " action=promote";
        }
        if ids.len() > 1 {
            sets += " sequential=false";
        }
    }
    if count > 1 {
        orders.give(&format!("constraint order{sets} setoptions id=start-order kind=Optional"));
    }
}
