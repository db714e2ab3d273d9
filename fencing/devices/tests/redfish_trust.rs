//! Tests which servers the Redfish client sends the password to, and how it handles servers that hang or send invalid
//! responses.

use std::time::{Duration, Instant};

use rota_fencing_devices::redfish::server::{Behaviour, PowerBackend, RequestFault};
use rota_fencing_devices::{Action, Params, Registry, Reply, redfish};
use rota_test_programs::skip;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use crate::common::redfish::{
    params_for_port, run, run_with_timeout, serve, serve_plain, serve_self_signed, serve_with_name,
    with_fault_sequence, with_permanent_fault,
};
use crate::common::{expect_refused, expect_verified_off, with_params};

#[tokio::test]
async fn untrusted_certificate_is_refused_before_the_password_is_sent() {
    let idrac = serve(Behaviour::default()).await;
    let fingerprint = idrac.params.get("tls_fingerprint").unwrap().to_owned();
    let pinned = |fingerprint: &str| {
        with_params(idrac.unpinned_params.clone(), &[("tls_fingerprint", fingerprint)])
    };
    let another = pinned(&"0".repeat(64));
    for (params, why) in [
        (&idrac.unpinned_params, "its issuer is unknown on this host"),
        (&another, "fingerprint differs"),
    ] {
        let reply = run(params, Action::Off).await;
        assert!(expect_refused(&reply).contains(why), "{reply}");
        // The message contains the fingerprint to pin.
        let (_, shown) = expect_refused(&reply).split_once("fingerprint is ").unwrap();
        let shown = shown.split_once(": ").unwrap().0;
        assert_eq!(shown.replace(':', "").to_lowercase(), fingerprint);
        assert_eq!(run(&pinned(shown), Action::Status).await, Reply::On);
    }
    assert_eq!(idrac.bmc.log().strangers, 0);
    assert_eq!(
        run(&with_params(idrac.unpinned_params, &[("ssl_insecure", "1")]), Action::Status).await,
        Reply::On
    );
}

#[tokio::test]
async fn ca_file_checks_the_host_name_and_a_pin_does_not() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("ca.pem");
    let with_ca = |params: Params| with_params(params, &[("tls_ca_file", file.to_str().unwrap())]);
    for name in ["127.0.0.1", "idrac-17.example"] {
        let signed = serve_with_name(name, PowerBackend::Memory(true), Behaviour::default()).await;
        for idrac in [signed, serve_self_signed(name).await] {
            std::fs::write(&file, &idrac.ca_pem).unwrap();
            let reply = run(&with_ca(idrac.unpinned_params.clone()), Action::Status).await;
            match name {
                "127.0.0.1" => assert_eq!(reply, Reply::On),
                other => assert!(expect_refused(&reply).contains(other), "{reply}"),
            }
            assert_eq!(run(&idrac.params, Action::Status).await, Reply::On);
        }
    }
    let reply =
        run(&with_params(params_for_port(9), &[("tls_ca_file", "/nowhere.pem")]), Action::Status)
            .await;
    assert!(expect_refused(&reply).contains("tls_ca_file /nowhere.pem"), "{reply}");
}

#[tokio::test]
async fn plain_http_must_be_enabled_explicitly() {
    let (_bmc, params) = serve_plain(Behaviour::default()).await;
    for other in [("ssl", "0"), ("ssl_insecure", "1")] {
        let untested_from = with_params(params.clone(), &[("plain_http", "0"), other]);
        let reply = run(&untested_from, Action::Status).await;
        assert!(expect_refused(&reply).ends_with("does not speak TLS on this port"), "{reply}");
    }
    assert_eq!(run(&params, Action::Status).await, Reply::On);
}

#[tokio::test]
async fn a_redirect_is_followed_within_the_bmc_and_nowhere_else() {
    let inside =
        serve(with_fault_sequence("GET", [RequestFault::SentTo("/redfish/v1/".into())])).await;
    assert_eq!(run(&inside.params, Action::Status).await, Reply::On);
    let circle =
        serve(with_permanent_fault("GET", RequestFault::SentTo("/redfish/v1/".into()))).await;
    assert!(
        expect_refused(&run(&circle.params, Action::Status).await)
            .ends_with("sent too many redirects")
    );
    let other_server = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let location = format!("https://{}/redfish/v1/", other_server.local_addr().unwrap());
    let outside = serve(with_permanent_fault("GET", RequestFault::SentTo(location.clone()))).await;
    let reply = run(&outside.params, Action::Off).await;
    assert!(
        expect_refused(&reply).contains(&format!("redirects to {location}, which is not followed")),
        "{reply}"
    );
    let visit = std::future::poll_fn(|context| other_server.poll_accept(context).map(drop));
    let accepted = tokio::time::timeout(Duration::ZERO, visit).await;
    assert!(accepted.is_err(), "somebody came");
}

async fn assert_bad_response_handled(fault: RequestFault, why: &str) {
    let idrac = serve(with_fault_sequence("GET", [fault.clone()])).await;
    expect_verified_off(&run(&idrac.params, Action::Off).await);
    let idrac = serve(with_permanent_fault("GET", fault)).await;
    let reply = run(&with_params(idrac.params, &[("login_timeout", "1")]), Action::Off).await;
    assert!(matches!(&reply, Reply::Unreachable { why: w } if w.ends_with(why)), "{reply}");
}

#[tokio::test]
async fn bad_response_is_retried_and_reported_if_it_persists() {
    tokio::join!(
        assert_bad_response_handled(
            RequestFault::BrokenOff,
            "closed the connection during its response"
        ),
        assert_bad_response_handled(
            RequestFault::Endless,
            "sent a response that exceeds the size limit"
        ),
        assert_bad_response_handled(
            RequestFault::Says("{\"Power"),
            "sent a response that is not JSON"
        ),
    );
}

/// A server that answers every connection with these bytes and keeps it open.
async fn spawn_fixed_reply_server(response: &'static [u8]) -> Params {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let params = params_for_port(listener.local_addr().unwrap().port());
    tokio::spawn(async move {
        let mut open = Vec::new();
        while let Ok((mut stream, _)) = listener.accept().await {
            let _ = stream.read(&mut [0; 4096]).await;
            let _ = stream.write_all(response).await;
            open.push(stream);
        }
    });
    params
}

async fn assert_times_out(params: Params, stage: &str) {
    let began = Instant::now();
    let reply = run_with_timeout(1000, &params, Action::Off).await;
    assert!(matches!(&reply, Reply::TimedOut { why } if why.ends_with(stage)), "{reply}");
    // Fail well before the deadline, so that another node can try.
    let short_timeout = with_params(params, &[("login_timeout", "1")]);
    let reply = run_with_timeout(600_000, &short_timeout, Action::Off).await;
    assert!(matches!(&reply, Reply::Unreachable { why } if why.ends_with(stage)), "{reply}");
    assert!(began.elapsed() < Duration::from_secs(60), "{:?}", began.elapsed());
}

#[tokio::test]
async fn a_server_that_accepts_and_never_answers_costs_no_more_than_the_deadline() {
    let plain = with_params(spawn_fixed_reply_server(b"").await, &[("plain_http", "1")]);
    tokio::join!(
        assert_times_out(spawn_fixed_reply_server(b"").await, "a TLS handshake"),
        assert_times_out(plain, "an answer")
    );
}

#[tokio::test]
async fn non_http_server_is_unreachable() {
    for response in
        [b"SSH-2.0-OpenSSH_9.2\r\n".as_slice(), b"HTTP/1.1 200 OK\r\nContent-Length: x\r\n\r\n"]
    {
        let params = [("plain_http", "1"), ("login_timeout", "1")];
        let reply =
            run(&with_params(spawn_fixed_reply_server(response).await, &params), Action::Status)
                .await;
        assert!(
            matches!(&reply, Reply::Unreachable { why } if why.contains("not HTTP")),
            "{reply}"
        );
    }
}

#[tokio::test]
async fn echoed_password_is_redacted() {
    let echo =
        RequestFault::Refused(400, "Bad", "operpass (b3BlcjpvcGVycGFzcw==) is\na bad password");
    let idrac = serve(with_permanent_fault("POST", echo)).await;
    let reply = run(&idrac.params, Action::Off).await;
    assert!(expect_refused(&reply).contains("400 (Bad: *** (***) is a bad password)"), "{reply}");
    assert!(!format!("{:?}", idrac.params).contains("operpass"));
}

#[tokio::test]
async fn invalid_redfish_parameters_are_rejected() {
    let good = [("ip", "bmc"), ("username", "u"), ("password", "p")];
    assert_eq!(redfish::validate_params(&Params::from(good)), Ok(()));
    let fingerprint = "0".repeat(64);
    let bad: [&[(&str, &str)]; 13] = [
        &[("ip", "")],
        &[("ip", "https://bmc/")],
        &[("username", "")],
        &[("username", "a:b")],
        &[("password", "")],
        &[("passwd_script", "/bin/true")],
        &[("ipport", "70000")],
        &[("auth", "digest")],
        &[("systems_uri", "System.Embedded.1")],
        &[("tls_fingerprint", "12:34")],
        &[("tls_fingerprint", &fingerprint), ("ssl_insecure", "1")],
        &[("plain_http", "1"), ("tls_fingerprint", &fingerprint)],
        &[("pasword", "x")],
    ];
    for pairs in bad {
        assert!(
            redfish::validate_params(&with_params(Params::from(good), pairs)).is_err(),
            "{pairs:?}"
        );
    }
}

#[tokio::test]
async fn all_fence_redfish_parameters_are_accepted() {
    let registry = Registry::default();
    let Ok(theirs) = registry.agent_metadata("fence_redfish").await else {
        skip::missing("fence_redfish is not installed");
        return;
    };
    let ours = registry.agent_metadata(redfish::NAME).await.unwrap();
    let names = theirs.parameters.iter().map(|parameter| parameter.name.as_str());
    let missing: Vec<&str> = names.filter(|name| ours.parameter(name).is_none()).collect();
    // These two are for interactive use.
    assert_eq!(missing, ["version", "help"]);
    assert!(registry.list_agents().iter().any(|name| name == redfish::NAME));
}
