//! ACL enforcement for every local client and web UI user.

pub mod user;

use std::sync::Arc;

use rota_access::{Rights, keep_hidden_members, veil};
use rota_cib::change::{Change, Lifetime, Refused, apply_live, doubled};
use rota_cib::{Cib, xml};
use rota_tree::Element;
use tonic::Status;

use crate::access::user::User;
use crate::inputs::Inputs;
use crate::rpc::{run_blocking, shutting_down};
use rota_host::clock::now;

/// The permission that a request needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// None in advance: the reply is filtered, and changes are checked individually.
    Part,
    /// Read access to the whole CIB.
    SeeAll,
    /// Write access to the whole CIB, as for fencing, shutdown and adding nodes.
    Administer,
}

/// The permissions of one user. Without `rights`, no ACL applies.
pub struct Access {
    rights: Option<Rights>,
    is_root: bool,
}

impl Access {
    /// For the unauthenticated, read-only metrics port: everything except passwords.
    pub const ANONYMOUS: Self = Self { rights: None, is_root: false };

    /// The user's permissions under the current ACLs; `None` during shutdown.
    pub async fn of(inputs: &Inputs, user: &User) -> Option<Self> {
        if user.is_root() {
            return Some(Self { rights: None, is_root: true });
        }
        let (user, groups) = (user.name().to_owned(), user.groups().to_vec());
        let rights_in = move |config: &rota_cib::Config| Rights::of(config, &user, &groups);
        let rights = inputs.query(move |node| rights_in(&node.state().cib.config)).await?;
        Some(Self { rights, is_root: false })
    }

    /// Whether fence device passwords are shown.
    pub const fn sees_passwords(&self) -> bool {
        self.is_root
    }

    /// The part of a CIB that the user may read. Fails if that is nothing.
    pub fn visible(&self, mut cib: Arc<Cib>) -> Result<Arc<Cib>, Status> {
        if !self.is_root {
            veil::hide(&mut Arc::make_mut(&mut cib).config);
        }
        let Some(rights) = &self.rights else { return Ok(cib) };
        visible_part(rights, &tree(&cib)?).map(Arc::new)
    }

    /// Fails unless the user has the permission.
    pub async fn require(&self, inputs: &Inputs, need: Need) -> Result<(), Status> {
        let (is_allowed, what): (fn(&Rights, &Element) -> bool, _) = match need {
            Need::Part => return Ok(()),
            Need::SeeAll => (Rights::see_all, "read the whole CIB"),
            Need::Administer => (Rights::change_all, "write the whole CIB"),
        };
        let Some(rights) = self.rights.clone() else { return Ok(()) };
        let cib = inputs.query(|node| Arc::clone(&node.state().cib)).await;
        let cib = cib.ok_or_else(shutting_down)?;
        if run_blocking(move || Ok(is_allowed(&rights, &tree(&cib)?))).await? {
            return Ok(());
        }
        Err(Status::permission_denied(format!(
            "this request requires permission to {what}; 'rota acl' shows the roles"
        )))
    }

    /// Authorizes a change, and ties it to the CIB version that it was checked against. Passwords
    /// and group members that are hidden from the user are preserved. Duplicate ids are rejected
    /// for every user.
    pub async fn change(&self, inputs: &Inputs, change: &mut Change) -> Result<(), Status> {
        if !edits_configuration(change) && self.rights.is_none() {
            return Ok(());
        }
        if self.rights.is_some() && has_effects_outside_cib(inputs, change).await {
            self.require(inputs, Need::Administer).await?;
        }
        let cib = inputs.query(|node| Arc::clone(&node.state().cib)).await;
        let cib = cib.ok_or_else(shutting_down)?;
        veil::lift(change, &cib.config)
            .map_err(|unknown| Status::failed_precondition(unknown.to_string()))?;
        let version = cib.header.version;
        let (rights, mut proposed) = (self.rights.clone(), change.clone());
        let is_restricted = rights.is_some();
        let check = move || {
            let restricted =
                rights.map(|rights| tree(&cib).map(|before| (rights, before))).transpose()?;
            // A user without read access cannot have based the change on existing groups.
            if let Some(Ok(visible_part)) =
                restricted.as_ref().map(|(rights, before)| visible_part(rights, before))
            {
                keep_hidden_members(&mut proposed, &cib.config, &visible_part.config);
            }
            let doubled = doubled(&cib, &proposed);
            if !doubled.is_empty() {
                return Err(Status::failed_precondition(Refused::Invalid(doubled).to_string()));
            }
            if let Some(exposed) = veil::exposed_by(&mut proposed, &cib) {
                return Err(Status::failed_precondition(exposed.to_string()));
            }
            let Some((rights, before)) = restricted else { return Ok(proposed) };
            let mut after = Cib::clone(&cib);
            apply_live(&mut after, &proposed, now().wall)
                .map_err(|refused| Status::failed_precondition(refused.to_string()))?;
            let checked = rights.check(&before, &tree(&after)?);
            checked.map_err(|forbidden| Status::permission_denied(forbidden.to_string()))?;
            Ok(proposed)
        };
        *change = run_blocking(check).await?;
        match change {
            Change::Configure(proposed) if is_restricted => {
                proposed.base = proposed.base.or(Some(version))
            }
            Change::ReplaceConfig(proposed) if is_restricted => {
                proposed.base = proposed.base.or(Some(version))
            }
            _ => {}
        }
        Ok(())
    }
}

fn visible_part(rights: &Rights, document: &Element) -> Result<Cib, Status> {
    let visible_part = rights.visible(document).ok_or_else(|| {
        Status::permission_denied(
            "your ACL roles do not grant read access to the cluster configuration",
        )
    })?;
    xml::read_known(visible_part.text().as_bytes()).map_err(|error| {
        Status::permission_denied(format!(
            "the part of the CIB that your roles can read is incomplete ({error}); grant read \
             access to the enclosing elements"
        ))
    })
}

fn edits_configuration(change: &Change) -> bool {
    match change {
        Change::Configure(_) | Change::ReplaceConfig(_) => true,
        Change::SetAttribute(proposed) => proposed.lifetime == Lifetime::Forever,
        _ => false,
    }
}

/// Whether a change has effects that a CIB diff does not show: on the version, or on private or
/// dampened attributes.
async fn has_effects_outside_cib(inputs: &Inputs, change: &Change) -> bool {
    let name = match change {
        Change::RaiseAdminEpoch(_) | Change::Leader { .. } => return true,
        Change::SetAttribute(proposed) => proposed.name.clone(),
        _ => return false,
    };
    let is_outside_cib = inputs.query(move |node| {
        let state = node.state();
        state.dampened.contains_key(&name)
            || state.private.values().any(|known| known.contains_key(&name))
    });
    // During shutdown the change fails anyway.
    is_outside_cib.await.unwrap_or(true)
}

fn tree(cib: &Cib) -> Result<Element, Status> {
    Element::from_xml(&xml::write(cib)).map_err(|error| Status::internal(error.to_string()))
}
