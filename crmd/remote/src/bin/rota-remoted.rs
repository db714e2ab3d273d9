//! The daemon of a remote or guest node.

fn main() -> std::process::ExitCode {
    rota_version::init(rota_version::from_git!());
    rota_remoted::main()
}
