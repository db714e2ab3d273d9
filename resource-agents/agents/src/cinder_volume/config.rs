//! The configuration that cinder-volume reads.

use std::fs;
use std::path::{Path, PathBuf};

use rota_types::oslo_config::Config;

use crate::ocf::{AgentCall, Failure};

/// The service's configuration files, in oslo.config's order: later files take precedence.
///
/// # Errors
/// When `config` is not set.
pub fn config_files(call: &AgentCall) -> Result<Vec<PathBuf>, Failure> {
    let main = Path::new(call.required_param("config")?);
    let mut files = vec![main.to_owned()];
    let mut has_directory = false;
    let options = call.param("additional_parameters").unwrap_or_default();
    let mut args = options.split_whitespace().flat_map(|arg| arg.splitn(2, '='));
    while let Some(arg) = args.next() {
        match arg {
            "--config-file" => files.extend(args.next().map(PathBuf::from)),
            "--config-dir" => {
                has_directory = true;
                files.extend(args.next().into_iter().flat_map(|path| conf_files_in(path.as_ref())));
            }
            _ => {}
        }
    }
    if has_directory {
        return Ok(files);
    }
    // Without --config-dir, the directories of the project and of the program are read first.
    let mut project = main.as_os_str().to_owned();
    project.push(".d");
    let defaults = [project.into(), main.with_file_name("cinder-volume.conf.d")];
    Ok(defaults.iter().flat_map(|directory| conf_files_in(directory)).chain(files).collect())
}

fn conf_files_in(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    paths.retain(|path| path.extension().is_some_and(|end| end == "conf"));
    paths.sort();
    paths
}

/// Reads and parses Cinder's configuration files.
///
/// # Errors
/// If a file cannot be read.
pub fn read(files: &[PathBuf]) -> Result<Config, Failure> {
    let read = |path: &PathBuf| {
        fs::read_to_string(path).map_err(|e| Failure::generic(format!("{}: {e}", path.display())))
    };
    let texts: Vec<String> = files.iter().map(read).collect::<Result<_, _>>()?;
    Ok(Config::parse(texts.iter().map(String::as_str)))
}
