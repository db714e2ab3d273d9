//! Alerts ("Pacemaker Explained", chapter "Alerts"): selects the agents for an event, and their variables.

use std::time::Duration;

use rota_cib::acl::{Alert, Recipient, Select};
use rota_cib::evaluate::{Resolved, RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::nvset::NvSet;
use rota_cib::value::{parse_bool, parse_duration};
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config};
use rota_ids::{Text, WallTime};

use crate::happening::Happening;
use crate::watcher::AttributeNews;

/// The default agent timeout.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The default timestamp format, in date(1) syntax.
const TIMESTAMP_FORMAT: &str = "%H:%M:%S.%06N";

/// `CRM_alert_rc` of a fencing that failed: negative, as all of Pacemaker's are.
const NOT_FENCED: &str = "-201";

/// An alert agent with one recipient.
#[derive(Clone, Debug, PartialEq)]
pub struct Target {
    /// The alert's id.
    pub alert: Text,
    /// The program.
    pub path: Text,
    /// The recipient; empty if none is configured.
    pub recipient: Text,
    /// All recipients of the alert.
    pub recipients: Vec<Text>,
    /// How long it may take.
    pub timeout: Duration,
    /// The timestamp format.
    pub timestamp_format: Text,
    /// Its instance attributes.
    pub settings: Vec<(Text, Text)>,
    select: Option<Select>,
}

impl Target {
    /// A target with default settings and the default event selection.
    pub fn new(alert: Text, path: Text) -> Self {
        Self {
            alert,
            path,
            recipient: Text::default(),
            recipients: Vec::new(),
            timeout: TIMEOUT,
            timestamp_format: TIMESTAMP_FORMAT.into(),
            settings: Vec::new(),
            select: None,
        }
    }
}

/// A cache of the configured alert targets.
#[derive(Debug, Default)]
pub struct Targets {
    /// The configuration version that they were read from.
    epoch: Option<(u64, u64)>,
    /// When a rule's result may next change.
    until: Option<WallTime>,
    all: Vec<Target>,
}

impl Targets {
    /// The targets that select an event.
    pub fn of<'t>(
        &'t mut self,
        happening: &Happening,
        cib: &Cib,
        now: WallTime,
        zone: &Zone,
    ) -> impl Iterator<Item = &'t Target> {
        let epoch = (cib.header.version.admin_epoch, cib.header.version.epoch);
        if self.epoch != Some(epoch) || self.until.is_some_and(|until| until <= now) {
            (self.all, self.until) = read(&cib.config, now, zone);
            self.epoch = Some(epoch);
        }
        self.all.iter().filter(move |target| selects(target.select.as_ref(), happening))
    }
}

fn read(config: &Config, now: WallTime, zone: &Zone) -> (Vec<Target>, Option<WallTime>) {
    if config.alerts.is_empty() {
        return (Vec::new(), None);
    }
    let index = Index::new(config);
    let context = RuleContext { zone, ..RuleContext::new(now, &index) };
    let (mut all, mut until) = (Vec::new(), None);
    for alert in &config.alerts {
        let recipients: Vec<Option<&Recipient>> = match alert.recipients.as_slice() {
            [] => vec![None],
            some => some.iter().map(Some).collect(),
        };
        let first = all.len();
        for recipient in recipients {
            let (target, change) = target(alert, recipient, &context);
            all.extend(target);
            until = until.into_iter().chain(change).min();
        }
        let own: &mut [Target] = &mut all[first..];
        let told: Vec<Text> = own.iter().map(|target| target.recipient.clone()).collect();
        own.iter_mut().for_each(|target| target.recipients.clone_from(&told));
    }
    (all, until)
}

/// Resolves a target (`None` if disabled), and the time when its rules may next change.
fn target<'a>(
    alert: &'a Alert,
    recipient: Option<&'a Recipient>,
    context: &RuleContext<'a>,
) -> (Option<Target>, Option<WallTime>) {
    let of = |sets: &'a [NvSet]| resolve(sets, None, context);
    let none: &[NvSet] = &[];
    let (own_meta, own_settings) =
        recipient.map_or((none, none), |recipient| (&recipient.meta, &recipient.parameters));
    // A recipient's values override the alert's.
    let meta: [Resolved<'a>; 2] = [of(own_meta), of(&alert.meta)];
    let settings = [of(own_settings), of(&alert.parameters)];
    let change = meta.iter().chain(&settings).filter_map(|found| found.next_change).min();
    let option = |name: &str| meta.iter().find_map(|found| found.get(name));
    if option("enabled").and_then(|value| parse_bool(value)) == Some(false) {
        return (None, change);
    }
    let mut target = Target::new(alert.id.clone(), alert.path.clone());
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
fn selects(select: Option<&Select>, happening: &Happening) -> bool {
    match (select, happening) {
        (None, Happening::Attribute(_)) => false,
        (None, _) => true,
        (Some(select), Happening::Node { .. }) => select.nodes,
        (Some(select), Happening::Fencing { .. }) => select.fencing,
        (Some(select), Happening::Operation(_)) => select.resources,
        (Some(select), Happening::Attribute(AttributeNews { name, .. })) => {
            select.attributes.as_ref().is_some_and(|wanted| {
                wanted.is_empty() || wanted.iter().any(|attribute| attribute.name == *name)
            })
        }
    }
}

/// The variables of an event, without their prefix, as Pacemaker 2.1.5 gives them.
pub fn variables(happening: &Happening) -> Vec<(&'static str, String)> {
    match happening {
        Happening::Node { node, id, is_member } => vec![
            ("kind", "node".to_owned()),
            ("node", node.to_string()),
            ("nodeid", id.to_string()),
            ("desc", if *is_member { "member" } else { "lost" }.to_owned()),
        ],
        Happening::Fencing { target, action, by, asked_by, failed } => {
            let end = failed.as_deref().unwrap_or("OK");
            let desc = format!("Operation {action} of {target} by {by} for {asked_by}: {end}");
            vec![
                ("kind", "fencing".to_owned()),
                ("node", target.to_string()),
                ("task", "st_notify_fence".to_owned()),
                ("rc", if failed.is_some() { NOT_FENCED } else { "0" }.to_owned()),
                ("desc", desc),
            ]
        }
        Happening::Operation(operation) => vec![
            ("kind", "resource".to_owned()),
            ("node", operation.node.to_string()),
            ("rsc", operation.resource().to_owned()),
            ("task", operation.task.to_string()),
            ("interval", operation.interval_ms.to_string()),
            ("rc", operation.rc.to_string()),
            ("target_rc", operation.expected_rc.to_string()),
            ("status", operation.status.to_string()),
            ("desc", operation.outcome().to_owned()),
            ("exec_time", operation.exec_ms.to_string()),
        ],
        Happening::Attribute(AttributeNews { node, id, name, value }) => vec![
            ("kind", "attribute".to_owned()),
            ("node", node.to_string()),
            ("nodeid", id.to_string()),
            ("attribute_name", name.to_string()),
            ("attribute_value", value.as_deref().unwrap_or_default().to_owned()),
        ],
    }
}
