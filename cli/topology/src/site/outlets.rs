//! Checks the hosts' PDU outlets. With a wrong or missing one, a running host would count as fenced.

use std::collections::BTreeMap;

use super::Host;
use crate::error::SpannedError;
use crate::spec::SpecDocument;

/// The separators of `pcmk_host_map`.
const SEPARATORS: [char; 4] = [';', ':', '=', ','];

pub(super) fn check(spec: &SpecDocument, hosts: &[Host]) -> Result<(), SpannedError> {
    check_second_pdu(spec, hosts)?;
    let has_second_pdu = spec.pdu.as_ref().is_some_and(|pdu| pdu.second_address.is_some());
    let mut owners = BTreeMap::new();
    for host in hosts {
        let raw = &spec.hosts[&host.role];
        for (outlet, list, is_on_second_pdu) in [
            (&host.outlet, &raw.outlets, false),
            (&host.second_outlet, &raw.second_outlets, has_second_pdu),
        ] {
            let (Some(outlet), Some(list)) = (outlet, list) else { continue };
            if outlet.contains(SEPARATORS) {
                let problem = format!("'{outlet}' is not a valid outlet");
                let remedy = "write one number or name for each host; a second power supply goes into \
                     'second-outlets'";
                return Err(SpannedError::new(list.span(), problem, remedy));
            }
            let key = (is_on_second_pdu, outlet.to_lowercase());
            if let Some(other) = owners.insert(key, &host.name) {
                let problem =
                    format!("'outlet {outlet}' is given twice, to {other} and {}", host.name);
                let remedy = "give each power supply an outlet of its own; for a second PDU, set \
                     'second-address' in [pdu]";
                return Err(SpannedError::new(list.span(), problem, remedy));
            }
        }
    }
    Ok(())
}

fn check_second_pdu(spec: &SpecDocument, hosts: &[Host]) -> Result<(), SpannedError> {
    let Some(pdu) = &spec.pdu else { return Ok(()) };
    let Some(address) = &pdu.second_address else { return Ok(()) };
    let (problem, remedy) = if address.get_ref().eq_ignore_ascii_case(&pdu.address) {
        (
            "'second-address' is the same as 'address'",
            "correct it, or remove it if there is one PDU",
        )
    } else if hosts.iter().all(|host| host.second_outlet.is_none()) {
        ("no host has an outlet on the second PDU", "add 'second-outlets' to the hosts' lines")
    } else {
        return Ok(());
    };
    Err(SpannedError::new(address.span(), problem, remedy))
}
