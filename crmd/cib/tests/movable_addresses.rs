//! `move-on-suspicion` is accepted only where running twice is harmless.

use rota_cib::validate::{movable_addresses, validate};
use rota_cib::xml;

const OPT_IN: &str = "<meta_attributes id='ID-meta'><nvpair id='ID-moves' name='move-on-suspicion' value='true'/></meta_attributes>";

const OTHERS: &str = "<primitive id='fs' class='ocf' provider='heartbeat' type='Filesystem'/>\
    <clone id='proxies'><primitive id='proxy' class='systemd' type='haproxy'/></clone>\
    <clone id='dbs'><meta_attributes id='m'><nvpair id='p' name='promotable' value='true'/></meta_attributes>\
    <primitive id='db' class='ocf' provider='heartbeat' type='pgsql'/></clone>";

fn opted_in(id: &str, agent: &str) -> String {
    format!(
        "<primitive id='{id}' class='ocf' provider='heartbeat' type='{agent}'>{}</primitive>",
        OPT_IN.replace("ID", id)
    )
}

/// Whether `vip` may move, and whether validation objects to the attribute.
fn judge(resources: &str, constraints: &str) -> (bool, bool) {
    let document = format!(
        "<cib validate-with='none'><configuration><resources>{resources}{OTHERS}</resources>\
         <constraints>{constraints}</constraints></configuration></cib>"
    );
    let config = xml::read(document.as_bytes()).unwrap().config;
    let is_refused =
        validate(&config).iter().any(|it| it.to_string().contains("move-on-suspicion"));
    (movable_addresses(&config).contains("vip"), is_refused)
}

#[test]
fn an_address_may_follow_a_plain_clone_or_another_movable_address() {
    let addresses = opted_in("vip", "IPaddr2") + &opted_in("vip6", "IPv6addr");
    for constraint in [
        "",
        "<rsc_colocation id='c' rsc='vip' with-rsc='proxies' score='INFINITY'/>",
        "<rsc_colocation id='c' rsc='vip6' with-rsc='vip' score='INFINITY'/>",
        "<rsc_order id='o' first='proxies' then='vip'/>",
        "<rsc_order id='o' first='vip' then='proxies' kind='Optional'/>",
    ] {
        assert_eq!(judge(&addresses, constraint), (true, false), "{constraint}");
    }
}

#[test]
fn an_address_that_is_tied_to_storage_or_a_promotion_is_refused() {
    for constraint in [
        "<rsc_order id='o' first='vip' then='fs'/>",
        "<rsc_order id='o' first='dbs' first-action='promote' then='vip'/>",
        "<rsc_colocation id='c' rsc='vip' with-rsc='dbs' with-rsc-role='Promoted' score='INFINITY'/>",
        "<rsc_colocation id='c' rsc='fs' with-rsc='vip' score='INFINITY'/>",
        "<rsc_order id='o'><resource_set id='s'><resource_ref id='vip'/><resource_ref id='fs'/></resource_set></rsc_order>",
    ] {
        assert_eq!(judge(&opted_in("vip", "IPaddr2"), constraint), (false, true), "{constraint}");
    }
}

#[test]
fn anything_but_an_ungrouped_address_is_refused() {
    let address = opted_in("vip", "IPaddr2");
    for resources in [
        opted_in("vip", "Filesystem"),
        format!("<group id='g'>{address}</group>"),
        format!("<clone id='k'>{address}</clone>"),
    ] {
        assert_eq!(judge(&resources, ""), (false, true), "{resources}");
    }
}

#[test]
fn a_policy_that_keeps_or_strands_the_duplicate_is_refused() {
    for policy in ["stop_start", "stop_only", "stop_unexpected", "block"] {
        let pair =
            format!("<nvpair id='a' name='multiple-active' value='{policy}'/></meta_attributes>");
        let address = opted_in("vip", "IPaddr2").replace("</meta_attributes>", &pair);
        assert_eq!(
            judge(&address, ""),
            (policy == "stop_start", policy != "stop_start"),
            "{policy}"
        );
    }
}
