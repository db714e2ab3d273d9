//! The daemon of a remote or guest node.

fn main() -> std::process::ExitCode {
    rota_system::version::init(rota_system::version::from_git!());
    rota_remoted::main()
}
