//! `rota-remoted join`.

use std::io::Read as _;
use std::path::Path;
use std::process::{Command, ExitCode};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use rota_execution::executor::remote::Gateway;
use rota_rpc::remote::{CertifyReply, CertifyRequest};
use rota_settings::{ANY_MEMBER, ConfigDir, JoinToken};
use rota_types::NodeId;
use tonic::{Code, Status};

use crate::identity::Identity;
use crate::link::request_certificate;
use crate::settings::Settings;

/// The timeout of a join request to one member. It exceeds the member's own Raft commit timeout.
const MEMBER_TIMEOUT: Duration = Duration::from_secs(12);

pub struct JoinOptions {
    pub force: bool,
    pub no_start: bool,
}

pub fn run(settings: &Settings, token: &str, options: JoinOptions) -> Result<ExitCode> {
    let (dir, mut token) = (&settings.config_dir, token.to_owned());
    ensure!(
        !ConfigDir::new(dir).is_provisioned(),
        "this host is a cluster member, so it cannot be a remote node"
    );
    ensure!(
        options.force || !Identity::path(dir).exists(),
        "this host has already joined a cluster; add --force to replace that membership"
    );
    if token == "-" {
        token.clear();
        std::io::stdin()
            .read_to_string(&mut token)
            .context("could not read the join token from standard input")?;
    }
    let join_token: JoinToken = token.parse()?;
    // Test the directory first: joining consumes the token even if the identity cannot be saved.
    let test_file = dir.join("remote-identity-trial");
    std::fs::create_dir_all(dir).with_context(|| format!("could not create {}", dir.display()))?;
    rota_host::files::replace_durably(&test_file, &[0; 8_192])?;
    std::fs::remove_file(test_file)?;
    let (key, csr) = rota_settings::Identity::generate_csr()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let reply = runtime.block_on(enroll_with_any_member(&join_token, csr, settings))?;
    let identity = Identity {
        cluster: reply.cluster_name,
        node: reply.name,
        node_id: NodeId(reply.node_id),
        key,
        certificate: reply.certificate_pem,
        ca_certificates: reply.authorities_pem,
        check_port: None,
        gateways: Gateway::decode_list(&reply.gateways).context(
            "could not join: the list of cluster nodes in the cluster's reply is invalid",
        )?,
    };
    identity.write(dir)?;
    println!("This host is the remote node {} of cluster {}.", identity.node, identity.cluster);
    if options.no_start {
        return Ok(ExitCode::SUCCESS);
    }
    if !settings.uses_default_dir() || !Path::new("/run/systemd/system").exists() {
        println!("Start its daemon: rota-remoted --config {} supervise", dir.display());
        return Ok(ExitCode::SUCCESS);
    }
    for verb in ["enable", "restart"] {
        let status = Command::new("systemctl")
            .args([verb, "rota-remoted.service"])
            .status()
            .context("could not run systemctl")?;
        ensure!(
            status.success(),
            "the host has joined, but 'systemctl {verb} rota-remoted' failed"
        );
    }
    Ok(ExitCode::SUCCESS)
}

async fn enroll_with_any_member(
    join_token: &JoinToken,
    csr: Vec<u8>,
    settings: &Settings,
) -> Result<CertifyReply> {
    let request = CertifyRequest { secret: join_token.secret.to_vec(), csr };
    let mut failures = Vec::new();
    for address in &join_token.addresses {
        let addresses = [*address];
        let attempt = request_certificate(
            (&join_token.ca_certificate, ANY_MEMBER),
            (&addresses, settings.bind),
            request.clone(),
        );
        match tokio::time::timeout(MEMBER_TIMEOUT, attempt).await {
            Ok(Ok(reply)) => return Ok(reply),
            Ok(Err(error)) => match error.downcast_ref::<Status>() {
                Some(status) if status.code() == Code::PermissionDenied => {
                    bail!(
                        "the token was refused: it has expired, was used, or is not for a remote node. Run 'rota cluster token --remote NODE' on a member"
                    )
                }
                Some(status) => failures.push(format!("{address}: {}", status.message())),
                None => failures.push(format!("{address}: {error:#}")),
            },
            Err(_) => failures.push(format!("{address}: no answer")),
        }
    }
    bail!("no member could be reached: {}", failures.join("; "))
}
