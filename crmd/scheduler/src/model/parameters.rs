//! Resolves an operation's parameters, options and parameter digest.

use std::sync::Arc;

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::options::{FailurePolicy, ON_FAIL, TIMEOUT};
use rota_execution::transition::digest::parameters_digest;
use rota_types::OpKind;

use crate::model::{NodeIdx, OpConf, ResourceIdx, WorkingSet};
use crate::nvset_resolver::{NvPairs, RuleInputs, get, parse_timeout_millis, to_millis};
use crate::options::LiveRule;

/// An operation of a resource, with all that its parameters depend on.
#[derive(Clone, Copy)]
pub(crate) struct OpCall<'n> {
    /// The resource that the operation runs on.
    pub rid: ResourceIdx,
    /// The node against which parameter rules are evaluated.
    pub nid: Option<NodeIdx>,
    /// The operation's name, such as `start` or `monitor`.
    pub name: &'n str,
    /// The interval; 0 for a non-recurring operation.
    pub interval_ms: u32,
    /// For a replica's connection, the container's host, which replaces `addr=#uname`.
    pub host: Option<NodeIdx>,
}

impl<'a> WorkingSet<'a> {
    /// Describes an operation under the current placement.
    pub(crate) fn op_call<'n>(
        &self,
        rid: ResourceIdx,
        nid: Option<NodeIdx>,
        name: &'n str,
        interval_ms: u32,
    ) -> OpCall<'n> {
        let host =
            self.connection_container(rid).and_then(|c| self.rscs[c].running_on.first().copied());
        OpCall { rid, nid, name, interval_ms, host }
    }

    /// The parameters of a resource on a node, rules evaluated.
    pub(crate) fn params(&self, rid: ResourceIdx, nid: Option<NodeIdx>) -> Arc<NvPairs> {
        let Some(prim) = self.rscs[rid].primitive_index else { return Arc::default() };
        let by_node = self.primitives[prim].params_depend_on_node;
        if !by_node && let Some(cached) = self.primitives[prim].param_cache.params.get() {
            return Arc::clone(cached);
        }
        let meta = Arc::clone(&self.rscs[rid].meta);
        let conf = &self.primitives[prim];
        let mut pairs = conf.implicit_params.clone();
        let context = RuleInputs {
            attributes: if by_node { nid.map(|n| &self.nodes[n].attributes) } else { None },
            agent: Some((&conf.class, conf.provider.as_deref(), &conf.agent)),
            meta: Some(&meta.pairs),
            ..RuleInputs::default()
        };
        for level in &conf.params {
            self.resolver.resolve_into(level, None, &context, &mut pairs);
        }
        let shared = Arc::new(pairs);
        if !by_node {
            conf.param_cache.params.get_or_init(|| Arc::clone(&shared));
        }
        shared
    }

    /// The configured operation of a name and interval.
    pub(crate) fn op_conf(
        &self,
        rid: ResourceIdx,
        name: &str,
        interval_ms: u32,
    ) -> Option<&OpConf<'a>> {
        let conf = self.conf(rid)?;
        conf.ops.iter().find(|op| op.name == name && op.interval_ms == interval_ms)
    }

    /// The `op_defaults` that apply to an unconfigured operation.
    pub(crate) fn op_defaults(&self, rid: ResourceIdx, name: &str, interval_ms: u32) -> NvPairs {
        let mut options = NvPairs::new();
        let Some(conf) = self.conf(rid) else { return options };
        let context = RuleInputs {
            agent: Some((&conf.class, conf.provider.as_deref(), &conf.agent)),
            operation: Some((name, interval_ms)),
            ..RuleInputs::default()
        };
        let defaults: Vec<_> = self.cib.config.op_defaults.iter().collect();
        self.resolver.resolve_into(&defaults, None, &context, &mut options);
        options
    }

    /// The `on-fail` of an operation, for the scheduler and the instance table alike. A value that is invalid for the
    /// operation counts as unset, so that a mistake does not leave a service down.
    pub(crate) fn failure_policy(
        &self,
        rid: ResourceIdx,
        name: &str,
        interval_ms: u32,
    ) -> Option<FailurePolicy> {
        let conf = self.op_conf(rid, name, interval_ms);
        let policy = match conf {
            Some(conf) => ON_FAIL.get(&conf.options),
            None => ON_FAIL.get(&self.op_defaults(rid, name, interval_ms)),
        }?;
        let applies = match (policy, OpKind::from_name(name)) {
            // A resource that failed to stop would also start elsewhere, so a default is not enough.
            (FailurePolicy::Ignore, OpKind::Stop) => conf.is_some_and(|it| it.sets_on_fail),
            // Ignoring a failed demote would allow a second promoted instance.
            (FailurePolicy::Ignore, OpKind::Demote) => {
                !self.options.applies(LiveRule::CompleteRecovery)
            }
            (FailurePolicy::Standby, OpKind::Stop) => false,
            (FailurePolicy::RestartContainer, _) => self.rscs[rid].container.is_some(),
            (FailurePolicy::Demote, OpKind::Monitor) => {
                interval_ms > 0 && conf.is_some_and(|it| it.role == Some(Role::Promoted))
            }
            (FailurePolicy::Demote, kind) => kind == OpKind::Promote,
            _ => true,
        };
        applies.then_some(policy)
    }

    /// Timeout of an operation in milliseconds, as configured or by default.
    pub(crate) fn timeout_ms(&self, rid: ResourceIdx, name: &str, interval_ms: u32) -> u32 {
        let kind = OpKind::from_name(name);
        if self.is_fence_device(rid) && matches!(kind, OpKind::Start | OpKind::Monitor) {
            let params = self.params(rid, None);
            if let Some(ms) =
                get(&params, "pcmk_monitor_timeout").and_then(|t| parse_timeout_millis(t))
            {
                return ms.min(u64::from(u32::MAX)) as u32;
            }
        }
        let conf = self.conf(rid);
        let mut op = conf
            .and_then(|c| c.ops.iter().find(|op| op.name == name && op.interval_ms == interval_ms));
        if op.is_none() && kind == OpKind::Monitor && interval_ms == 0 {
            // A probe takes the options of the most frequent monitor.
            op = conf.and_then(|c| {
                c.ops
                    .iter()
                    .filter(|op| {
                        OpKind::from_name(&op.name) == OpKind::Monitor && op.interval_ms > 0
                    })
                    .min_by_key(|op| op.interval_ms)
            });
        }
        let timeout = match op {
            Some(op) => TIMEOUT.get_or_default(&op.options),
            None => TIMEOUT.get_or_default(&self.op_defaults(rid, name, interval_ms)),
        };
        to_millis(timeout).min(u64::from(u32::MAX)) as u32
    }

    /// The parameters of an operation: the resource's, overridden by the operation's own.
    pub(crate) fn op_params(&self, call: OpCall<'_>) -> Arc<NvPairs> {
        let OpCall { rid, nid, name, interval_ms, host } = call;
        let mut params = self.params(rid, nid);
        let source = self.op_conf(rid, name, interval_ms).and_then(|op| op.source);
        if let Some(source) = source
            && !source.parameters.is_empty()
        {
            let mut own = NvPairs::new();
            let sets: Vec<_> = source.parameters.iter().collect();
            self.resolver.resolve_into(
                &sets,
                None,
                &RuleInputs {
                    attributes: nid.map(|n| &self.nodes[n].attributes),
                    operation: Some((name, interval_ms)),
                    ..RuleInputs::default()
                },
                &mut own,
            );
            let merged = Arc::make_mut(&mut params);
            for (n, v) in own {
                match merged.iter_mut().find(|(name, _)| *name == n) {
                    Some(slot) => slot.1 = v,
                    None => merged.push((n, v)),
                }
            }
        }
        if let Some(host) = host
            && let Some(slot) = params.iter().position(|(n, v)| n == "addr" && v == "#uname")
        {
            Arc::make_mut(&mut params)[slot].1 = self.nodes[host].name.clone();
        }
        params
    }

    /// Digest of all parameters of an operation.
    pub(crate) fn digest(&self, call: OpCall<'_>) -> Text {
        let params = self.op_params(call);
        let cached = self.conf(call.rid).map(|conf| &conf.param_cache).filter(|cached| {
            call.interval_ms == 0
                && cached.params.get().is_some_and(|all| Arc::ptr_eq(all, &params))
        });
        match cached {
            Some(cached) => {
                cached.digest.get_or_init(|| self.compute_digest(call, &params)).clone()
            }
            None => self.compute_digest(call, &params),
        }
    }

    fn compute_digest(&self, call: OpCall<'_>, params: &NvPairs) -> Text {
        let mut pairs: NvPairs =
            params.iter().filter(|(n, _)| !n.starts_with("CRM_meta_")).cloned().collect();
        if call.interval_ms > 0 {
            let timeout = self.timeout_ms(call.rid, call.name, call.interval_ms);
            pairs.push(("CRM_meta_timeout".into(), timeout.to_string().into()));
        }
        let mut cache = self.digest_cache.borrow_mut();
        cache.entry(pairs).or_insert_with_key(|pairs| parameters_digest(pairs)).clone()
    }
}
