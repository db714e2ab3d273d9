//! The temporary constraints and meta attribute sets of a move or restart. They expire in case the command is killed,
//! and the command extends them while it waits.

use std::time::Instant;

use rota_cib::change::{Author, Change, Configure, NewValue, diff};
use rota_cib::constraint::Constraint;
use rota_cib::nvset::NvSet;
use rota_cib::resource::Resource;
use rota_cib::rule::Condition;
use rota_cib::{Cib, Config, Text, date};

use crate::client::{Client, Histories};
use crate::edit::{MovedRole, PASSING};
use crate::error::Error;
use crate::host::clock::now;
use crate::transaction::ATTEMPTS;

/// A command's temporary items, as committed.
pub struct Temporary {
    constraints: Vec<Constraint>,
    /// Sets of meta attributes.
    sets: Vec<NvSet>,
    /// When the expiry was last set.
    since: Instant,
    /// A promoted role that must stay in place after their removal.
    pub role: Option<MovedRole>,
}

impl Temporary {
    /// Reads the items with these ids.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn find(client: &mut Client, ids: &[String]) -> Result<Self, Error> {
        let config = client.cib_and_name(Histories::LeftOut)?.0.config;
        let is_ours = |id: &Text| ids.iter().any(|ours| ours == id.as_str());
        let sets = config.all_primitives().flat_map(|primitive| &primitive.meta);
        let sets = sets.filter(|set| set.id.as_ref().is_some_and(is_ours)).cloned().collect();
        let constraints = config.constraints.iter().filter(|one| is_ours(one.id()));
        let constraints = constraints.cloned().collect();
        Ok(Self { constraints, sets, since: Instant::now(), role: None })
    }

    /// Extends the expiry after half of the lifetime. A failure is retried on the next call.
    pub fn keep(&mut self, client: &mut Client) {
        if self.since.elapsed() < PASSING / 2 {
            return;
        }
        let seconds = i64::try_from(PASSING.as_secs()).unwrap_or(i64::MAX);
        let Some(end) = date::iso(now().0.saturating_add(seconds)) else { return };
        let later = self.until(&end);
        let put_off = |config: &mut Config| {
            for constraint in &mut config.constraints {
                let at = self.constraints.iter().position(|ours| ours == constraint);
                if let Some(at) = at {
                    constraint.clone_from(&later.constraints[at]);
                }
            }
            for set in sets_of(config) {
                if let Some(at) = self.sets.iter().position(|ours| ours == set) {
                    set.clone_from(&later.sets[at]);
                }
            }
        };
        if change(client, &put_off).is_ok() {
            *self = later;
        }
    }

    /// A copy that expires at `end`.
    fn until(&self, end: &str) -> Self {
        let (mut constraints, mut sets) = (self.constraints.clone(), self.sets.clone());
        let of_locations = constraints.iter_mut().filter_map(|constraint| match constraint {
            Constraint::Location(location) => Some(&mut location.rules),
            Constraint::Colocation(_) | Constraint::Order(_) | Constraint::Ticket(_) => None,
        });
        let of_sets = sets.iter_mut().filter_map(|set| set.rule.as_mut());
        for rule in of_locations.flatten().chain(of_sets) {
            for condition in &mut rule.conditions {
                if let Condition::Date(date) = condition {
                    date.end = Some(end.into());
                }
            }
        }
        Self { constraints, sets, since: Instant::now(), role: self.role.clone() }
    }

    /// Updates the promotion scores of a moved role, and removes the items. Any that another client changed are kept.
    ///
    /// # Errors
    /// When the cluster refuses. The items then expire.
    pub fn remove(&self, client: &mut Client) -> Result<(), Error> {
        if let Some(role) = &self.role {
            let cib = client.cib()?;
            for score in role.follow(&cib, now()) {
                client.change(&score)?;
                told(&cib, &score).inspect(|line| out!("{line}"));
            }
        }
        self.take_back(client)
    }

    /// Removes the items without updating promotion scores.
    ///
    /// # Errors
    /// As [`Self::remove`].
    pub fn take_back(&self, client: &mut Client) -> Result<(), Error> {
        change(client, &|config| {
            config.constraints.retain(|constraint| !self.constraints.contains(constraint));
            for primitive in config.resources.iter_mut().flat_map(Resource::primitives_mut) {
                primitive.meta.retain(|set| !self.sets.contains(set));
            }
        })
    }
}

/// The message for a promotion score that the command has set.
fn told(cib: &Cib, change: &Change) -> Option<String> {
    let Change::SetAttribute(score) = change else { return None };
    let NewValue::Set(value) = &score.value else { return None };
    let node = &cib.status.nodes.iter().find(|state| state.id == score.node)?.uname;
    Some(format!(
        "Set {} on {node} to {value} to keep the promoted role there. If the agent changes its promotion \
         scores, the role can move again; 'move-with-constraint' prevents that.",
        score.name
    ))
}

/// The sets of meta attributes of all services.
fn sets_of(config: &mut Config) -> impl Iterator<Item = &mut NvSet> {
    let primitives = config.resources.iter_mut().flat_map(Resource::primitives_mut);
    primitives.flat_map(|primitive| &mut primitive.meta)
}

/// Changes the cluster's configuration, retrying after concurrent changes.
fn change(client: &mut Client, with: &dyn Fn(&mut Config)) -> Result<(), Error> {
    for attempt in 1..=ATTEMPTS {
        // The connection may be to a daemon that has died since it was used last.
        let mut read = || client.cib_and_name(Histories::LeftOut);
        let (cib, _) = read().or_else(|_| read())?;
        let mut changed = cib.config.clone();
        with(&mut changed);
        let edits = diff(&cib.config, &changed);
        if edits.is_empty() {
            return Ok(());
        }

        let base = Some(cib.header.version);
        match client.step(Change::Configure(Configure {
            base,
            edits,
            force: true,
            author: Author::default(),
        })) {
            Err(Error::Stale(_)) if attempt < ATTEMPTS => {}
            done => return done,
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use rota_cib::xml;

    use super::*;

    #[test]
    fn expiry_of_temporary_items_is_extended() {
        let rule = |id: &str| {
            format!(
                "<rule id=\"{id}-rule\" score=\"INFINITY\"><date_expression id=\"{id}-date\" operation=\"lt\" \
                 end=\"2024-05-01 12:20:00Z\"/></rule>"
            )
        };
        let (away, stopped) = (rule("away"), rule("stopped"));
        let text = format!(
            "<cib validate-with=\"pacemaker-3.9\"><configuration><crm_config/><nodes/><resources>\
             <primitive id=\"web\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\">\
             <meta_attributes id=\"stopped\">{stopped}</meta_attributes></primitive></resources><constraints>\
             <rsc_location id=\"away\" rsc=\"web\">{away}</rsc_location></constraints></configuration></cib>"
        );
        let mut config = xml::read(text.as_bytes()).expect("a readable Cib").config;
        let sets = sets_of(&mut config).map(|set| set.clone()).collect();
        let standing = Temporary {
            constraints: config.constraints.clone(),
            sets,
            since: Instant::now(),
            role: None,
        };
        let later = standing.until("2024-05-01 12:40:00Z");
        config.constraints = later.constraints;
        sets_of(&mut config).zip(later.sets).for_each(|(set, later)| *set = later);
        let written = xml::write_config(&config);
        assert_eq!(written.matches("12:40:00Z").count(), 2, "{written}");
        assert!(!written.contains("12:20:00Z"), "{written}");
    }
}
