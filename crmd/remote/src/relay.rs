//! Passes the connections of agents' tools on to the gateway, which decides what they may do.

use std::time::Duration;

use rota_executor::remote::Gateway;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::watch;

use crate::link::GatewayTransport;

/// How long an agent's tool waits for a gateway, so that a monitor survives a gateway change.
const GATEWAY_TIMEOUT: Duration = Duration::from_secs(9);

const RETRY_DELAY: Duration = Duration::from_millis(100);

/// The gateway of the present session.
pub type CurrentGateway = watch::Receiver<Option<Gateway>>;

pub async fn serve(listener: UnixListener, link: GatewayTransport, current: CurrentGateway) {
    loop {
        match listener.accept().await {
            Ok((tool, _)) => drop(tokio::spawn(relay(tool, link.clone(), current.clone()))),
            Err(_) => tokio::time::sleep(RETRY_DELAY).await,
        }
    }
}

async fn relay(mut tool: UnixStream, link: GatewayTransport, mut current: CurrentGateway) {
    let connect = async {
        loop {
            let gateway = current.wait_for(Option::is_some).await.ok()?.clone()?;
            tokio::select! {
                opened = link.open(&gateway) => match opened {
                    Ok(connection) => return Some(connection),
                    Err(_) => tokio::time::sleep(RETRY_DELAY).await,
                },
                _ = current.changed() => {}
            }
        }
    };
    let Ok(Some(mut gateway)) = tokio::time::timeout(GATEWAY_TIMEOUT, connect).await else {
        return;
    };
    // Close on a gateway change: tools retry a broken read, but would hang on a frozen gateway.
    tokio::select! {
        _ = tokio::io::copy_bidirectional(&mut tool, &mut gateway) => {}
        _ = current.changed() => {}
    }
}
