//! What a disk may hold after a power-cut.
//!
//! The model is stricter than today's filesystems: a write is safe after a sync of its file, a name
//! after a sync of its directory, and nothing else is promised, in no order.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;

/// A file or directory, counted as they appear. 0 is the directory that was there before.
pub type Inode = usize;

/// One thing that the store asked the kernel to do.
#[derive(Clone, Debug)]
pub enum Change {
    MakeDir { parent: Inode, name: String, node: Inode },
    MakeFile { parent: Inode, name: String, node: Inode },
    Rename { from: (Inode, String), to: (Inode, String), node: Inode },
    Remove { parent: Inode, name: String },
    Write { node: Inode, offset: u64, data: Vec<u8> },
    SetLen { node: Inode, len: u64 },
}

/// An operation, with the trace lines at which it began and ended.
#[derive(Clone, Debug)]
pub struct Op {
    pub start_line: usize,
    pub end_line: usize,
    pub kind: OpKind,
}

#[derive(Clone, Debug)]
pub enum OpKind {
    Change(Change),
    /// All changes of this file, or of names in this directory, that ended before this began.
    Sync(Inode),
    /// The store has acknowledged this step.
    Ack(u64),
}

impl Change {
    /// The file or directory whose sync makes this durable. All renames here stay within one directory.
    pub fn sync_target(&self) -> Inode {
        match self {
            Change::MakeDir { parent, .. }
            | Change::MakeFile { parent, .. }
            | Change::Remove { parent, .. } => *parent,
            Change::Rename { to, .. } => to.0,
            Change::Write { node, .. } | Change::SetLen { node, .. } => *node,
        }
    }
}

/// The content of a disk.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    dir_entries: BTreeMap<(Inode, String), Inode>,
    files: HashMap<Inode, Vec<u8>>,
}

impl Disk {
    pub fn apply(&mut self, change: &Change) {
        match change {
            Change::MakeDir { parent, name, node } => {
                self.dir_entries.insert((*parent, name.clone()), *node);
            }
            Change::MakeFile { parent, name, node } => {
                self.dir_entries.insert((*parent, name.clone()), *node);
                self.files.entry(*node).or_default();
            }
            Change::Rename { from, to, node } => {
                if self.dir_entries.get(from) == Some(node) {
                    self.dir_entries.remove(from);
                    self.dir_entries.insert(to.clone(), *node);
                }
            }
            Change::Remove { parent, name } => {
                self.dir_entries.remove(&(*parent, name.clone()));
            }
            Change::Write { node, offset, data } => self.write(*node, *offset, data),
            Change::SetLen { node, len } => {
                self.files.entry(*node).or_default().resize(*len as usize, 0);
            }
        }
    }

    fn write(&mut self, node: Inode, offset: u64, data: &[u8]) {
        let file = self.files.entry(node).or_default();
        let (start, end) = (offset as usize, offset as usize + data.len());
        if file.len() < end {
            file.resize(end, 0);
        }
        file[start..end].copy_from_slice(data);
    }

    /// Creates the files that are reachable from the root.
    pub fn materialize(&self, root: &Path) {
        self.materialize_dir(0, root);
    }

    fn materialize_dir(&self, dir: Inode, path: &Path) {
        std::fs::create_dir_all(path).unwrap();
        for ((_, name), node) in
            self.dir_entries.range((dir, String::new())..(dir + 1, String::new()))
        {
            match self.files.get(node) {
                Some(bytes) => std::fs::write(path.join(name), bytes).unwrap(),
                None => self.materialize_dir(*node, &path.join(name)),
            }
        }
    }

    /// Identifies the content, so that duplicate cases can be skipped.
    pub fn fingerprint(&self) -> (u32, u32) {
        let (mut one, mut two) = (crc32fast::Hasher::new(), crc32fast::Hasher::new_with_initial(7));
        for ((parent, name), node) in &self.dir_entries {
            let bytes = self.files.get(node).map_or(&[][..], Vec::as_slice);
            for hasher in [&mut one, &mut two] {
                hasher.update(format!("{parent} {name} {node} {}", bytes.len()).as_bytes());
                hasher.update(bytes);
            }
        }
        two.update(b"again");
        (one.finalize(), two.finalize())
    }
}
