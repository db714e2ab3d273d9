//! Configuration changes that administrators make during faults, in `--rough` runs.

use rota_cib::Config;
use rota_cib::change::{Change, ConfigSection, Configure, Edit, Item, OperationFilter};
use rota_cib::id_generator::IdGenerator;
use rota_cib::nvset::set_values;
use rota_engine::ClientRequest;

use crate::client::ClientAction;
use crate::clock::SECOND;
use crate::resources::{ResourceKind, ResourceSpec};
use crate::setup::ClusterSetup;
use crate::world::{SimEvent, World};

/// An administrator's action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AdminAction {
    /// Changes a parameter of a piece.
    Edit(usize),
    /// Changes a reloadable parameter of a piece.
    Tune(usize),
    /// Disables a piece, or enables it.
    Disable(usize, bool),
    /// Refreshes a piece, which deletes its history.
    Refresh(usize),
    /// Adds a resource.
    Add,
    /// Deletes it.
    Delete,
    /// Puts the cluster into maintenance, or takes it out.
    Maintenance(bool),
    /// Bans a piece from a host for some seconds, as a move with a lifetime does.
    Ban(usize, usize, i64),
    /// Keeps a piece from being promoted on a host for some seconds.
    Demote(usize, usize, i64),
    /// Restores the intended configuration.
    Restore,
}

impl World {
    /// Performs an administrator's action on any host.
    pub fn run_admin_action(&mut self, action: AdminAction) {
        self.log(format!("* administrator: {action:?}"));
        match action {
            AdminAction::Edit(resource_index) => {
                self.reset_expected_notifications(Some(resource_index));
                if let Some(spec) = self.resource_mut(resource_index) {
                    spec.edition += 1;
                }
                self.submit_resource(resource_index);
            }
            AdminAction::Tune(resource_index) => {
                self.reset_expected_notifications(Some(resource_index));
                if let Some(spec) = self.resource_mut(resource_index) {
                    spec.level += 1;
                }
                self.submit_resource(resource_index);
            }
            AdminAction::Disable(resource_index, disabled) => {
                self.reset_expected_notifications(Some(resource_index));
                if let Some(spec) = self.resource_mut(resource_index) {
                    spec.disabled = disabled;
                }
                self.submit_resource(resource_index);
            }
            AdminAction::Refresh(resource_index) => {
                self.reset_expected_notifications(Some(resource_index));
                let primitives = self
                    .resource_mut(resource_index)
                    .map(|spec| spec.primitive_ids())
                    .unwrap_or_default();
                for resource in primitives {
                    self.record_cleanup(&resource);
                    let filter = OperationFilter::All;
                    let change = Change::ForgetOperations { resource, node: None, filter };
                    self.submit_change(change);
                }
            }
            AdminAction::Add => {
                let extra = ResourceSpec::new("extra", ResourceKind::Single);
                let edits = ClusterSetup::from_resources(vec![extra], Vec::new()).edits();
                let edits = edits.into_iter().filter(|edit| puts_resource(edit, "extra"));
                self.configure(edits.map(with_is_managed).collect());
            }
            AdminAction::Delete => {
                let has = self.cib().is_some_and(|cib| {
                    cib.config.resources.iter().any(|resource| resource.id() == "extra")
                });
                if has {
                    let (list, id) = (ConfigSection::Resources, "extra".into());
                    self.configure(vec![Edit::Remove { list, id }]);
                }
            }
            AdminAction::Maintenance(on) => {
                self.reset_expected_notifications(None);
                self.set_property("maintenance-mode", &on.to_string());
            }
            AdminAction::Ban(resource_index, host, seconds) => {
                self.ban(resource_index, host, seconds, "")
            }
            AdminAction::Demote(resource_index, host, seconds) => {
                self.ban(resource_index, host, seconds, "role='Promoted'")
            }
            AdminAction::Restore => {
                let count =
                    self.setup.pieces.as_ref().map_or(0, |resources| resources.pieces.len());
                for resource_index in 0..count {
                    if self
                        .resource_mut(resource_index)
                        .is_some_and(|p| std::mem::take(&mut p.disabled))
                    {
                        self.reset_expected_notifications(Some(resource_index));
                    }
                }
                self.configure(self.setup.edits());
                self.set_property("maintenance-mode", "false");
            }
        }
    }

    fn resource_mut(&mut self, resource_index: usize) -> Option<&mut ResourceSpec> {
        self.setup.pieces.as_mut().and_then(|resources| resources.pieces.get_mut(resource_index))
    }

    fn ban(&mut self, resource_index: usize, host: usize, seconds: i64, role: &str) {
        self.reset_expected_notifications(Some(resource_index));
        let until = crate::clock::wall_clock(self.now, 0).0 + seconds;
        let Some(name) = self.resource_mut(resource_index).map(|spec| spec.name()) else { return };
        self.configure(ClusterSetup::constraint_edits(&timed_ban_xml(&name, host, until, role)));
    }

    fn submit_resource(&mut self, resource_index: usize) {
        let Some(name) = self.resource_mut(resource_index).map(|spec| spec.name()) else { return };
        let edits =
            self.setup.edits().into_iter().filter(|edit| puts_resource(edit, &name)).collect();
        self.configure(edits);
    }

    fn configure(&mut self, edits: Vec<Edit>) {
        self.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
    }

    /// Submits a CIB change on any host.
    pub fn submit_change(&mut self, change: Change) {
        if let Some(requester) = self.random_working_host() {
            self.send_request(requester, ClientAction::Admin, ClientRequest::Change(change));
        }
    }

    /// Requests the reboot of `target` on the host `requester`.
    pub fn request_reboot(&mut self, requester: usize, target: usize) {
        self.record_fence_cause(target);
        let (name, goal) = (self.name(target), rota_fencing::FenceGoal::Reboot);
        self.send_request(
            requester,
            ClientAction::Fence(target),
            ClientRequest::Fence { target: name, goal, by: "admin".into() },
        );
    }

    /// Withdraws that request.
    pub fn cancel_fence_request(&mut self, requester: usize, target: usize) {
        self.log(format!("* administrator: {} is not to be fenced after all", self.name(target)));
        self.record_fence_cancellation(target);
        let ask = ClientRequest::CancelFencing { target: self.name(target), by: "admin".into() };
        self.send_request(requester, ClientAction::CancelFencing(target), ask);
    }

    /// Performs a random action, and schedules its reversal if it must not last.
    pub(crate) fn inject_config_change(&mut self) {
        let resources = self.setup.pieces.as_ref().map_or(0, |resources| resources.pieces.len());
        let resource_index = self.rng.index(resources);
        let duration = self.rng.between(SECOND, 30 * SECOND);
        // As with `--wait`.
        self.schedule(SECOND, SimEvent::Client(ClientAction::Wait));
        if self.resource_mut(resource_index).is_some_and(|spec| spec.agent_options.reloads)
            && self.rng.chance(350)
        {
            return self.run_admin_action(AdminAction::Tune(resource_index));
        }
        match self.rng.below(10) {
            0..=2 => self.run_admin_action(AdminAction::Edit(resource_index)),
            3 | 4 => {
                self.run_admin_action(AdminAction::Disable(resource_index, true));
                self.schedule(
                    duration,
                    SimEvent::Admin(AdminAction::Disable(resource_index, false)),
                );
            }
            5 => self.run_admin_action(AdminAction::Refresh(resource_index)),
            6 | 7 => {
                self.run_admin_action(AdminAction::Add);
                self.schedule(duration, SimEvent::Admin(AdminAction::Delete));
            }
            8 => {
                let seconds = i64::try_from(duration / SECOND).unwrap_or(1);
                let host = self.rng.index(self.hosts.len());
                let has_roles =
                    |spec: &mut ResourceSpec| matches!(spec.kind, ResourceKind::Promotable(_));
                match self
                    .resource_mut(resource_index)
                    .is_some_and(|spec| spec.agent_options.reloads && has_roles(spec))
                {
                    true => {
                        self.run_admin_action(AdminAction::Demote(resource_index, host, seconds))
                    }
                    false => self.run_admin_action(AdminAction::Ban(resource_index, host, seconds)),
                }
            }
            _ => {
                self.run_admin_action(AdminAction::Maintenance(true));
                self.schedule(duration, SimEvent::Admin(AdminAction::Maintenance(false)));
            }
        }
    }
}

fn timed_ban_xml(name: &str, host: usize, until: i64, role: &str) -> String {
    let host = crate::client::host_name(host);
    let end = rota_cib::date::format_iso8601(until).unwrap_or_default();
    format!(
        "<rsc_location id='ban-{name}' rsc='{name}'><rule id='ban-{name}-rule' {role} score='-INFINITY' \
         boolean-op='and'><expression id='ban-{name}-node' attribute='#uname' operation='eq' \
         value='{host}'/><date_expression id='ban-{name}-end' operation='lt' end='{end}'/></rule>\
         </rsc_location>"
    )
}

fn puts_resource(edit: &Edit, name: &str) -> bool {
    matches!(edit, Edit::Put { item, .. }
        if matches!(&**item, Item::Resource(resource) if resource.id() == name))
}

/// Adds an explicit `is-managed`, which must not affect other resources.
fn with_is_managed(mut edit: Edit) -> Edit {
    if let Edit::Put { item, .. } = &mut edit
        && let Item::Resource(resource) = &mut **item
    {
        let mut ids = IdGenerator::new(&Config::default());
        set_values(resource.meta_mut(), "extra-managed", &[("is-managed", "true")], &mut ids);
    }
    edit
}
