//! Every number that bounds something here, with its reason.

use std::time::Duration;

/// Output kept of an agent; the largest meta-data of the field has about 40 KiB.
pub(crate) const OUTPUT_BYTES_MAX: usize = 256 * 1024;

/// How long an agent may take to describe itself. Python starts slowly on a busy host.
pub(crate) const METADATA_TIMEOUT: Duration = Duration::from_secs(30);

/// Bytes of an agent's words that are told on in a reply.
pub(crate) const WORDS_BYTES_MAX: usize = 300;

/// Names this close to a known one are taken for misspelt.
pub(crate) const MISSPELT_DISTANCE_MAX: usize = 2;

/// A BMC answers within a few milliseconds on a LAN; a lost packet should not cost more than this.
pub(crate) const RETRY_FIRST: Duration = Duration::from_millis(250);

/// Slow BMCs need more than a second; waiting longer than this helps none.
pub(crate) const RETRY_MAX: Duration = Duration::from_secs(2);

/// Transmissions of one handshake message before the handshake begins anew.
pub(crate) const HANDSHAKE_SENDS: u32 = 3;

/// Transmissions of one command before its session counts as lost.
pub(crate) const COMMAND_SENDS: u32 = 4;

/// rqSeq has six bits. A session ends before they repeat, so an old answer never fits a new
/// question, however the BMC counts its own packets.
pub(crate) const COMMANDS_MAX: u8 = 60;

/// How long a BMC may be busy with an order before it is given again. Some switch the power
/// before they answer anything else.
pub(crate) const ORDER_WAIT: Duration = Duration::from_secs(2);

/// How long a BMC may be silent in a session that was kept before another one is opened: it may have restarted.
pub(crate) const KEPT_WAIT: Duration = Duration::from_millis(500);

/// The pause before a handshake that the BMC asked to repeat.
pub(crate) const AGAIN_PAUSE: Duration = Duration::from_millis(100);

/// Handshakes without one rightly signed answer before we call the password wrong.
pub(crate) const MISTRUST_MAX: u32 = 2;

/// Logins in which our proof and a repeated RAKP 1 may have crossed, before this try is given up.
pub(crate) const CROSSED_MAX: u32 = 12;

/// How much longer each time a later RAKP 2 is waited for after that. A repeat that the network made
/// comes at once.
pub(crate) const LATER_WAIT: Duration = Duration::from_millis(50);

/// How many BMCs' suites are remembered.
pub(crate) const REMEMBERED_MAX: usize = 1024;

/// The first looks follow each other quickly: this is on the way to recovery.
pub(crate) const LOOK_FAST: Duration = Duration::from_millis(50);
pub(crate) const LOOKS_FAST: u32 = 20;
pub(crate) const LOOK_SLOW: Duration = Duration::from_millis(500);

/// "Off" must be seen this often in a row.
pub(crate) const OFF_SEEN: u32 = 2;

/// After an accepted "off" without effect for this long it is given again.
pub(crate) const OFF_AGAIN: Duration = Duration::from_secs(5);

/// Sessions held at once; the oldest gives way. Real BMCs have 4 to 36.
pub(crate) const SESSIONS_MAX: usize = 32;

/// How long the power program may take.
pub(crate) const PROGRAM_TIMEOUT: Duration = Duration::from_secs(10);

/// A system's description has 5 to 30 KiB; a list of a chassis' systems less.
pub(crate) const BODY_BYTES_MAX: usize = 1024 * 1024;

/// From `/redfish/v1` to `/redfish/v1/` is one.
pub(crate) const REDIRECTS_MAX: u32 = 3;

/// Questions by which a BMC is asked for cipher suite 0, and how long each is waited for: most BMCs
/// say no at once, and some do not answer at all.
pub(crate) const ZERO_SENDS: u32 = 2;
pub(crate) const ZERO_WAIT: Duration = Duration::from_millis(500);

/// How soon a BMC that had no time for a reset is asked again.
pub(crate) const ORDER_AGAIN: Duration = Duration::from_millis(500);

/// Kept of a call's time for the end of its session.
pub(crate) const LOGOUT_TIME: Duration = Duration::from_secs(1);

/// How often a device is asked whether it knows a host, and whether it knows one that nobody has.
/// Agents end alike for "there is no such host" and for a connection that failed just then: once
/// would let such a failure pass for an answer.
pub(crate) const KNOWN_ASKED: u32 = 2;

/// Which part of its time may be gone when an agent that failed is asked again: later it would be killed in
/// the middle.
pub(crate) const ASKED_AGAIN_UNTIL: f64 = 0.7;

/// Pages of one Redfish collection; bounds links that form a loop.
pub(crate) const PAGES_MAX: u32 = 64;

/// Failed power status queries in a row that end an action. Single ones occur while the power changes.
pub(crate) const STATUS_ERRORS_MAX: u32 = 4;
