//! An encrypted datagram is accepted once, unmodified, and only by its recipient on its link.

use std::collections::BTreeSet;

use proptest::prelude::*;
use rota_membership_net::crypto::{Decryptor, Encryptor, OVERHEAD, RejectReason};
use rota_membership_net::{Key, Keys};
use rota_types::{BootId, Incarnation, LinkId, NodeId, StartId};

const LINK: LinkId = LinkId(1);

/// A key set whose first key is the current one.
fn keys(bytes: &[u8]) -> Keys {
    let key = |&byte: &u8| Key::new([byte; 32]);
    Keys { current: key(&bytes[0]), older: bytes[1..].iter().map(key).collect() }
}

fn make_incarnation(start: u32) -> Incarnation {
    Incarnation { boot: BootId(11), start: StartId(start) }
}

fn new_encryptor(start: u32, key: u8) -> Encryptor {
    Encryptor::new(NodeId(1), make_incarnation(start), [3; 12], &keys(&[key]))
}

/// Node 2, which listens to node 1.
fn new_decryptor(key: &[u8]) -> Decryptor {
    let mut decryptor = Decryptor::new(NodeId(2), &keys(key));
    decryptor.set_peers(BTreeSet::from([NodeId(1)]));
    decryptor
}

fn encrypt(encryptor: &mut Encryptor, plain: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    assert!(encryptor.seal(NodeId(2), LINK, &mut out, |out| out.extend_from_slice(plain)));
    out
}

fn decrypt(
    decryptor: &mut Decryptor,
    link: LinkId,
    datagram: &[u8],
) -> Result<Vec<u8>, RejectReason> {
    decryptor.open(link, &mut datagram.to_vec()).map(|opened| opened.plain.to_vec())
}

proptest! {
    #[test]
    fn datagram_decrypts_only_once(plain in proptest::collection::vec(any::<u8>(), 0..1000)) {
        let datagram = encrypt(&mut new_encryptor(1, 7), &plain);
        prop_assert_eq!(datagram.len(), plain.len() + OVERHEAD);
        let mut decryptor = new_decryptor(&[7]);
        prop_assert_eq!(decrypt(&mut decryptor, LINK, &datagram), Ok(plain));
        prop_assert_eq!(decrypt(&mut decryptor, LINK, &datagram), Err(RejectReason::Replayed));
    }

    #[test]
    fn a_datagram_with_any_changed_bit_is_rejected(bit in 0usize..(100 + OVERHEAD) * 8) {
        let mut datagram = encrypt(&mut new_encryptor(1, 7), &[42; 100]);
        datagram[bit / 8] ^= 1 << (bit % 8);
        prop_assert!(decrypt(&mut new_decryptor(&[7]), LINK, &datagram).is_err());
    }

    #[test]
    fn truncation_and_extension_are_detected(cut in 0usize..100 + OVERHEAD, extra in 1usize..200) {
        let datagram = encrypt(&mut new_encryptor(1, 7), &[42; 100]);
        prop_assert!(decrypt(&mut new_decryptor(&[7]), LINK, &datagram[..cut]).is_err());
        let longer = [datagram, vec![0; extra]].concat();
        prop_assert!(decrypt(&mut new_decryptor(&[7]), LINK, &longer).is_err());
    }

    #[test]
    fn random_bytes_are_refused(bytes in proptest::collection::vec(any::<u8>(), 0..1600)) {
        prop_assert!(decrypt(&mut new_decryptor(&[7]), LINK, &bytes).is_err());
    }

    #[test]
    fn random_payload_with_a_valid_header_fails_authentication(
        tail in proptest::collection::vec(any::<u8>(), 16..1300),
    ) {
        let datagram = [&encrypt(&mut new_encryptor(1, 7), &[])[..OVERHEAD - 16], &tail].concat();
        prop_assert_eq!(decrypt(&mut new_decryptor(&[7]), LINK, &datagram), Err(RejectReason::Key));
    }

    /// Whatever the network does to the order, nothing passes twice, and what is at most 63 behind
    /// the newest passes.
    #[test]
    fn replay_window_handles_reordering(picks in proptest::collection::vec(0usize..200, 1..400)) {
        let mut encryptor = new_encryptor(1, 7);
        let all: Vec<_> = (0u8..200).map(|n| encrypt(&mut encryptor, &[n])).collect();
        let mut decryptor = new_decryptor(&[7]);
        let (mut passed, mut newest) = (BTreeSet::new(), 0);
        for pick in picks {
            let fits = !passed.contains(&pick) && pick + 64 > newest;
            prop_assert_eq!(decrypt(&mut decryptor, LINK, &all[pick]).is_ok(), fits);
            if fits {
                passed.insert(pick);
                newest = newest.max(pick);
            }
        }
    }
}

#[test]
fn a_datagram_with_the_wrong_link_receiver_or_sender_is_rejected() {
    let datagram = encrypt(&mut new_encryptor(1, 7), b"hello");
    assert_eq!(
        decrypt(&mut new_decryptor(&[7]), LinkId(0), &datagram),
        Err(RejectReason::Misdirected)
    );
    let mut third = Decryptor::new(NodeId(3), &keys(&[7]));
    third.set_peers(BTreeSet::from([NodeId(1)]));
    assert_eq!(decrypt(&mut third, LINK, &datagram), Err(RejectReason::Misdirected));
    let mut deaf = Decryptor::new(NodeId(2), &keys(&[7]));
    assert_eq!(decrypt(&mut deaf, LINK, &datagram), Err(RejectReason::Stranger));
}

#[test]
fn key_of_another_cluster_is_rejected() {
    let datagram = encrypt(&mut new_encryptor(1, 8), b"hello");
    assert_eq!(decrypt(&mut new_decryptor(&[7]), LINK, &datagram), Err(RejectReason::Key));
}

#[test]
fn older_keys_are_accepted_until_removed() {
    let (mut encryptor, mut decryptor) = (new_encryptor(1, 7), new_decryptor(&[8, 7]));
    assert!(decrypt(&mut decryptor, LINK, &encrypt(&mut encryptor, b"old")).is_ok());
    encryptor.rekey(&keys(&[8]));
    assert!(decrypt(&mut decryptor, LINK, &encrypt(&mut encryptor, b"new")).is_ok());
    decryptor.rekey(&keys(&[8]));
    assert!(decrypt(&mut decryptor, LINK, &encrypt(&mut encryptor, b"new")).is_ok());
    encryptor.rekey(&keys(&[7]));
    assert_eq!(
        decrypt(&mut decryptor, LINK, &encrypt(&mut encryptor, b"old")),
        Err(RejectReason::Key)
    );
}

#[test]
fn a_restarted_sender_is_not_mistaken_for_a_replay() {
    let mut decryptor = new_decryptor(&[7]);
    let mut before = new_encryptor(1, 7);
    for _ in 0..1000 {
        assert!(decrypt(&mut decryptor, LINK, &encrypt(&mut before, b"x")).is_ok());
    }
    assert!(decrypt(&mut decryptor, LINK, &encrypt(&mut new_encryptor(2, 7), b"x")).is_ok());
}

#[test]
fn equal_plaintexts_have_different_ciphertexts() {
    let mut encryptor = new_encryptor(1, 7);
    let datagrams: BTreeSet<_> = (0..100).map(|_| encrypt(&mut encryptor, b"same")).collect();
    let tails: BTreeSet<_> = datagrams.iter().map(|d| d[OVERHEAD - 16..].to_vec()).collect();
    assert_eq!(tails.len(), 100);
}

#[test]
fn oversized_payload_is_refused() {
    let mut out = Vec::new();
    let long = [0; 1400];
    assert!(
        !new_encryptor(1, 7).seal(NodeId(2), LINK, &mut out, |out| out.extend_from_slice(&long))
    );
}

#[test]
fn a_key_is_not_printed() {
    assert!(!format!("{:?}", keys(&[0xab])).contains("171"));
}
