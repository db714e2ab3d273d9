//! Checks whether the BMC account may reset the system. The allowed reset types do not show this.

use serde_json::Value;
use tokio::time::timeout_at;

use super::client::Client;

/// The privilege that the DMTF registry requires for a POST to a ComputerSystem.
const STANDARD: &str = "ConfigureComponents";

/// The iLO privilege for power control, which is granted per account regardless of the role.
const ILO: &str = "VirtualPowerAndResetPriv";

impl Client {
    /// Whether the account may reset; `None` if the BMC does not show it.
    pub(super) async fn may_reset(&mut self) -> Option<bool> {
        timeout_at(self.optional_request_deadline(), self.read_privilege()).await.ok()?
    }

    async fn read_privilege(&mut self) -> Option<bool> {
        let account = self.find_own_account().await?;
        let of_vendor = |vendor| account["Oem"][vendor]["Privileges"][ILO].as_bool();
        if let Some(granted) = of_vendor("Hpe").or_else(|| of_vendor("Hp")) {
            return Some(granted);
        }
        match account["RoleId"].as_str() {
            Some("Administrator" | "Operator") => Some(true),
            Some("ReadOnly" | "NoAccess") => Some(false),
            // A custom role that lacks the standard privilege is inconclusive: it may have a vendor-specific one.
            _ => {
                let role = self.follow_link(&account["Links"]["Role"]).await?;
                role["AssignedPrivileges"]
                    .as_array()?
                    .iter()
                    .any(|one| one == STANDARD)
                    .then_some(true)
            }
        }
    }

    async fn find_own_account(&mut self) -> Option<Value> {
        let root = self.read_optional(&format!("{}/", self.options.service_root)).await?;
        let service = self.follow_link(&root["AccountService"]).await?;
        for path in self.members(service["Accounts"]["@odata.id"].as_str()?).await.ok()? {
            // Other users' accounts may be forbidden.
            let account = self.read_optional(&path).await.unwrap_or_default();
            if account["UserName"] == self.options.user {
                return Some(account);
            }
            if !self.is_authenticated && self.session.is_none() {
                // More 401s could count towards a lockout.
                break;
            }
        }
        None
    }

    async fn follow_link(&mut self, link: &Value) -> Option<Value> {
        self.read_optional(link["@odata.id"].as_str()?).await
    }
}
