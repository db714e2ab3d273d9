//! Reads the files that users supply: bounded in size, and in the encoding that they were saved in.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::sync::OnceLock;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};
use nix::sys::resource::{Resource, getrlimit};

/// The size limit for a CIB or a backup. A CIB with 340,000 operation records takes 169 MB.
const DOCUMENT_MIB_MAX: u64 = 240;
/// An upper estimate of the memory that a command needs for each byte of a CIB.
const MEMORY_PER_BYTE: u64 = 16;
/// The size limit for input files other than CIBs and backups.
const TEXT_MIB_MAX: u64 = 4;

/// The content of a file. `-` is standard input.
pub fn read_bytes(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let affordable_mib = memory_limit().map_or(u64::MAX, |bytes| (bytes >> 20) / MEMORY_PER_BYTE);
    read_file_or_stdin(path.as_ref(), affordable_mib.clamp(TEXT_MIB_MAX, DOCUMENT_MIB_MAX))
}

/// The limit on this process's address space or on its container's memory, in bytes.
fn memory_limit() -> Option<u64> {
    let container = std::fs::read_to_string("/sys/fs/cgroup/memory.max")
        .ok()
        .and_then(|text| text.trim().parse().ok());
    getrlimit(Resource::RLIMIT_AS).ok().map(|(soft, _)| soft).into_iter().chain(container).min()
}

/// A small text file, without its byte order mark and with `\n` as its line end.
pub fn read_text(path: impl AsRef<Path>) -> io::Result<String> {
    decode_text(&read_small_file(path)?)
}

/// The content of a small file.
pub fn read_small_file(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    read_file_or_stdin(path.as_ref(), TEXT_MIB_MAX)
}

/// Decodes the content of a text file; see [`read_text`].
pub fn decode_text(bytes: &[u8]) -> io::Result<String> {
    Ok(decode(bytes, UTF_8)?.replace("\r\n", "\n").replace('\r', "\n"))
}

/// Reads an XML file, converts it to UTF-8, and strips its XML declaration.
pub fn read_xml(path: impl AsRef<Path>) -> io::Result<String> {
    let bytes = read_bytes(path)?;
    let head = String::from_utf8_lossy(&bytes[..bytes.len().min(200)]).to_lowercase();
    let label = xml_declaration(&head)
        .and_then(|text| text.split_once("encoding")?.1.split(['"', '\'']).nth(1));
    let mut text = match label {
        // Decode Latin-1 directly: like browsers, encoding_rs would treat this label as Windows-1252.
        Some("iso-8859-1" | "latin1") => encoding_rs::mem::decode_latin1(&bytes).into_owned(),
        Some(label) => {
            let known = Encoding::for_label(label.as_bytes())
                .ok_or_else(|| invalid_data(format!("unknown encoding '{label}'")))?;
            // Treat a declared UTF-16 as UTF-8, because the declaration itself was readable as ASCII.
            decode(&bytes, known.output_encoding())?
        }
        None if bytes.starts_with(b"<\0") => decode(&bytes, UTF_16LE)?,
        None if bytes.starts_with(b"\0<") => decode(&bytes, UTF_16BE)?,
        None => decode(&bytes, UTF_8)?,
    };
    text.drain(..xml_declaration(&text).map_or(0, str::len));
    Ok(text)
}

fn xml_declaration(text: &str) -> Option<&str> {
    text.strip_prefix("<?xml ")?;
    text.split_inclusive("?>").next()
}

/// Decodes `bytes` with `encoding`, unless a byte order mark selects another encoding.
fn decode(bytes: &[u8], encoding: &'static Encoding) -> io::Result<String> {
    let (text, used, is_malformed) = encoding.decode(bytes);
    if is_malformed {
        let line =
            text.lines().position(|line| line.contains(char::REPLACEMENT_CHARACTER)).unwrap_or(0)
                + 1;
        return Err(invalid_data(format!(
            "line {line} is not valid {}; save the file as UTF-8",
            used.name()
        )));
    }
    Ok(text.into_owned())
}

fn invalid_data(reason: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason)
}

fn read_file_or_stdin(path: &Path, mib_max: u64) -> io::Result<Vec<u8>> {
    // Cache standard input, because a command that is retried after a concurrent change reads it again.
    static STDIN: OnceLock<Vec<u8>> = OnceLock::new();
    if path != Path::new("-") {
        return read_bounded(File::open(path)?, mib_max);
    }
    let bytes = STDIN.get().cloned().map_or_else(|| read_bounded(io::stdin(), mib_max), Ok)?;
    Ok(STDIN.get_or_init(|| bytes).clone())
}

fn read_bounded(source: impl Read, mib_max: u64) -> io::Result<Vec<u8>> {
    let (mut bytes, mut source) = (Vec::new(), source.take((mib_max << 20) + 1));
    source.read_to_end(&mut bytes)?;
    if source.limit() == 0 {
        return Err(io::Error::other(format!("the input exceeds the limit of {mib_max} MiB")));
    }
    Ok(bytes)
}
