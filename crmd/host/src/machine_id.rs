//! Identifies the hardware, so that booting a copied disk elsewhere is not taken for a reboot.
//!
//! A virtual machine keeps its identity on another hypervisor; the platform must ensure that only
//! one copy runs.

use std::fs;
use std::path::Path;

use rota_types::MachineDigest;
use sha2::{Digest, Sha256};

/// The files under `/sys` that identify the hardware, in order of preference. Some are readable only by root.
const ID_FILES: [&str; 4] = [
    "class/dmi/id/product_uuid",
    "class/dmi/id/board_serial",
    "firmware/devicetree/base/serial-number",
    "hypervisor/uuid",
];

/// The machine id derived from `sys` (`/sys`); 0 if there is none.
pub fn machine_id(sys: &Path) -> MachineDigest {
    let named = ID_FILES.iter().find_map(|name| read_identifier(&sys.join(name)));
    let Some(name) = named.or_else(|| lowest_mac(&sys.join("class/net"))) else {
        return MachineDigest(0);
    };
    let digest = Sha256::digest(name.as_bytes());
    MachineDigest(u16::from_be_bytes([digest[0], digest[1]]).max(1))
}

/// Vendor placeholders that identify no machine. The last two are one UUID in both byte orders.
const PLACEHOLDERS: [&str; 6] = [
    "default",
    "not ",
    "none",
    "o.e.m",
    "03000200-0400-0500-0006-000700080009",
    "00020003-0004-0005-0006-000700080009",
];

/// Reads an identifier, ignoring placeholders.
fn read_identifier(path: &Path) -> Option<String> {
    let text = fs::read_to_string(path).ok()?;
    let text = text.trim_matches(|c: char| c.is_whitespace() || c == '\0').to_lowercase();
    let distinct =
        text.chars().filter(|c| c.is_alphanumeric()).collect::<std::collections::BTreeSet<_>>();
    let is_placeholder = PLACEHOLDERS.iter().any(|word| text.contains(word));
    (distinct.len() > 2 && !is_placeholder).then_some(text)
}

/// The lowest MAC address of a physical interface. Those of virtual interfaces change.
fn lowest_mac(net: &Path) -> Option<String> {
    let interfaces = fs::read_dir(net).ok()?.flatten().map(|entry| entry.path());
    interfaces
        .filter(|interface| interface.join("device").exists())
        .filter_map(|c| read_identifier(&c.join("address")))
        .min()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A `/sys` with these files.
    fn fake_sysfs(files: &[(&str, &str)]) -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        for (path, content) in files {
            let path = root.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content).unwrap();
        }
        root
    }

    fn machine_id_for(files: &[(&str, &str)]) -> MachineDigest {
        machine_id(fake_sysfs(files).path())
    }

    #[test]
    fn the_product_uuid_identifies_a_machine() {
        let uuid = "class/dmi/id/product_uuid";
        let one = machine_id_for(&[(uuid, "4c4c4544-0042-3510-8052-b4c04f4d3132\n")]);
        assert_eq!(one, machine_id_for(&[(uuid, "4C4C4544-0042-3510-8052-B4C04F4D3132")]));
        assert_ne!(one, machine_id_for(&[(uuid, "4c4c4544-0042-3510-8052-b4c04f4d3133\n")]));
    }

    #[test]
    fn placeholder_hardware_ids_are_ignored() {
        for placeholder in [
            "",
            "Not Specified",
            "Default string",
            "00000000-0000-0000",
            "FFFFFFFF-FFFF",
            "03000200-0400-0500-0006-000700080009",
        ] {
            assert_eq!(
                machine_id_for(&[("class/dmi/id/product_uuid", placeholder)]),
                MachineDigest(0),
                "{placeholder:?}"
            );
        }
    }

    #[test]
    fn only_physical_interfaces_identify_a_machine() {
        let veth = ("class/net/eth0/address", "6e:11:22:33:44:55");
        assert_eq!(machine_id_for(&[veth]), MachineDigest(0));
        assert_ne!(
            machine_id_for(&[veth, ("class/net/eth0/device/vendor", "0x8086")]),
            MachineDigest(0)
        );
    }
}
