//! Configuration changes that administrators make during faults, in `--rough` runs.

use rota_cib::Config;
use rota_cib::change::{Change, Configure, Edit, Item, List, OperationFilter};
use rota_cib::fresh::Ids;
use rota_cib::nvset::set_values;
use rota_node::Ask;

use crate::client::Step;
use crate::clock::SECOND;
use crate::pieces::{Kind, Piece};
use crate::setup::Setup;
use crate::world::{What, World};

/// An administrator's action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deed {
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
    pub fn administer(&mut self, deed: Deed) {
        self.tell(format!("* administrator: {deed:?}"));
        match deed {
            Deed::Edit(place) => {
                self.expect_anew(Some(place));
                if let Some(piece) = self.piece(place) {
                    piece.edition += 1;
                }
                self.put_piece(place);
            }
            Deed::Tune(place) => {
                self.expect_anew(Some(place));
                if let Some(piece) = self.piece(place) {
                    piece.level += 1;
                }
                self.put_piece(place);
            }
            Deed::Disable(place, disabled) => {
                self.expect_anew(Some(place));
                if let Some(piece) = self.piece(place) {
                    piece.disabled = disabled;
                }
                self.put_piece(place);
            }
            Deed::Refresh(place) => {
                self.expect_anew(Some(place));
                let leaves = self.piece(place).map(|piece| piece.leaves()).unwrap_or_default();
                for resource in leaves {
                    self.was_cleaned_up(&resource);
                    let filter = OperationFilter::All;
                    let change = Change::ForgetOperations { resource, node: None, filter };
                    self.change(change);
                }
            }
            Deed::Add => {
                let extra = Piece::plain("extra", Kind::Single);
                let edits = Setup::of_pieces(vec![extra], Vec::new()).edits();
                let edits = edits.into_iter().filter(|edit| puts(edit, "extra"));
                self.configure(edits.map(managed).collect());
            }
            Deed::Delete => {
                let has = self.cib().is_some_and(|cib| {
                    cib.config.resources.iter().any(|resource| resource.id() == "extra")
                });
                if has {
                    let (list, id) = (List::Resources, "extra".into());
                    self.configure(vec![Edit::Remove { list, id }]);
                }
            }
            Deed::Maintenance(on) => {
                self.expect_anew(None);
                self.set_property("maintenance-mode", &on.to_string());
            }
            Deed::Ban(place, host, seconds) => self.ban(place, host, seconds, ""),
            Deed::Demote(place, host, seconds) => self.ban(place, host, seconds, "role='Promoted'"),
            Deed::Restore => {
                let count = self.setup.pieces.as_ref().map_or(0, |pieces| pieces.pieces.len());
                for place in 0..count {
                    if self.piece(place).is_some_and(|p| std::mem::take(&mut p.disabled)) {
                        self.expect_anew(Some(place));
                    }
                }
                self.configure(self.setup.edits());
                self.set_property("maintenance-mode", "false");
            }
        }
    }

    fn piece(&mut self, place: usize) -> Option<&mut Piece> {
        self.setup.pieces.as_mut().and_then(|pieces| pieces.pieces.get_mut(place))
    }

    fn ban(&mut self, place: usize, host: usize, seconds: i64, role: &str) {
        self.expect_anew(Some(place));
        let until = crate::clock::wall(self.now, 0).0 + seconds;
        let Some(name) = self.piece(place).map(|piece| piece.name()) else { return };
        self.configure(Setup::constraint(&ban(&name, host, until, role)));
    }

    fn put_piece(&mut self, place: usize) {
        let Some(name) = self.piece(place).map(|piece| piece.name()) else { return };
        let edits = self.setup.edits().into_iter().filter(|edit| puts(edit, &name)).collect();
        self.configure(edits);
    }

    fn configure(&mut self, edits: Vec<Edit>) {
        self.change(Change::Configure(Configure { edits, ..Configure::default() }));
    }

    /// Submits a CIB change on any host.
    pub fn change(&mut self, change: Change) {
        if let Some(some) = self.some_working() {
            self.ask(some, Step::Admin, Ask::Change(change));
        }
    }

    /// Requests the reboot of `target` on the host `at`.
    pub fn client_asks_to_reboot(&mut self, at: usize, target: usize) {
        self.trouble(target);
        let (name, wish) = (self.name(target), rota_fencing::Wish::Reboot);
        self.ask(at, Step::Fence(target), Ask::Fence { target: name, wish, by: "admin".into() });
    }

    /// Withdraws that request.
    pub fn client_takes_back(&mut self, at: usize, target: usize) {
        self.tell(format!("* administrator: {} is not to be fenced after all", self.name(target)));
        self.asked_to_take_back(target);
        let ask = Ask::TakeBack { target: self.name(target), by: "admin".into() };
        self.ask(at, Step::TakeBack(target), ask);
    }

    /// Performs a random action, and schedules its reversal if it must not last.
    pub(crate) fn strike_configuration(&mut self) {
        let pieces = self.setup.pieces.as_ref().map_or(0, |pieces| pieces.pieces.len());
        let place = self.rng.index(pieces);
        let span = self.rng.between(SECOND, 30 * SECOND);
        // As with `--wait`.
        self.later(SECOND, What::Client(Step::Wait));
        if self.piece(place).is_some_and(|piece| piece.habits.reloads) && self.rng.chance(350) {
            return self.administer(Deed::Tune(place));
        }
        match self.rng.below(10) {
            0..=2 => self.administer(Deed::Edit(place)),
            3 | 4 => {
                self.administer(Deed::Disable(place, true));
                self.later(span, What::Admin(Deed::Disable(place, false)));
            }
            5 => self.administer(Deed::Refresh(place)),
            6 | 7 => {
                self.administer(Deed::Add);
                self.later(span, What::Admin(Deed::Delete));
            }
            8 => {
                let seconds = i64::try_from(span / SECOND).unwrap_or(1);
                let host = self.rng.index(self.hosts.len());
                let has_roles = |piece: &mut Piece| matches!(piece.kind, Kind::Promotable(_));
                match self
                    .piece(place)
                    .is_some_and(|piece| piece.habits.reloads && has_roles(piece))
                {
                    true => self.administer(Deed::Demote(place, host, seconds)),
                    false => self.administer(Deed::Ban(place, host, seconds)),
                }
            }
            _ => {
                self.administer(Deed::Maintenance(true));
                self.later(span, What::Admin(Deed::Maintenance(false)));
            }
        }
    }
}

fn ban(name: &str, host: usize, until: i64, role: &str) -> String {
    let host = crate::client::name_of(host);
    let end = rota_cib::date::iso(until).unwrap_or_default();
    format!(
        "<rsc_location id='ban-{name}' rsc='{name}'><rule id='ban-{name}-rule' {role} score='-INFINITY' \
         boolean-op='and'><expression id='ban-{name}-node' attribute='#uname' operation='eq' \
         value='{host}'/><date_expression id='ban-{name}-end' operation='lt' end='{end}'/></rule>\
         </rsc_location>"
    )
}

fn puts(edit: &Edit, name: &str) -> bool {
    matches!(edit, Edit::Put { item, .. }
        if matches!(&**item, Item::Resource(resource) if resource.id() == name))
}

/// Adds an explicit `is-managed`, which must not affect other resources.
fn managed(mut edit: Edit) -> Edit {
    if let Edit::Put { item, .. } = &mut edit
        && let Item::Resource(resource) = &mut **item
    {
        let mut ids = Ids::new(&Config::default());
        set_values(resource.meta_mut(), "extra-managed", &[("is-managed", "true")], &mut ids);
    }
    edit
}
