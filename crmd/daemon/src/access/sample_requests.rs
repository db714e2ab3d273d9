//! Requests for the tests of permissions.

use std::time::Duration;

use rota_cib::change::NewValue;
use rota_protocol::api_token::{ApiToken, ApiTokenChange, NewApiToken};
use rota_protocol::cluster_settings::ClusterSetting;
use rota_protocol::command::CommandRecord;
use rota_protocol::entry::{ConfirmStopped, DampenedWrite};
use rota_protocol::keys::KeySet;
use rota_protocol::links::LinkChangeRequest;
use rota_protocol::quorum_device::{DeviceKey, DeviceStore, NewDeviceStore, QuorumDevice};
use rota_protocol::remote::RemoteEvent;
use rota_protocol::request::ClientRequest;
use rota_types::{NodeId, WallTime};

/// Requests that need permission to write the whole CIB.
pub fn administrative() -> Vec<ClientRequest> {
    let delay = Duration::from_secs(1);
    let token = NewApiToken { name: "t".into(), user: None, valid_seconds: 1, read_only: true };
    let mut requests = vec![
        ClientRequest::Private { node: "n1".into(), name: "a".into(), value: NewValue::Unset },
        ClientRequest::Dampened(DampenedWrite {
            name: "a".into(),
            delay,
            sets_delay: true,
            write: None,
        }),
        ClientRequest::Remove { node: "n1".into(), keys: None },
        ClientRequest::Links(LinkChangeRequest::Remove(1)),
        ClientRequest::DetectionTime(None),
        ClientRequest::ChangeSetting(ClusterSetting::Name("c".into())),
        ClientRequest::Finalize,
        ClientRequest::Leave,
        ClientRequest::ApiToken(ApiTokenChange::Revoke("t".into())),
        ClientRequest::ConfirmStopped(ConfirmStopped {
            resource: "db".into(),
            node: "r1".into(),
            by: "root".into(),
        }),
        ClientRequest::QuorumDevice(None),
        ClientRequest::CreateJoinToken(delay),
        ClientRequest::CreateRemoteToken("r1".into(), delay),
        ClientRequest::RotateKeys,
        ClientRequest::CreateApiToken(token),
        ClientRequest::AddQuorumDevice(NewDeviceStore::Disk("/dev/shared".into())),
    ];
    let fencing = |action| ClientRequest::from_fence_action("n1".into(), action).unwrap();
    requests.extend(["off", "on", "reboot", "cancel", "confirm", "unblock"].map(fencing));
    requests
}

/// Requests that only the daemon may make.
pub fn daemon_only() -> Vec<ClientRequest> {
    let (digest, expires) = ([0; 32], WallTime(1));
    let keys = Box::new(KeySet { link: digest, authority: "a".into(), authority_key: "k".into() });
    let token = ApiToken::new("t".into(), "root".into(), digest, expires);
    let store = DeviceStore::Disk("/dev/shared".into());
    let device = QuorumDevice::new(DeviceKey::new(digest), [NodeId(1), NodeId(2)], store);
    let record = CommandRecord {
        id: 1,
        user: "root".into(),
        token: None,
        client: None,
        line: "rota".into(),
        result: None,
    };
    vec![
        ClientRequest::Token { digest, expires },
        ClientRequest::Admit { digest, name: "n9".into(), links: Vec::new(), witness: false },
        ClientRequest::Remove { node: "n1".into(), keys: Some(keys.clone()) },
        ClientRequest::Rekey(keys),
        ClientRequest::Remote(RemoteEvent::TokenCreated { node: NodeId(1), digest, seconds: 1 }),
        ClientRequest::ApiToken(ApiTokenChange::Create(token)),
        ClientRequest::QuorumDevice(Some(Box::new(device))),
        ClientRequest::RecordCommand(Box::new(record)),
        ClientRequest::WaitIdle,
    ]
}
