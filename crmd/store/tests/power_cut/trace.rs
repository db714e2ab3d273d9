//! Parses strace output into disk operations.

use std::collections::HashMap;
use std::path::Path;

use super::disk::{Change, Inode, Op, OpKind};

/// Everything that changes files or makes changes safe. A call that is listed here and not
/// understood below fails the test.
pub const SYSCALLS: &str = "trace=openat,creat,close,dup,dup2,dup3,write,writev,pwrite64,pwritev,\
    pwritev2,ftruncate,truncate,fallocate,fsync,fdatasync,sync,syncfs,sync_file_range,msync,rename,\
    renameat,renameat2,unlink,unlinkat,mkdir,mkdirat,rmdir,link,linkat,symlink,lseek,\
    copy_file_range,sendfile,io_uring_enter";

/// One system call, joined from its "unfinished" and "resumed" lines.
struct Syscall {
    start_line: usize,
    end_line: usize,
    name: String,
    args: Vec<String>,
    result: i64,
}

pub fn read(log: &Path, root: &Path) -> Vec<Op> {
    let text = std::fs::read_to_string(log).unwrap();
    let mut reader = TraceParser {
        root: root.to_str().unwrap().to_owned(),
        acks_path: root.with_extension("acks").to_str().unwrap().to_owned(),
        inodes: HashMap::new(),
        next_inode: 1,
        fd_offsets: HashMap::new(),
        lengths: HashMap::new(),
        ops: Vec::new(),
    };
    for call in parse_syscalls(&text) {
        if call.result >= 0 {
            reader.handle_syscall(&call);
        }
    }
    reader.ops.sort_by_key(|op| match op.kind {
        // A change may reach the disk as soon as it begins; a sync counts only when it ends.
        OpKind::Change(_) => op.start_line,
        OpKind::Sync(_) | OpKind::Ack(_) => op.end_line,
    });
    reader.ops
}

fn parse_syscalls(text: &str) -> Vec<Syscall> {
    let mut open: HashMap<&str, (usize, String)> = HashMap::new();
    let mut calls = Vec::new();
    for (at, line) in text.lines().enumerate() {
        let Some((pid, rest)) = line.split_once(' ') else { continue };
        let rest = rest.trim_start();
        if let Some(begin) = rest.strip_suffix(" <unfinished ...>") {
            open.insert(pid, (at, begin.to_owned()));
        } else if rest.starts_with("<... ") {
            let (_, end) = rest.split_once(" resumed>").unwrap();
            if let Some((start_line, begin)) = open.remove(pid) {
                calls.extend(parse_syscall(start_line, at, &format!("{begin}{end}")));
            }
        } else {
            calls.extend(parse_syscall(at, at, rest));
        }
    }
    calls
}

/// `name(args) = result`; `None` for signals and exits.
fn parse_syscall(start_line: usize, end_line: usize, line: &str) -> Option<Syscall> {
    let (call, result) = line.rsplit_once(" = ")?;
    let (name, args) = call.trim_end().strip_suffix(')')?.split_once('(')?;
    let result = result.split(['<', ' ']).next()?.parse().ok()?;
    let args = args.split(", ").map(|arg| arg.trim().to_owned()).collect();
    Some(Syscall { start_line, end_line, name: name.to_owned(), args, result })
}

/// `"\x61\x62"` as bytes.
fn parse_hex_string(text: &str) -> Vec<u8> {
    let inner = text.trim().strip_prefix('"').and_then(|text| text.strip_suffix('"'));
    let inner =
        inner.unwrap_or_else(|| panic!("not a whole string: {}", &text[..40.min(text.len())]));
    inner.split("\\x").skip(1).map(|hex| u8::from_str_radix(hex, 16).unwrap()).collect()
}

fn parse_path(text: &str) -> String {
    String::from_utf8(parse_hex_string(text)).unwrap()
}

/// `5<\x2f\x74>` as number and path.
fn parse_descriptor(text: &str) -> (i64, String) {
    let (fd, path) = text.split_once('<').unwrap_or((text, ">"));
    let path = path.trim_end_matches('>');
    let path = match path.starts_with("\\x") {
        true => parse_path(&format!("\"{path}\"")),
        false => path.to_owned(),
    };
    (fd.parse().unwrap_or(-1), path)
}

struct TraceParser {
    root: String,
    acks_path: String,
    inodes: HashMap<String, Inode>,
    next_inode: Inode,
    fd_offsets: HashMap<i64, u64>,
    lengths: HashMap<Inode, u64>,
    ops: Vec<Op>,
}

impl TraceParser {
    /// The path below the root, `Some("")` for the root itself.
    fn relative_path(&self, path: &str) -> Option<String> {
        let rest = path.strip_prefix(&self.root)?;
        match rest.strip_prefix('/') {
            Some(below) => Some(below.to_owned()),
            None => rest.is_empty().then(String::new),
        }
    }

    fn parent_and_name(&self, path: &str) -> (Inode, String) {
        let (parent, name) = path.rsplit_once('/').unwrap_or(("", path));
        (self.inode(parent), name.to_owned())
    }

    fn inode(&self, path: &str) -> Inode {
        match path {
            "" => 0,
            _ => *self.inodes.get(path).unwrap_or_else(|| panic!("unknown file {path}")),
        }
    }

    fn push(&mut self, call: &Syscall, kind: OpKind) {
        self.ops.push(Op { start_line: call.start_line, end_line: call.end_line, kind });
    }

    fn push_change(&mut self, call: &Syscall, change: Change) {
        self.push(call, OpKind::Change(change));
    }

    fn handle_syscall(&mut self, call: &Syscall) {
        match call.name.as_str() {
            "openat" => self.open(call),
            "mkdir" => self.make_dir(call, &call.args[0]),
            "mkdirat" => self.make_dir(call, &call.args[1]),
            "rename" => self.rename(call, &call.args[0], &call.args[1]),
            "renameat" | "renameat2" => self.rename(call, &call.args[1], &call.args[3]),
            "unlink" | "rmdir" => self.remove(call, &call.args[0]),
            "unlinkat" => {
                let (_, dir) = parse_descriptor(&call.args[0]);
                let name = parse_path(&call.args[1]);
                let path = if name.starts_with('/') { name } else { format!("{dir}/{name}") };
                self.remove_path(call, &path);
            }
            "lseek" => {
                let (fd, _) = parse_descriptor(&call.args[0]);
                self.fd_offsets.insert(fd, call.result as u64);
            }
            "close" | "dup" | "dup2" | "dup3" => {}
            _ => self.handle_fd_syscall(call),
        }
    }

    fn handle_fd_syscall(&mut self, call: &Syscall) {
        let (fd, path) = parse_descriptor(&call.args[0]);
        if path == self.acks_path {
            let text = String::from_utf8(parse_hex_string(&call.args[1])).unwrap();
            let step = text.trim().strip_prefix("ack ").unwrap().parse().unwrap();
            return self.push(call, OpKind::Ack(step));
        }
        let Some(path) = self.relative_path(&path) else { return };
        let node = self.inode(&path);
        let number = |at: usize| -> u64 { call.args[at].parse().unwrap() };
        match call.name.as_str() {
            "write" => {
                let offset = self.fd_offsets.get(&fd).copied().unwrap_or(0);
                self.fd_offsets.insert(fd, offset + call.result as u64);
                self.write(call, node, offset);
            }
            "pwrite64" => self.write(call, node, number(3)),
            "ftruncate" => self.set_len(call, node, number(1)),
            // A reservation changes neither the content nor the length.
            "fallocate" if call.args[1] == "FALLOC_FL_KEEP_SIZE" => {}
            "fallocate" => {
                assert!(call.args[1] == "0", "fallocate that does more than to extend");
                let len = self.lengths.get(&node).copied().unwrap_or(0);
                self.set_len(call, node, len.max(number(2) + number(3)));
            }
            "fsync" | "fdatasync" => self.push(call, OpKind::Sync(node)),
            // Promises nothing about metadata or the disk's own cache.
            "sync_file_range" => {}
            other => panic!("{other} is not understood"),
        }
    }

    fn write(&mut self, call: &Syscall, node: Inode, offset: u64) {
        let mut data = parse_hex_string(&call.args[1]);
        data.truncate(call.result as usize);
        let len = self.lengths.entry(node).or_default();
        *len = (*len).max(offset + data.len() as u64);
        self.push_change(call, Change::Write { node, offset, data });
    }

    fn set_len(&mut self, call: &Syscall, node: Inode, len: u64) {
        self.lengths.insert(node, len);
        self.push_change(call, Change::SetLen { node, len });
    }

    fn open(&mut self, call: &Syscall) {
        self.fd_offsets.insert(call.result, 0);
        let Some(path) = self.relative_path(&parse_path(&call.args[1])) else { return };
        let flags = &call.args[2];
        if flags.contains("O_CREAT") && !self.inodes.contains_key(&path) {
            let node = self.allocate_inode(&path);
            let (parent, name) = self.parent_and_name(&path);
            self.push_change(call, Change::MakeFile { parent, name, node });
        } else if flags.contains("O_TRUNC") {
            let node = self.inode(&path);
            self.set_len(call, node, 0);
        }
    }

    fn allocate_inode(&mut self, path: &str) -> Inode {
        let node = self.next_inode;
        self.next_inode += 1;
        self.inodes.insert(path.to_owned(), node);
        node
    }

    fn make_dir(&mut self, call: &Syscall, path: &str) {
        let Some(path) = self.relative_path(&parse_path(path)) else { return };
        let node = self.allocate_inode(&path);
        let (parent, name) = self.parent_and_name(&path);
        self.push_change(call, Change::MakeDir { parent, name, node });
    }

    fn rename(&mut self, call: &Syscall, from: &str, to: &str) {
        let (from, to) = (parse_path(from), parse_path(to));
        let (Some(from), Some(to)) = (self.relative_path(&from), self.relative_path(&to)) else {
            return;
        };
        let node = self.inode(&from);
        let change = Change::Rename {
            from: self.parent_and_name(&from),
            to: self.parent_and_name(&to),
            node,
        };
        // Everything below moves with it.
        let below = format!("{from}/");
        self.inodes = std::mem::take(&mut self.inodes)
            .into_iter()
            .filter(|(path, _)| *path != to)
            .map(|(path, node)| match path.strip_prefix(&below) {
                Some(rest) => (format!("{to}/{rest}"), node),
                None if path == from => (to.clone(), node),
                None => (path, node),
            })
            .collect();
        self.push_change(call, change);
    }

    fn remove(&mut self, call: &Syscall, path: &str) {
        self.remove_path(call, &parse_path(path));
    }

    fn remove_path(&mut self, call: &Syscall, path: &str) {
        let Some(path) = self.relative_path(path) else { return };
        let (parent, name) = self.parent_and_name(&path);
        self.inodes.remove(&path);
        self.push_change(call, Change::Remove { parent, name });
    }
}
