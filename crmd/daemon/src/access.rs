//! Access rules, enforced: the one place through which everybody goes who asks at this host.

use std::sync::Arc;

use rota_access::{Rights, keep_hidden_members, veil};
use rota_cib::change::{Change, Lifetime, Refused, apply_live, doubled};
use rota_cib::{Cib, xml};
use rota_tree::Element;
use tonic::Status;

use crate::node_loop::{Inputs, now};
use crate::who::Who;

/// What a request needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// Its answer holds no more than they may see, and what it changes is checked by itself.
    Part,
    /// They must be allowed to see all.
    SeeAll,
    /// They must be allowed to change all, as whoever fences, stops and lets in.
    Administer,
}

/// What somebody may do; all, if there are no rights that bind them.
pub struct Access {
    rights: Option<Rights>,
    is_root: bool,
}

impl Access {
    /// What the settings open to everybody: all but passwords, and only to be read.
    pub const OF_ALL: Self = Self { rights: None, is_root: false };

    /// What the present rules say of somebody; none when the daemon ends.
    pub async fn of(inputs: &Inputs, who: &Who) -> Option<Self> {
        if who.is_root() {
            return Some(Self { rights: None, is_root: true });
        }
        let (user, groups) = (who.name().to_owned(), who.groups().to_vec());
        let look = move |config: &rota_cib::Config| Rights::of(config, &user, &groups);
        let rights = inputs.look(move |node, _| look(&node.state().cib.config)).await?;
        Some(Self { rights, is_root: false })
    }

    /// Whether passwords of fence devices are shown to them.
    pub const fn sees_passwords(&self) -> bool {
        self.is_root
    }

    /// What they may see of a CIB.
    ///
    /// # Errors
    /// When that is nothing.
    pub fn visible(&self, mut cib: Arc<Cib>) -> Result<Arc<Cib>, Status> {
        if !self.is_root {
            veil::hide(&mut Arc::make_mut(&mut cib).config);
        }
        let Some(rights) = &self.rights else { return Ok(cib) };
        seen(rights, &tree(&cib)?).map(Arc::new)
    }

    /// Checks that they may do what a request needs.
    ///
    /// # Errors
    /// When they may not.
    pub async fn has(&self, inputs: &Inputs, need: Need) -> Result<(), Status> {
        let (may, what): (fn(&Rights, &Element) -> bool, _) = match need {
            Need::Part => return Ok(()),
            Need::SeeAll => (Rights::see_all, "see everything"),
            Need::Administer => (Rights::change_all, "change everything"),
        };
        let Some(rights) = self.rights.clone() else { return Ok(()) };
        let cib = inputs.look(|node, _| Arc::clone(&node.state().cib)).await;
        let cib = cib.ok_or_else(|| Status::unavailable("the daemon is about to end"))?;
        if aside(move || Ok(may(&rights, &tree(&cib)?))).await? {
            return Ok(());
        }
        Err(Status::permission_denied(format!(
            "this is for those who may {what}; 'rota acl' shows the roles"
        )))
    }

    /// Checks a change, and ties it to the configuration that it was checked on. Passwords and members of
    /// groups that were hidden from whoever made it stay as they are. No id may come to stand twice, whoever asks.
    ///
    /// # Errors
    /// When they may not make it, or nobody could.
    pub async fn change(&self, inputs: &Inputs, change: &mut Change) -> Result<(), Status> {
        if !is_of_configuration(change) && self.rights.is_none() {
            return Ok(());
        }
        if self.rights.is_some() && is_beside_document(inputs, change).await {
            self.has(inputs, Need::Administer).await?;
        }
        let cib = inputs.look(|node, _| Arc::clone(&node.state().cib)).await;
        let cib = cib.ok_or_else(|| Status::unavailable("the daemon is about to end"))?;
        veil::lift(change, &cib.config)
            .map_err(|unknown| Status::failed_precondition(unknown.to_string()))?;
        let version = cib.header.version;
        let (rights, mut asked) = (self.rights.clone(), change.clone());
        let is_bound = rights.is_some();
        let check = move || {
            let bound =
                rights.map(|rights| tree(&cib).map(|before| (rights, before))).transpose()?;
            // Whoever sees nothing has made the change of nothing that is there.
            if let Some(Ok(seen)) = bound.as_ref().map(|(rights, before)| seen(rights, before)) {
                keep_hidden_members(&mut asked, &cib.config, &seen.config);
            }
            let doubled = doubled(&cib, &asked);
            if !doubled.is_empty() {
                return Err(Status::failed_precondition(Refused::Invalid(doubled).to_string()));
            }
            if let Some(exposed) = veil::exposed_by(&mut asked, &cib) {
                return Err(Status::failed_precondition(exposed.to_string()));
            }
            let Some((rights, before)) = bound else { return Ok(asked) };
            let mut after = Cib::clone(&cib);
            apply_live(&mut after, &asked, now().wall)
                .map_err(|refused| Status::failed_precondition(refused.to_string()))?;
            let checked = rights.check(&before, &tree(&after)?);
            checked.map_err(|forbidden| Status::permission_denied(forbidden.to_string()))?;
            Ok(asked)
        };
        *change = aside(check).await?;
        match change {
            Change::Configure(asked) if is_bound => asked.base = asked.base.or(Some(version)),
            Change::ReplaceConfig(asked) if is_bound => asked.base = asked.base.or(Some(version)),
            _ => {}
        }
        Ok(())
    }
}

fn seen(rights: &Rights, document: &Element) -> Result<Cib, Status> {
    let seen = rights.visible(document).ok_or_else(|| {
        Status::permission_denied("your roles do not let you see anything of the cluster")
    })?;
    xml::read_known(seen.text().as_bytes()).map_err(|error| {
        Status::permission_denied(format!(
            "what your roles let you see makes no whole ({error}); let them read the elements \
             around it, too"
        ))
    })
}

/// Whether a change may bring something into what people configure.
fn is_of_configuration(change: &Change) -> bool {
    match change {
        Change::Configure(_) | Change::ReplaceConfig(_) => true,
        Change::SetAttribute(asked) => asked.lifetime == Lifetime::Forever,
        _ => false,
    }
}

/// Whether a change has effects that no comparison of documents shows: on the version, which decides whose
/// edits are stale, on private attributes, by which agents elect a primary, and on delayed ones.
async fn is_beside_document(inputs: &Inputs, change: &Change) -> bool {
    let name = match change {
        Change::RaiseAdminEpoch(_) | Change::Leader { .. } => return true,
        Change::SetAttribute(asked) => asked.name.clone(),
        _ => return false,
    };
    let is_kept_aside = inputs.look(move |node, _| {
        let state = node.state();
        state.dampened.contains_key(&name)
            || state.private.values().any(|known| known.contains_key(&name))
    });
    // Nothing is changed any more when the daemon ends.
    is_kept_aside.await.unwrap_or(true)
}

/// Does what takes a while with thousands of resources: the thread of those who ask carries the letters
/// of peers, too.
///
/// # Errors
/// Those of the work.
pub async fn aside<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Status> + Send + 'static,
) -> Result<T, Status> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|error| Status::internal(error.to_string()))?
}

fn tree(cib: &Cib) -> Result<Element, Status> {
    Element::parse(&xml::write(cib)).map_err(Status::internal)
}
