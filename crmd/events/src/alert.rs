//! Alerts ("Pacemaker Explained", chapter "Alerts"): selects the agents for an event, and their variables.

use std::time::Duration;

use rota_cib::acl::{Alert, Recipient, Select};
use rota_cib::evaluate::{ResolvedValues, RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::nvset::NvSet;
use rota_cib::value::{parse_bool, parse_duration};
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config};
use rota_types::{Text, WallTime};

use crate::cluster_event::ClusterEvent;
use crate::watcher::AttributeUpdate;

/// The default agent timeout.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// The default timestamp format, in date(1) syntax.
const TIMESTAMP_FORMAT: &str = "%H:%M:%S.%06N";

/// The `CRM_alert_rc` of a failed fencing operation. It is negative, like Pacemaker's fencing errors.
const FENCING_FAILED_RC: &str = "-201";

/// An alert agent with one recipient.
#[derive(Clone, Debug, PartialEq)]
pub struct AlertTarget {
    /// The alert's id.
    pub alert: Text,
    /// The path of the alert agent.
    pub path: Text,
    /// The recipient; empty if none is configured.
    pub recipient: Text,
    /// All recipients of the alert.
    pub recipients: Vec<Text>,
    /// How long the alert agent may run.
    pub timeout: Duration,
    /// The timestamp format.
    pub timestamp_format: Text,
    /// The instance attributes of the alert and of the recipient.
    pub settings: Vec<(Text, Text)>,
    select: Option<Select>,
}

impl AlertTarget {
    /// A target with default settings and the default event selection.
    pub fn new(alert: Text, path: Text) -> Self {
        Self {
            alert,
            path,
            recipient: Text::default(),
            recipients: Vec::new(),
            timeout: DEFAULT_TIMEOUT,
            timestamp_format: TIMESTAMP_FORMAT.into(),
            settings: Vec::new(),
            select: None,
        }
    }
}

/// A cache of the configured alert targets.
#[derive(Debug, Default)]
pub struct AlertTargetCache {
    /// The `admin_epoch` and `epoch` of the configuration that the cached targets were read from.
    epoch: Option<(u64, u64)>,
    /// When a rule's result may next change.
    valid_until: Option<WallTime>,
    targets: Vec<AlertTarget>,
}

impl AlertTargetCache {
    /// The alert targets whose filter selects `event`. Refreshes the cache if it is outdated.
    pub fn matching<'t>(
        &'t mut self,
        event: &ClusterEvent,
        cib: &Cib,
        now: WallTime,
        zone: &Zone,
    ) -> impl Iterator<Item = &'t AlertTarget> {
        let epoch = (cib.header.version.admin_epoch, cib.header.version.epoch);
        if self.epoch != Some(epoch) || self.valid_until.is_some_and(|until| until <= now) {
            (self.targets, self.valid_until) = resolve_targets(&cib.config, now, zone);
            self.epoch = Some(epoch);
        }
        self.targets.iter().filter(move |target| is_selected(target.select.as_ref(), event))
    }
}

fn resolve_targets(
    config: &Config,
    now: WallTime,
    zone: &Zone,
) -> (Vec<AlertTarget>, Option<WallTime>) {
    if config.alerts.is_empty() {
        return (Vec::new(), None);
    }
    let index = Index::new(config);
    let context = RuleContext { zone, ..RuleContext::new(now, &index) };
    let (mut targets, mut until) = (Vec::new(), None);
    for alert in &config.alerts {
        let recipients: Vec<Option<&Recipient>> = match alert.recipients.as_slice() {
            [] => vec![None],
            some => some.iter().map(Some).collect(),
        };
        let first = targets.len();
        for recipient in recipients {
            let (target, change) = resolve_target(alert, recipient, &context);
            targets.extend(target);
            until = until.into_iter().chain(change).min();
        }
        let own: &mut [AlertTarget] = &mut targets[first..];
        let addresses: Vec<Text> = own.iter().map(|target| target.recipient.clone()).collect();
        own.iter_mut().for_each(|target| target.recipients.clone_from(&addresses));
    }
    (targets, until)
}

/// Resolves a target (`None` if disabled), and the time when its rules may next change.
fn resolve_target<'a>(
    alert: &'a Alert,
    recipient: Option<&'a Recipient>,
    context: &RuleContext<'a>,
) -> (Option<AlertTarget>, Option<WallTime>) {
    let resolve_sets = |sets: &'a [NvSet]| resolve(sets, None, context);
    let none: &[NvSet] = &[];
    let (own_meta, own_settings) =
        recipient.map_or((none, none), |recipient| (&recipient.meta, &recipient.parameters));
    // A recipient's values override the alert's.
    let meta: [ResolvedValues<'a>; 2] = [resolve_sets(own_meta), resolve_sets(&alert.meta)];
    let settings = [resolve_sets(own_settings), resolve_sets(&alert.parameters)];
    let change = meta.iter().chain(&settings).filter_map(|found| found.next_change).min();
    let option = |name: &str| meta.iter().find_map(|found| found.get(name));
    if option("enabled").and_then(|value| parse_bool(value)) == Some(false) {
        return (None, change);
    }
    let mut target = AlertTarget::new(alert.id.clone(), alert.path.clone());
    target.select.clone_from(&alert.select);
    if let Some(recipient) = recipient {
        target.recipient = recipient.value.clone();
    }
    let timeout = option("timeout").and_then(|text| parse_duration(text));
    if let Some(timeout) = timeout.filter(|timeout| !timeout.is_zero()) {
        target.timeout = timeout;
    }
    if let Some(format) = option("timestamp-format") {
        target.timestamp_format = format.clone();
    }
    for (name, value) in settings.iter().flat_map(|found| &found.pairs) {
        if !target.settings.iter().any(|(known, _)| known == *name) {
            target.settings.push(((*name).clone(), (*value).clone()));
        }
    }
    (Some(target), change)
}

/// Whether an alert selects an event. The default is everything but attributes.
fn is_selected(select: Option<&Select>, event: &ClusterEvent) -> bool {
    match (select, event) {
        (None, ClusterEvent::Attribute(_)) => false,
        (None, _) => true,
        (Some(select), ClusterEvent::Node { .. }) => select.nodes,
        (Some(select), ClusterEvent::Fencing { .. }) => select.fencing,
        (Some(select), ClusterEvent::Operation(_)) => select.resources,
        (Some(select), ClusterEvent::Attribute(AttributeUpdate { name, .. })) => {
            select.attributes.as_ref().is_some_and(|wanted| {
                wanted.is_empty() || wanted.iter().any(|attribute| attribute.name == *name)
            })
        }
    }
}

/// The `CRM_alert_*` variables of an event, without the prefix, with the values that Pacemaker 2.1.5 uses.
pub fn alert_variables(event: &ClusterEvent) -> Vec<(&'static str, String)> {
    match event {
        ClusterEvent::Node { node, id, is_member } => vec![
            ("kind", "node".to_owned()),
            ("node", node.to_string()),
            ("nodeid", id.to_string()),
            ("desc", if *is_member { "member" } else { "lost" }.to_owned()),
        ],
        ClusterEvent::Fencing { target, action, by: executor, asked_by: requester, failed } => {
            let end = failed.as_deref().unwrap_or("OK");
            let desc =
                format!("Operation {action} of {target} by {executor} for {requester}: {end}");
            vec![
                ("kind", "fencing".to_owned()),
                ("node", target.to_string()),
                ("task", "st_notify_fence".to_owned()),
                ("rc", if failed.is_some() { FENCING_FAILED_RC } else { "0" }.to_owned()),
                ("desc", desc),
            ]
        }
        ClusterEvent::Operation(operation) => vec![
            ("kind", "resource".to_owned()),
            ("node", operation.node.to_string()),
            ("rsc", operation.resource().to_owned()),
            ("task", operation.task.to_string()),
            ("interval", operation.interval_ms.to_string()),
            ("rc", operation.rc.to_string()),
            ("target_rc", operation.expected_rc.to_string()),
            ("status", operation.status.to_string()),
            ("desc", operation.outcome_text().to_owned()),
            ("exec_time", operation.exec_ms.to_string()),
        ],
        ClusterEvent::Attribute(AttributeUpdate { node, id, name, value }) => vec![
            ("kind", "attribute".to_owned()),
            ("node", node.to_string()),
            ("nodeid", id.to_string()),
            ("attribute_name", name.to_string()),
            ("attribute_value", value.as_deref().unwrap_or_default().to_owned()),
        ],
    }
}
