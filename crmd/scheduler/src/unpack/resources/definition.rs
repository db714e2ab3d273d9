//! Unpacks a primitive's configuration, including what it inherits from its template and parents.

use std::iter::once;

use rota_cib::constraint::Role;
use rota_cib::nvset::NvSet;
use rota_cib::options::{ENABLED, ON_FAIL, ROLE};
use rota_cib::resource::{AgentClass, CloneChild, Operation, Primitive, Resource};
use rota_cib::{Cib, Text};

use super::{InheritedAttributes, ResourceBuilder};
use crate::model::{OpConf, PrimitiveConf};
use crate::nvset_resolver::{NvPairs, RuleInputs, depends_on_node, parse_millis};

impl<'a> ResourceBuilder<'_, 'a> {
    /// Adds a primitive's configuration, with its template's and parents' parameters, and returns its index.
    pub fn add_primitive_conf(
        &mut self,
        p: &'a Primitive,
        inherited: &InheritedAttributes<'a>,
    ) -> usize {
        let template = p.template.as_ref().and_then(|t| self.templates.get(t.as_str()).copied());
        if let Some(template) = &p.template {
            self.world.templates.entry(template.clone()).or_default().push(p.id.clone());
        }
        let class = p.class.as_ref().or(template.and_then(|t| t.class.as_ref()));
        let class: Text = class.map_or("", AgentClass::as_str).into();
        let provider = p.provider.clone().or(template.and_then(|t| t.provider.clone()));
        let agent = p.agent.clone().or(template.and_then(|t| t.agent.clone())).unwrap_or_default();
        // Later sets win, so the primitive's values override the template's.
        let mut params: Vec<&'a NvSet> = Vec::new();
        let mut meta_util: Vec<&'a NvSet> = Vec::new();
        if let Some(t) = template {
            params.extend(&t.parameters);
            meta_util.extend(&t.utilization);
        }
        params.extend(&p.parameters);
        meta_util.extend(&p.utilization);
        let params: Vec<_> = once(params).chain(inherited.params.iter().cloned()).collect();
        let params_depend_on_node =
            params.iter().any(|level| depends_on_node(level, &self.world.resolver.index));
        let mut utilization = NvPairs::new();
        self.world.resolver.resolve_into(
            &meta_util,
            None,
            &RuleInputs::default(),
            &mut utilization,
        );
        if class == "stonith" {
            self.world.has_fencer = true;
        }
        let mut conf = PrimitiveConf {
            class,
            provider,
            agent,
            params,
            utilization,
            ops: Vec::new(),
            implicit_params: NvPairs::new(),
            params_depend_on_node,
            param_cache: Default::default(),
        };
        conf.ops = self.all_operations(&conf, p, template);
        if conf.is_observer() {
            crate::observers::add_missing_monitors(&mut conf.ops);
        }
        self.world.primitives.push(conf);
        self.world.primitives.len() - 1
    }

    /// The primitive's own operations, followed by those of its template.
    fn all_operations(
        &self,
        conf: &PrimitiveConf<'a>,
        p: &'a Primitive,
        template: Option<&'a Primitive>,
    ) -> Vec<OpConf<'a>> {
        let mut ops: Vec<OpConf<'a>> = Vec::new();
        for source in self.configured_operations(p) {
            add_operation(&mut ops, self.unpack_operation(conf, source));
        }
        // Inherit a template operation unless the primitive has one with its name and its role or interval.
        let own = ops.len();
        let role_of = |op: &OpConf<'_>| op.role.unwrap_or(Role::Started);
        for source in template.map(|t| self.configured_operations(t)).unwrap_or_default() {
            let op = self.unpack_operation(conf, source);
            let known = |o: &OpConf<'_>| {
                o.name == op.name && (role_of(o) == role_of(&op) || o.interval_ms == op.interval_ms)
            };
            if !ops[..own].iter().any(known) {
                add_operation(&mut ops, op);
            }
        }
        ops
    }

    pub(super) fn configured_operations(&self, p: &'a Primitive) -> Vec<&'a Operation> {
        let shared =
            p.operations.id_ref.as_ref().and_then(|id| find_operations(self.world.cib, id));
        let mut all = shared.unwrap_or_else(|| p.operations.ops.iter().collect());
        all.retain(|op| !op.is_recurring_state_change());
        all
    }

    pub(super) fn unpack_operation(
        &self,
        conf: &PrimitiveConf<'a>,
        source: &'a Operation,
    ) -> OpConf<'a> {
        let interval_ms =
            parse_millis(&source.interval).unwrap_or(0).min(u64::from(u32::MAX)) as u32;
        let mut options: NvPairs = source.attributes.clone();
        let context = RuleInputs {
            agent: Some((&conf.class, conf.provider.as_deref(), &conf.agent)),
            operation: Some((&source.name, interval_ms)),
            ..RuleInputs::default()
        };
        let sets: Vec<_> = source.meta.iter().collect();
        self.world.resolver.resolve_into(&sets, None, &context, &mut options);
        let sets_on_fail = ON_FAIL.raw_value(&options).is_some();
        let defaults: Vec<_> = self.world.cib.config.op_defaults.iter().collect();
        self.world.resolver.resolve_into(&defaults, None, &context, &mut options);
        OpConf {
            name: source.name.clone(),
            interval_ms,
            role: ROLE.get(&options),
            enabled: ENABLED.get_or_default(&options),
            sets_on_fail,
            options,
            source: Some(source),
            is_duplicate: false,
        }
    }
}

fn add_operation<'a>(ops: &mut Vec<OpConf<'a>>, mut op: OpConf<'a>) {
    // The history cannot distinguish two operations with the same name and interval.
    for other in ops.iter_mut() {
        if other.name == op.name && other.interval_ms == op.interval_ms {
            other.is_duplicate = true;
            op.is_duplicate = true;
        }
    }
    ops.push(op);
}

pub(super) fn find_operations<'a>(cib: &'a Cib, id: &str) -> Option<Vec<&'a Operation>> {
    let mut all: Vec<&'a Primitive> = cib.config.templates.iter().collect();
    for resource in &cib.config.resources {
        match resource {
            Resource::Primitive(p) => all.push(p),
            Resource::Group(g) => all.extend(&g.members),
            Resource::Clone(c) => match &c.child {
                CloneChild::Primitive(p) => all.push(p),
                CloneChild::Group(g) => all.extend(&g.members),
            },
            Resource::Bundle(b) => all.extend(&b.primitive),
        }
    }
    all.iter()
        .find(|p| p.operations.id.as_deref() == Some(id))
        .map(|p| p.operations.ops.iter().collect())
}
