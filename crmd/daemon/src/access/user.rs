//! Authentication of local clients by their socket credentials.

use std::ffi::CString;

use nix::unistd::{Gid, Group, Uid, User as Account, geteuid, getgrouplist};
use rota_cib::access::{ACTING_USER_KEY, UNRESTRICTED_USERS};
use rota_cib::change::{Author, Change};
use rota_engine::{ClientRequest, Submission};
use rota_types::Text;
use tonic::transport::server::UdsConnectInfo;
use tonic::{Request, Status};

/// Members of this group administer the cluster without being root, as with Pacemaker.
pub const ADMIN_GROUP: &str = "haclient";

/// The user and group id of an ACL user without a system account.
const NO_ACCOUNT_ID: u32 = u32::MAX - 1;

/// An authenticated local user.
#[derive(Clone, Debug)]
pub struct User {
    uid: u32,
    gid: u32,
    pid: Option<i32>,
    /// The user name, or the uid if there is none.
    name: String,
    /// The names of the user's groups; empty for root, to whom no ACL applies.
    groups: Vec<String>,
    /// The user named by the client's `CIB_user`.
    impersonated_user: Option<String>,
}

/// Accepts root, the daemon's own user and members of the administrators' group.
pub fn authenticate<T>(request: &Request<T>, admin_gid: Option<u32>) -> Result<User, Status> {
    let peer =
        request.extensions().get::<UdsConnectInfo>().and_then(|info| info.peer_cred).ok_or_else(
            || Status::permission_denied("could not read the client's socket credentials"),
        )?;
    let (uid, gid) = (peer.uid(), peer.gid());
    let is_in = |group| {
        gid == group || peer.pid().is_some_and(|pid| has_supplementary_group(pid, uid, group))
    };
    if uid == 0 || uid == geteuid().as_raw() || admin_gid.is_some_and(is_in) {
        let (name, groups) = (uid.to_string(), Vec::new());
        let user =
            request.metadata().get_bin(ACTING_USER_KEY).and_then(|value| value.to_bytes().ok());
        let impersonated_user = user.map(|name| String::from_utf8_lossy(&name).into_owned());
        return Ok(User { uid, gid, pid: peer.pid(), name, groups, impersonated_user });
    }
    Err(Status::permission_denied(format!(
        "only root and the group {ADMIN_GROUP} administer the cluster"
    )))
}

impl User {
    /// The user of a system account that may use the admin socket. May block on a directory service.
    pub fn from_account(name: &str) -> Result<Self, Status> {
        let account = Account::from_name(name).map_err(|error| {
            Status::permission_denied(format!("could not look up the user {name:?}: {error}"))
        })?;
        let user = account.map(|account| Self {
            uid: account.uid.as_raw(),
            gid: account.gid.as_raw(),
            pid: None,
            groups: account_groups(&account),
            name: account.name,
            impersonated_user: None,
        });
        user.filter(|it| it.is_root() || it.groups.iter().any(|group| group == ADMIN_GROUP))
            .ok_or_else(|| {
                Status::permission_denied(format!(
                    "this node has no user {name:?} in the group {ADMIN_GROUP}"
                ))
            })
    }

    /// Attributes a request to this user in the history.
    pub fn request(&self, request: ClientRequest) -> Submission {
        match request {
            // A configuration change names its own author.
            ClientRequest::Change(ref change) if change.edits_configuration() => request.into(),
            // Agents write private attributes all the time, and their entries name no user.
            ClientRequest::Private { .. } => request.into(),
            _ => Submission::by_user(request, self.author()),
        }
    }

    /// Resolves the user and group names on a blocking thread, because a directory service may be
    /// slow.
    pub async fn resolve_names(self) -> Self {
        if self.uid == 0 && self.impersonated_user.is_none() {
            return Self { name: "root".to_owned(), ..self };
        }
        let unnamed = Self {
            uid: self.impersonated_user.as_ref().map_or(self.uid, |_| NO_ACCOUNT_ID),
            ..self.clone()
        };
        let resolve = move || {
            Self { name: self.find_name(), groups: self.find_groups(), ..self }
                .apply_impersonation()
        };
        tokio::task::spawn_blocking(resolve).await.unwrap_or(unnamed)
    }

    /// Applies `CIB_user`. As in Pacemaker, only unrestricted callers may use it, so it never adds rights.
    fn apply_impersonation(self) -> Self {
        let may_impersonate = self.is_root() || UNRESTRICTED_USERS.contains(&self.name.as_str());
        let name = self
            .impersonated_user
            .clone()
            .filter(|name| may_impersonate && !UNRESTRICTED_USERS.contains(&name.as_str()));
        let Some(name) = name else { return self };
        let user = Account::from_name(&name)
            .ok()
            .flatten()
            .filter(|user| !user.uid.is_root() && user.uid != geteuid());
        let groups = user.as_ref().map(account_groups).unwrap_or_default();
        let (uid, gid) = user
            .map_or((NO_ACCOUNT_ID, NO_ACCOUNT_ID), |user| (user.uid.as_raw(), user.gid.as_raw()));
        Self { uid, gid, name, groups, ..self }
    }

    /// The name to record as the author of a change.
    pub fn author(&self) -> Text {
        self.name.as_str().into()
    }

    /// Whether this is root or the daemon's own user. No ACL applies to them.
    pub fn is_root(&self) -> bool {
        self.uid == 0 || self.uid == geteuid().as_raw()
    }

    /// Whether this daemon has started the client, as it does for the web UI and the HTTP API.
    pub fn is_child_of_daemon(&self) -> bool {
        let status =
            self.pid.and_then(|pid| std::fs::read_to_string(format!("/proc/{pid}/status")).ok());
        let status = status.unwrap_or_default();
        let parent = status.lines().find_map(|line| line.strip_prefix("PPid:"));
        parent.and_then(|pid| pid.trim().parse().ok()) == Some(std::process::id())
    }

    /// The uid and the primary gid.
    pub const fn uid_and_gid(&self) -> (u32, u32) {
        (self.uid, self.gid)
    }

    /// The user name, or the uid if there is none.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The names of the user's groups.
    pub fn groups(&self) -> &[String] {
        &self.groups
    }

    fn find_name(&self) -> String {
        let user = Account::from_uid(Uid::from_raw(self.uid)).ok().flatten();
        user.map_or_else(|| self.uid.to_string(), |user| user.name)
    }

    fn find_groups(&self) -> Vec<String> {
        let proc_status =
            self.pid.map(|pid| std::fs::read_to_string(format!("/proc/{pid}/status")));
        let mut numbers = vec![self.gid];
        numbers.extend(parse_process_groups(
            &proc_status.and_then(Result::ok).unwrap_or_default(),
            self.uid,
        ));
        let name = |gid| Group::from_gid(Gid::from_raw(gid)).ok().flatten();
        numbers.into_iter().filter_map(name).map(|group| group.name).collect()
    }

    /// Records the user and the originating node in a change.
    pub fn set_change_author(&self, change: &mut Change, node: &str) {
        let author: &mut Author = match change {
            Change::Configure(request) => &mut request.author,
            Change::ReplaceConfig(request) => &mut request.author,
            _ => return,
        };
        author.user = self.author();
        author.origin = node.into();
    }
}

fn account_groups(account: &Account) -> Vec<String> {
    let name = CString::new(account.name.as_str()).ok();
    let ids = name.and_then(|name| getgrouplist(&name, account.gid).ok());
    ids.into_iter().flatten().filter_map(|id| Some(Group::from_gid(id).ok()??.name)).collect()
}

fn has_supplementary_group(pid: i32, uid: u32, group: u32) -> bool {
    std::fs::read_to_string(format!("/proc/{pid}/status"))
        .is_ok_and(|proc_status| has_group(&proc_status, uid, group))
}

fn has_group(proc_status: &str, uid: u32, group: u32) -> bool {
    parse_process_groups(proc_status, uid).contains(&group)
}

/// Parses `/proc/PID/status`. The uid is compared because the pid may have been reused.
fn parse_process_groups(proc_status: &str, uid: u32) -> Vec<u32> {
    let numbers = |name: &str| {
        let line = proc_status.lines().find_map(|line| line.strip_prefix(name));
        line.unwrap_or_default().split_whitespace().filter_map(|word| word.parse::<u32>().ok())
    };
    // The `Uid:` line lists the real, effective, saved and file system uids; compare the effective one.
    match numbers("Uid:").nth(1) == Some(uid) {
        true => numbers("Groups:").collect(),
        false => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::has_group;

    #[test]
    fn a_supplementary_group_grants_access() {
        let proc_status = "Name:\trota\nUid:\t1000\t1001\t1000\t1000\nGid:\t100\t100\t100\t100\n\
                      Groups:\t27 105 \nVmPeak:\t105 kB\n";
        assert!(has_group(proc_status, 1001, 105));
        assert!(!has_group(proc_status, 1001, 106), "not in it");
        assert!(!has_group(proc_status, 1000, 105), "another user has the number now");
        assert!(!has_group("", 1001, 105));
    }
}
