//! The daemon of a remote or guest node.

fn main() -> std::process::ExitCode {
    rota_remoted::main()
}
