//! The configuration of a primitive, template and parents included.

use std::iter::once;

use rota_cib::constraint::Role;
use rota_cib::nvset::NvSet;
use rota_cib::options::{ENABLED, ROLE};
use rota_cib::resource::{AgentClass, CloneChild, Operation, Primitive, Resource};
use rota_cib::{Cib, Text};

use super::{Inherited, Maker};
use crate::model::{OpConf, PrimConf};
use crate::values::{Context, Pairs, depends_on_node, millis};

impl<'a> Maker<'_, 'a> {
    /// The configuration of a primitive, template and parents' parameters included.
    pub fn conf(&mut self, p: &'a Primitive, inherited: &Inherited<'a>) -> usize {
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
        let params_by_node =
            params.iter().any(|level| depends_on_node(level, &self.world.values.index));
        let mut utilization = Pairs::new();
        self.world.values.collect(&meta_util, None, &Context::default(), &mut utilization);
        if class == "stonith" {
            self.world.has_fencer = true;
        }
        let mut conf = PrimConf {
            class,
            provider,
            agent,
            params,
            utilization,
            ops: Vec::new(),
            fixed_params: Pairs::new(),
            params_by_node,
            everywhere: Default::default(),
        };
        conf.ops = self.all_operations(&conf, p, template);
        self.world.prims.push(conf);
        self.world.prims.len() - 1
    }

    /// Its own operations, then those of its template.
    fn all_operations(
        &self,
        conf: &PrimConf<'a>,
        p: &'a Primitive,
        template: Option<&'a Primitive>,
    ) -> Vec<OpConf<'a>> {
        let mut ops: Vec<OpConf<'a>> = Vec::new();
        for source in self.operations(p) {
            add(&mut ops, self.operation(conf, source));
        }
        // Of a template's operations those of another name or role are taken over.
        let own = ops.len();
        let shown = |op: &OpConf<'_>| op.role.unwrap_or(Role::Started);
        for source in template.map(|t| self.operations(t)).unwrap_or_default() {
            let op = self.operation(conf, source);
            let known = |o: &OpConf<'_>| {
                o.name == op.name && (shown(o) == shown(&op) || o.interval_ms == op.interval_ms)
            };
            if !ops[..own].iter().any(known) {
                add(&mut ops, op);
            }
        }
        ops
    }

    pub(super) fn operations(&self, p: &'a Primitive) -> Vec<&'a Operation> {
        let shared =
            p.operations.id_ref.as_ref().and_then(|id| find_operations(self.world.cib, id));
        let mut all = shared.unwrap_or_else(|| p.operations.ops.iter().collect());
        all.retain(|op| !op.is_void());
        all
    }

    pub(super) fn operation(&self, conf: &PrimConf<'a>, source: &'a Operation) -> OpConf<'a> {
        let interval_ms = millis(&source.interval).unwrap_or(0).min(u64::from(u32::MAX)) as u32;
        let mut options: Pairs = source.attributes.clone();
        let context = Context {
            agent: Some((&conf.class, conf.provider.as_deref(), &conf.agent)),
            operation: Some((&source.name, interval_ms)),
            ..Context::default()
        };
        let sets: Vec<_> = source.meta.iter().collect();
        self.world.values.collect(&sets, None, &context, &mut options);
        let defaults: Vec<_> = self.world.cib.config.op_defaults.iter().collect();
        self.world.values.collect(&defaults, None, &context, &mut options);
        OpConf {
            name: source.name.clone(),
            interval_ms,
            role: ROLE.said(&options),
            enabled: ENABLED.of(&options),
            options,
            source: Some(source),
            ambiguous: false,
        }
    }
}

fn add<'a>(ops: &mut Vec<OpConf<'a>>, mut op: OpConf<'a>) {
    // The history cannot distinguish two operations with the same name and interval.
    for other in ops.iter_mut() {
        if other.name == op.name && other.interval_ms == op.interval_ms {
            other.ambiguous = true;
            op.ambiguous = true;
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
