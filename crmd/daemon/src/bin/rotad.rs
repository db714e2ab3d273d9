//! The `rotad` program.

fn main() -> std::process::ExitCode {
    rota_version::init(rota_version::from_git!());
    rotad::main()
}
