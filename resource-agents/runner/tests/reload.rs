//! Metadata decides which parameters are reloadable, and which action reloads them.

use rota_runner::Action;

use crate::common::{RunnerFixture, request};

#[tokio::test]
async fn the_reload_contract_follows_the_ocf_version() {
    for (version, advertised, called, fixed) in [
        ("<version>1.0</version>", "reload", "reload", Some("id")),
        ("", "reload", "reload", Some("id")),
        ("<version>1.0</version>", "start", "reload-agent", None),
        ("<version>1.1</version>", "reload", "reload-agent", None),
        ("<version>1.1</version>", "reload reload-agent", "reload-agent", Some("id plain")),
        ("<version>1.0</version>", "reload reload-agent", "reload-agent", Some("id plain")),
    ] {
        let actions: String =
            advertised.split(' ').map(|name| format!("<action name='{name}'/>")).collect();
        let xml = format!(
            "<resource-agent name='a' version='2.0'>{version}<parameters>\
             <parameter name='id' unique='1'/><parameter name='plain'/>\
             <parameter name='marked' reloadable='1'/></parameters>\
             <actions>{actions}</actions></resource-agent>"
        );
        let fixture = RunnerFixture::new();
        fixture.install_agent(
            "a",
            &format!("[ $1 = meta-data ] && echo \"{xml}\" || echo $1 >> calls"),
        );
        let (runner, reload) = (fixture.runner(), request("ocf:test:a", "r", Action::ReloadAgent));
        runner.run(reload.clone()).await;
        assert_eq!(fixture.read("calls").trim(), called, "{xml}");

        let metadata = runner.metadata(&reload.agent).await.unwrap();
        let found = metadata.restart_parameters().map(|names| names.collect::<Vec<_>>().join(" "));
        assert_eq!(found.as_deref(), fixed, "{xml}");
        assert_eq!(metadata.is_reloadable("plain"), called == "reload", "{xml}");
    }
}
