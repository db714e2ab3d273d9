//! The agents' verdicts on committed parameters. Only feature level 33 records them; later levels validate a change
//! before its commit.

use std::collections::BTreeMap;

use rota_cib::change::sanitize_exit_reason;
use rota_executor::{Intent, OperationResult, is_validation};
use rota_ids::{NodeId, Text};
use rota_instance::OcfCode;
use rota_instance::lifecycle::Validation;

use super::{InstanceTable, Key, Role};

impl InstanceTable {
    /// All validations, by instance name and node name.
    pub(crate) fn validations(
        &self,
        name_of: impl Fn(NodeId) -> Option<Text>,
    ) -> BTreeMap<(Text, Text), Validation> {
        let all = self.validations.iter();
        all.filter_map(|(key, it)| Some(((key.name.clone(), name_of(key.node)?), it.clone())))
            .collect()
    }

    pub(crate) fn clear_validations(&mut self) {
        self.validations.clear();
    }

    /// Records the intent if it requests a validation.
    pub(crate) fn track_validation(&mut self, key: &Key, intent: &Intent) {
        if let Some(call) = intent.payload.operation().filter(|it| is_validation(it)) {
            let known = self.validations.entry(key.clone()).or_default();
            if known.digest != call.digests.start {
                *known = Validation::default();
                known.digest.clone_from(&call.digests.start);
            }
        }
    }

    /// Redirects a probe or monitor from parameters that await validation to those in use: it would either fail, or
    /// make the change appear to be applied.
    pub(super) fn redirect_from_proposed(&self, key: &Key, intent: &mut Intent) {
        if let Some(configured) = &intent.definition
            && intent.op.is_probe_or_monitor()
        {
            let proposals = self.validations.iter().filter(|(other, it)| {
                other.name == key.name
                    && it.digest == configured.digest
                    && (other.node == key.node || it.rejection.is_some())
            });
            let nearest = proposals.min_by_key(|(other, _)| other.node != key.node);
            if let Some(in_use) =
                nearest.and_then(|(other, _)| self.get(other)?.definitions.first())
            {
                intent.definition = Some(in_use.clone());
            }
        }
    }

    /// The result to record for an inactive instance's probe that rejects a proposed change. "Not configured" would stop
    /// the instances that work with their old parameters, whereas "invalid parameter" rules out only this node.
    pub(crate) fn localize_rejection(
        &self,
        key: &Key,
        intent: &Intent,
        result: &OperationResult,
    ) -> Option<OperationResult> {
        let is_rejected = result.is_probe && result.code() == OcfCode::NotConfigured;
        let proposed = intent.definition.as_ref().filter(|_| is_rejected)?;
        let mut rows = self.rows_of(&key.name).map(|(_, row)| row);
        let is_change =
            rows.any(|row| row.was_running && row.definitions.iter().any(|it| it != proposed));
        (is_change && !self.get(key)?.may_be_active()).then(|| {
            let mut result = result.clone();
            result.record.rc = OcfCode::InvalidParameter.number();
            result
        })
    }

    /// Applies an operation result to the validations. Returns whether the transition must be computed again.
    pub(crate) fn update_validations(
        &mut self,
        key: &Key,
        intent: &Intent,
        result: &OperationResult,
    ) -> bool {
        let (succeeded, record) = (result.code().is_success(), &result.record);
        // The rejected parameters may refer to something that the started resource provides.
        if intent.op.is_activation() && succeeded {
            return self.expire_rejections(|other| other.node == key.node);
        }
        let Some(call) = intent.payload.operation().filter(|it| is_validation(it)) else {
            return false;
        };
        let Some(known) =
            self.validations.get_mut(key).filter(|it| it.digest == call.digests.start)
        else {
            return true;
        };
        let reason = record.exit_reason.as_deref().filter(|it| !it.is_empty());
        let reason =
            reason.map_or_else(|| format!("exit code {}", record.rc).into(), sanitize_exit_reason);
        let before = std::mem::replace(&mut known.rejection, (!succeeded).then_some(reason));
        known.is_conclusive = true;
        before.is_some() || !succeeded
    }

    /// Has the selected rejections validated again. Returns whether there were any.
    pub(super) fn expire_rejections(&mut self, select: impl Fn(&Key) -> bool) -> bool {
        let mut has_expired = false;
        for (key, validation) in &mut self.validations {
            if validation.rejection.is_some() && select(key) {
                has_expired |= std::mem::take(&mut validation.is_conclusive);
            }
        }
        has_expired
    }

    /// Drops an instance's validation once the instance has stopped, or uses the new parameters.
    pub(super) fn drop_obsolete_validation(&mut self, key: &Key) {
        let Some(validation) = self.validations.get(key) else { return };
        if self.get(key).is_none_or(|row| {
            row.presumed == Role::Stopped
                || row.definitions.iter().any(|it| it.digest == validation.digest)
        }) {
            self.validations.remove(key);
        }
    }
}
