//! The temporary constraints and meta attribute sets of a move or restart. They expire in case the command is killed,
//! and the command extends them while it waits. The DC removes those of a restart sooner.

use std::time::Instant;

use rota_cib::change::{Author, Change, Configure, NewValue, diff};
use rota_cib::constraint::Constraint;
use rota_cib::nvset::NvSet;
use rota_cib::resource::Resource;
use rota_cib::rule::Condition;
use rota_cib::{Cib, Config, Text, date};
use rota_edit::error::Error;
use rota_edit::{PromotedRoleMove, TEMPORARY_CONSTRAINT_LIFETIME};

use crate::client::{Client, OpHistory};
use crate::host::clock::now;
use crate::transaction::MAX_ATTEMPTS;

/// The temporary constraints and meta attribute sets that a move or restart has committed.
pub struct TemporaryConstraints {
    constraints: Vec<Constraint>,
    /// The temporary meta attribute sets that stop a resource during a restart.
    meta_sets: Vec<NvSet>,
    /// When the expiry was last set.
    renewed_at: Instant,
    /// A moved promoted role, which must stay on its new node after the temporary constraints are removed.
    pub role_move: Option<PromotedRoleMove>,
}

impl TemporaryConstraints {
    /// Reads the constraints and meta attribute sets with these ids from the cluster.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn load(client: &mut Client, ids: &[String]) -> Result<Self, Error> {
        let config = client.cib_and_local_node(OpHistory::Omit)?.0.config;
        let is_ours = |id: &Text| ids.iter().any(|ours| ours == id.as_str());
        let sets = config.all_primitives().flat_map(|primitive| &primitive.meta);
        let meta_sets = sets.filter(|set| set.id.as_ref().is_some_and(is_ours)).cloned().collect();
        let constraints = config.constraints.iter().filter(|one| is_ours(one.id()));
        let constraints = constraints.cloned().collect();
        Ok(Self { constraints, meta_sets, renewed_at: Instant::now(), role_move: None })
    }

    /// Extends the constraints' expiry once half of their lifetime has passed. A failure is retried on the next call.
    pub fn renew_if_due(&mut self, client: &mut Client) {
        if self.renewed_at.elapsed() < TEMPORARY_CONSTRAINT_LIFETIME / 2 {
            return;
        }
        let seconds = i64::try_from(TEMPORARY_CONSTRAINT_LIFETIME.as_secs()).unwrap_or(i64::MAX);
        let Some(end) = date::format_iso8601(now().0.saturating_add(seconds)) else { return };
        let renewed = self.with_expiry(&end);
        let extend_expiry = |config: &mut Config| {
            for constraint in &mut config.constraints {
                let at = self.constraints.iter().position(|ours| ours == constraint);
                if let Some(at) = at {
                    constraint.clone_from(&renewed.constraints[at]);
                }
            }
            for set in meta_sets_mut(config) {
                if let Some(at) = self.meta_sets.iter().position(|ours| ours == set) {
                    set.clone_from(&renewed.meta_sets[at]);
                }
            }
        };
        if edit_config(client, &extend_expiry).is_ok() {
            *self = renewed;
        }
    }

    /// A copy that expires at `end`.
    fn with_expiry(&self, end: &str) -> Self {
        let (mut constraints, mut meta_sets) = (self.constraints.clone(), self.meta_sets.clone());
        let location_rules = constraints.iter_mut().filter_map(|constraint| match constraint {
            Constraint::Location(location) => Some(&mut location.rules),
            Constraint::Colocation(_) | Constraint::Order(_) | Constraint::Ticket(_) => None,
        });
        let set_rules = meta_sets.iter_mut().filter_map(|set| set.rule.as_mut());
        for rule in location_rules.flatten().chain(set_rules) {
            for condition in &mut rule.conditions {
                if let Condition::Date(date) = condition {
                    date.end = Some(end.into());
                }
            }
        }
        Self {
            constraints,
            meta_sets,
            renewed_at: Instant::now(),
            role_move: self.role_move.clone(),
        }
    }

    /// Updates the promotion scores of a moved role, and removes the temporary constraints and sets, except any that
    /// another client has changed.
    ///
    /// # Errors
    /// When the cluster refuses a change. The temporary constraints then stay until they expire.
    pub fn finish_and_remove(&self, client: &mut Client) -> Result<(), Error> {
        if let Some(role) = &self.role_move {
            let cib = client.cib()?;
            for score in role.score_changes(&cib, now(), crate::host::clock::zone()) {
                client.commit_change(&score)?;
                score_message(&cib, &score).inspect(|line| out!("{line}"));
            }
        }
        self.roll_back(client)
    }

    /// Removes the temporary constraints and sets without updating promotion scores.
    ///
    /// # Errors
    /// As [`Self::finish_and_remove`].
    pub fn roll_back(&self, client: &mut Client) -> Result<(), Error> {
        edit_config(client, &|config| {
            config.constraints.retain(|constraint| !self.constraints.contains(constraint));
            for primitive in config.resources.iter_mut().flat_map(Resource::primitives_mut) {
                primitive.meta.retain(|set| !self.meta_sets.contains(set));
            }
        })
    }
}

/// The message for a promotion score that the command has set.
fn score_message(cib: &Cib, change: &Change) -> Option<String> {
    let Change::SetAttribute(score) = change else { return None };
    let NewValue::Set(value) = &score.value else { return None };
    let node = &cib.status.nodes.iter().find(|state| state.id == score.node)?.uname;
    Some(format!(
        "Set {} on {node} to {value} to keep the promoted role there. If the agent changes its promotion \
         scores, the role can move again; 'move-with-constraint' prevents that.",
        score.name
    ))
}

/// The meta attribute sets of all primitives.
fn meta_sets_mut(config: &mut Config) -> impl Iterator<Item = &mut NvSet> {
    let primitives = config.resources.iter_mut().flat_map(Resource::primitives_mut);
    primitives.flat_map(|primitive| &mut primitive.meta)
}

/// Changes the cluster's configuration, retrying after concurrent changes.
pub(super) fn edit_config(client: &mut Client, edit: &dyn Fn(&mut Config)) -> Result<(), Error> {
    for attempt in 1..=MAX_ATTEMPTS {
        // Retry the read once, because the daemon may have died since this connection was last used.
        let mut read = || client.cib_and_local_node(OpHistory::Omit);
        let (cib, _) = read().or_else(|_| read())?;
        let mut changed = cib.config.clone();
        edit(&mut changed);
        let edits = diff(&cib.config, &changed);
        if edits.is_empty() {
            return Ok(());
        }

        let base = Some(cib.header.version);
        match client.commit_step(Change::Configure(Configure {
            base,
            edits,
            force: true,
            author: Author::default(),
        })) {
            Err(Error::Stale(_)) if attempt < MAX_ATTEMPTS => {}
            result => return result,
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
        let meta_sets = meta_sets_mut(&mut config).map(|set| set.clone()).collect();
        let temporary = TemporaryConstraints {
            constraints: config.constraints.clone(),
            meta_sets,
            renewed_at: Instant::now(),
            role_move: None,
        };
        let renewed = temporary.with_expiry("2024-05-01 12:40:00Z");
        config.constraints = renewed.constraints;
        meta_sets_mut(&mut config).zip(renewed.meta_sets).for_each(|(set, renewed)| *set = renewed);
        let written = xml::write_config(&config);
        assert_eq!(written.matches("12:40:00Z").count(), 2, "{written}");
        assert!(!written.contains("12:20:00Z"), "{written}");
    }
}
