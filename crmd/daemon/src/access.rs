//! ACL enforcement for every local client and web UI user.

#[cfg(test)]
pub mod sample_requests;
pub mod user;

use std::sync::Arc;

use rota_cib::access::{
    Rights, keep_hidden_members, new_secret_reference, redact_element, redaction,
};
use rota_cib::change::{Change, ChangeError, Lifetime, apply_live, new_duplicate_ids};
use rota_cib::dom::Element;
use rota_cib::{Cib, xml};
use rota_protocol::request::{ClientRequest, Permission};
use tonic::Status;

use crate::access::user::User;
use crate::inputs::InputSender;
use crate::rpc::{run_blocking, shutting_down_error};
use rota_host::clock::now;

/// The permission that a request needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequiredPermission {
    /// No permission is needed up front: the reply is filtered, and changes are checked element by element.
    PerElement,
    /// Read access to the whole CIB.
    ReadAll,
    /// Write access to the whole CIB, as for fencing, shutdown and adding nodes.
    Administer,
}

impl RequiredPermission {
    /// The permission that a client needs to submit this request. Fails if only the daemon may make it.
    pub fn for_request(request: &ClientRequest) -> Result<Self, Status> {
        match request.permission() {
            Permission::PerElement => Ok(Self::PerElement),
            Permission::Administer => Ok(Self::Administer),
            Permission::Daemon => Err(Status::permission_denied(format!(
                "only rotad itself may submit a request to {}",
                request.audit_text()
            ))),
        }
    }

    fn check(self, rights: &Rights, cib: &Cib) -> Result<(), Status> {
        let (is_allowed, action): (fn(&Rights, &Element) -> bool, _) = match self {
            Self::PerElement => return Ok(()),
            Self::ReadAll => (Rights::can_read_all, "read the whole CIB"),
            Self::Administer => (Rights::can_write_all, "write the whole CIB"),
        };
        if is_allowed(rights, &to_xml_tree(cib)?) {
            return Ok(());
        }
        Err(Status::permission_denied(format!(
            "this request requires permission to {action}; 'rota acl' shows the roles"
        )))
    }
}

/// The permissions of one user. Without `rights`, no ACL applies.
pub struct UserAccess {
    rights: Option<Rights>,
    is_root: bool,
}

impl UserAccess {
    /// The permissions of the unauthenticated metrics port, which may read everything except passwords.
    pub const ANONYMOUS: Self = Self { rights: None, is_root: false };

    /// The permissions of root and of the daemon itself.
    pub const ROOT: Self = Self { rights: None, is_root: true };

    /// The user's permissions under the current ACLs; `None` during shutdown.
    pub async fn for_user(inputs: &InputSender, user: &User) -> Option<Self> {
        if user.is_root() {
            return Some(Self::ROOT);
        }
        let (user, groups) = (user.name().to_owned(), user.groups().to_vec());
        let rights_in = move |config: &rota_cib::Config| Rights::for_user(config, &user, &groups);
        let rights = inputs.query(move |node| rights_in(&node.state().cib.config)).await?;
        Some(Self { rights, is_root: false })
    }

    /// Whether fence device passwords are shown.
    pub const fn may_read_passwords(&self) -> bool {
        self.is_root
    }

    /// Whether the user can write nothing back, so that every secret can be redacted.
    pub fn is_read_only(&self) -> bool {
        self.rights.as_ref().is_some_and(Rights::is_read_only)
    }

    /// The part of a CIB that the user may read. Fails if that is nothing.
    pub fn readable_cib(&self, mut cib: Arc<Cib>) -> Result<Arc<Cib>, Status> {
        if !self.is_root {
            redaction::redact(&mut Arc::make_mut(&mut cib).config);
        }
        let Some(rights) = &self.rights else { return Ok(cib) };
        let mut document = to_xml_tree(&cib)?;
        if rights.is_read_only() {
            redact_element(&mut document);
        }
        visible_part(rights, &document).map(Arc::new)
    }

    /// Fails unless the user has the permission.
    pub async fn require(
        &self,
        inputs: &InputSender,
        permission: RequiredPermission,
    ) -> Result<(), Status> {
        if permission == RequiredPermission::PerElement {
            return Ok(());
        }
        let Some(rights) = self.rights.clone() else { return Ok(()) };
        let cib = inputs.query(|node| Arc::clone(&node.state().cib)).await;
        let cib = cib.ok_or_else(shutting_down_error)?;
        run_blocking(move || permission.check(&rights, &cib)).await
    }

    /// Calls [`Self::authorize_change_of`] with the current CIB.
    pub async fn authorize_change(
        &self,
        inputs: &InputSender,
        change: &mut Change,
    ) -> Result<(), Status> {
        let cib = inputs.query(|node| Arc::clone(&node.state().cib)).await;
        self.authorize_change_of(cib.ok_or_else(shutting_down_error)?, inputs, change).await
    }

    /// Authorizes a change, and ties it to the version of `cib`, which it is checked against. Passwords
    /// and group members that are hidden from the user are preserved. Duplicate ids are rejected
    /// for every user.
    pub async fn authorize_change_of(
        &self,
        cib: Arc<Cib>,
        inputs: &InputSender,
        change: &mut Change,
    ) -> Result<(), Status> {
        if !edits_configuration(change) && self.rights.is_none() {
            return Ok(());
        }
        if self.rights.is_some() && has_effects_outside_cib(inputs, change).await {
            self.require(inputs, RequiredPermission::Administer).await?;
        }
        redaction::restore_secrets(change, &cib.config)
            .map_err(|unknown| Status::failed_precondition(unknown.to_string()))?;
        let version = cib.header.version;
        let (rights, mut proposed) = (self.rights.clone(), change.clone());
        let is_restricted = rights.is_some();
        let check = move || {
            let restricted = rights
                .map(|rights| to_xml_tree(&cib).map(|before| (rights, before)))
                .transpose()?;
            // A user without read access cannot have based the change on existing groups.
            if let Some(Ok(visible_part)) =
                restricted.as_ref().map(|(rights, before)| visible_part(rights, before))
            {
                keep_hidden_members(&mut proposed, &cib.config, &visible_part.config);
            }
            let duplicate_ids = new_duplicate_ids(&cib, &proposed);
            if !duplicate_ids.is_empty() {
                return Err(Status::failed_precondition(
                    ChangeError::Invalid(duplicate_ids).to_string(),
                ));
            }
            if let Some(exposed) = redaction::secret_exposed_by(&mut proposed, &cib) {
                return Err(Status::failed_precondition(exposed.to_string()));
            }
            let Some((rights, before)) = restricted else { return Ok(proposed) };
            let mut after = Cib::clone(&cib);
            apply_live(&mut after, &proposed, now().wall)
                .map_err(|refused| Status::failed_precondition(refused.to_string()))?;
            let checked = rights.check(&before, &to_xml_tree(&after)?);
            checked.map_err(|forbidden| Status::permission_denied(forbidden.to_string()))?;
            if let Some(id) = new_secret_reference(&cib.config, &after.config)
                && !rights.can_write_all(&before)
            {
                return Err(Status::permission_denied(format!(
                    "{id}: a new reference to a secret requires permission to write the whole CIB"
                )));
            }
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
    let visible_part = rights.filter_readable(document).ok_or_else(|| {
        Status::permission_denied(
            "your ACL roles do not grant read access to the cluster configuration",
        )
    })?;
    xml::read_allowing_duplicate_ids(visible_part.text().as_bytes()).map_err(|error| {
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
async fn has_effects_outside_cib(inputs: &InputSender, change: &Change) -> bool {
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
    // The query fails only during daemon shutdown, when the change would fail anyway.
    is_outside_cib.await.unwrap_or(true)
}

fn to_xml_tree(cib: &Cib) -> Result<Element, Status> {
    Element::from_xml(&xml::write(cib)).map_err(|error| Status::internal(error.to_string()))
}

#[cfg(test)]
mod tests {
    use tonic::Code;

    use super::*;

    const CIB: &str = "<cib><configuration><crm_config>
        <cluster_property_set id='cib-bootstrap-options'><nvpair id='p' name='enable-acl' value='true'/>
        </cluster_property_set></crm_config><nodes/><resources/><constraints/><acls>
        <acl_role id='read'><acl_permission id='r' kind='read' xpath='/cib'/></acl_role>
        <acl_role id='write'><acl_permission id='w' kind='write' xpath='/cib'/></acl_role>
        <acl_target id='reader'><role id='read'/></acl_target>
        <acl_target id='writer'><role id='write'/></acl_target>
        </acls></configuration></cib>";

    fn authorize(user: &str, request: &ClientRequest) -> Result<(), Code> {
        let cib = xml::read(CIB.as_bytes()).unwrap();
        let rights = Rights::for_user(&cib.config, user, &[]).unwrap();
        let permission = RequiredPermission::for_request(request);
        permission.and_then(|it| it.check(&rights, &cib)).map_err(|status| status.code())
    }

    #[test]
    fn a_read_only_user_cannot_submit_administrative_requests() {
        for request in sample_requests::administrative() {
            assert_eq!(authorize("reader", &request), Err(Code::PermissionDenied), "{request:?}");
            assert_eq!(authorize("writer", &request), Ok(()), "{request:?}");
        }
    }

    #[test]
    fn no_client_can_submit_the_requests_of_the_daemon() {
        for request in sample_requests::daemon_only() {
            let refusal = RequiredPermission::for_request(&request).unwrap_err();
            assert_eq!(refusal.code(), Code::PermissionDenied, "{request:?}");
        }
    }
}
