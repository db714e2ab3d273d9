//! `rota-keeper RESULT-FILE PROGRAM ARGS...` runs an agent and records its exit; see `rota_runner::keeper`.

use std::process::ExitCode;

fn main() -> ExitCode {
    ExitCode::from(rota_runner::keeper::main(std::env::args_os().skip(1)))
}
