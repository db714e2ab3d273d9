//! The files of this host that a bundle's container needs to run Rota's programs, whatever its C library is.

use std::io;
use std::path::{Path, PathBuf};

use rota_host::bundle_replica::PROGRAMS_DIR;
use rota_system::atomic_file::AtomicFile;
use rota_system::version::LOADER_EXTENSION;

const LAUNCHER: &str = include_str!("bundle-launcher.sh");

const PROGRAMS: [&str; 4] = ["rota-remoted", "rota", "rota-keeper", "rota-agent"];

/// Mounted one by one, so that an upgrade of the host's packages leaves a running container with a matching set.
/// Programs that are built for glibc 2.28 also name `libpthread` and `libdl`, which must match the C library.
const LIBRARIES: [&str; 5] =
    ["libc.so.6", "libm.so.6", "libpthread.so.0", "libdl.so.2", "libgcc_s.so.1"];

/// A file of the host, and its path in the container.
pub type Mount = (PathBuf, String);

/// This host's programs.
pub struct BundlePrograms {
    programs_dir: PathBuf,
    /// Without it, the programs use the image's C library.
    runtime: Option<HostRuntime>,
}

struct HostRuntime {
    launcher: PathBuf,
    loader: PathBuf,
}

impl BundlePrograms {
    /// Writes the launcher to the state directory. The run directory usually forbids execution.
    pub fn prepare(state_dir: &Path) -> Self {
        let own = std::env::current_exe().unwrap_or_default();
        let runtime = HostRuntime::prepare(state_dir).inspect_err(|error| {
            tracing::info!(%error, "the images of bundles need a C library as new as this host's");
        });
        Self {
            programs_dir: own.parent().map(Path::to_owned).unwrap_or_default(),
            runtime: runtime.ok(),
        }
    }

    /// The file that starts a program, under any name.
    pub fn entry_point(&self, program: &str) -> PathBuf {
        self.runtime
            .as_ref()
            .map_or_else(|| self.programs_dir.join(program), |it| it.launcher.clone())
    }

    /// The content of [`PROGRAMS_DIR`].
    pub fn mounts(&self) -> Vec<Mount> {
        let mut mounts =
            Vec::from(PROGRAMS.map(|it| (self.entry_point(it), format!("{PROGRAMS_DIR}/{it}"))));
        if let Some(HostRuntime { loader, .. }) = &self.runtime {
            let hidden = |name| format!("{PROGRAMS_DIR}/host/{name}");
            mounts.extend(PROGRAMS.map(|it| (self.programs_dir.join(it), hidden(it))));
            mounts.extend(LIBRARIES.map(|it| (loader.with_file_name(it), hidden(it))));
            mounts.extend(
                PROGRAMS
                    .map(|it| (loader.clone(), format!("{PROGRAMS_DIR}/{it}.{LOADER_EXTENSION}"))),
            );
        }
        mounts
    }
}

impl HostRuntime {
    fn prepare(state_dir: &Path) -> io::Result<Self> {
        let maps = std::fs::read_to_string("/proc/self/maps")?;
        // The file has such a name from glibc 2.34 on, which also has --argv0.
        let is_loader = |word: &&str| ["/ld-linux", "/ld64.so"].iter().any(|it| word.contains(it));
        let loader = maps.split_whitespace().find(is_loader).map(PathBuf::from);
        let loader = loader
            .filter(|it| LIBRARIES.iter().all(|library| it.with_file_name(library).exists()))
            .ok_or_else(|| io::Error::other("could not find glibc 2.34 or later"))?;
        let launcher = state_dir.join("bundle-launcher");
        if !std::fs::read(&launcher).is_ok_and(|it| it == LAUNCHER.as_bytes()) {
            AtomicFile::new(&launcher).mode(0o755).replace(LAUNCHER.as_bytes())?;
        }
        nix::unistd::access(&launcher, nix::unistd::AccessFlags::X_OK)?;
        Ok(Self { launcher, loader })
    }
}
