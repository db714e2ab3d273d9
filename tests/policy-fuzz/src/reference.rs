//! Obtains Pacemaker's transition graphs from `crm_simulate`, and caches them.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context;
use md5::{Digest, Md5};

use crate::graph::ActionGraph;

/// A `crm_simulate` program.
#[derive(Clone, Debug)]
pub struct ReferenceScheduler {
    program: String,
    version: Vec<u8>,
    cache: Option<PathBuf>,
}

impl ReferenceScheduler {
    /// With a `cache` directory, each version of the program runs once per document.
    ///
    /// # Errors
    /// If the program cannot be run, or the directory cannot be created.
    pub fn new(program: &str, cache: Option<&Path>) -> anyhow::Result<Self> {
        let output = Command::new(program).arg("--version").output();
        let version = output.with_context(|| format!("cannot run {program}"))?.stdout;
        if let Some(cache) = cache {
            std::fs::create_dir_all(cache)
                .with_context(|| format!("cannot create {}", cache.display()))?;
        }
        Ok(Self { program: program.into(), version, cache: cache.map(Path::to_path_buf) })
    }

    /// Pacemaker's graph for a document.
    ///
    /// # Errors
    /// If the program rejects the document, or a file cannot be written.
    pub fn graph(&self, document: &str) -> anyhow::Result<ActionGraph> {
        let digest = Md5::new().chain_update(&self.version).chain_update(document).finalize();
        let name: String = digest.iter().map(|byte| format!("{byte:02x}")).collect();
        let cached = self.cache.as_ref().map(|cache| cache.join(name));
        if let Some(xml) = cached.as_ref().and_then(|path| std::fs::read_to_string(path).ok()) {
            return ActionGraph::parse(&xml);
        }
        let dir = tempfile::tempdir_in(self.cache.clone().unwrap_or_else(std::env::temp_dir))?;
        let (input, saved) = (dir.path().join("cib.xml"), dir.path().join("graph.xml"));
        std::fs::write(&input, document)?;
        let mut command = Command::new(&self.program);
        command.args(["--run", "--quiet", "--xml-file"]).arg(input).arg("--save-graph").arg(&saved);
        let output = command.env("TZ", "UTC").output()?;
        let stderr = String::from_utf8_lossy(&output.stderr);
        anyhow::ensure!(
            output.status.success(),
            "{} failed ({}): {stderr}",
            self.program,
            output.status
        );
        let graph = ActionGraph::parse(&std::fs::read_to_string(&saved)?)?;
        if let Some(cached) = cached {
            std::fs::rename(saved, cached)?;
        }
        Ok(graph)
    }
}
