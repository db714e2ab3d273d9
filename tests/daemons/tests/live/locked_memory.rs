//! The daemon must not wait for a disk to load one of its pages.

use std::fs;

use rota_test_programs::skip;

use super::Cluster;

#[test]
fn the_whole_program_is_resident_but_unused_memory_is_not() {
    const CAP_IPC_LOCK: u64 = 1 << 14;
    let status = fs::read_to_string("/proc/self/status").unwrap();
    let capabilities = status.lines().find_map(|line| line.strip_prefix("CapEff:")).unwrap();
    if u64::from_str_radix(capabilities.trim(), 16).unwrap() & CAP_IPC_LOCK == 0 {
        return skip::unsupported("locking memory needs CAP_IPC_LOCK");
    }
    let Some(cluster) = Cluster::start() else { return };
    let smaps = fs::read_to_string(format!("/proc/{}/smaps", cluster.daemon_pid())).unwrap();
    let (mut mapping, mut size_kib, mut code_files, mut untouched_kib) = ("", 0, 0, 0);
    for line in smaps.lines() {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let is_code = mapping.contains(" r-xp ") && mapping.contains('/');
        match fields[..] {
            ["Size:", kib, _] => size_kib = kib.parse().unwrap(),
            ["Rss:", kib, _] if is_code => {
                assert_eq!(kib.parse(), Ok(size_kib), "{mapping}");
                code_files += 1;
            }
            ["Rss:", kib, _] if mapping.contains(" rw-p ") => {
                untouched_kib += size_kib - kib.parse::<u64>().unwrap()
            }
            ["VmFlags:", ..] if is_code => assert!(fields.contains(&"lo"), "{mapping}"),
            [first, ..] if !first.ends_with(':') => mapping = line,
            _ => {}
        }
    }
    assert!(code_files >= 2, "the program and libc were not found: {smaps}");
    assert!(untouched_kib > 4_096, "the stacks were populated: {smaps}");
}
