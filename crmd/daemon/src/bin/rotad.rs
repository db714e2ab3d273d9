//! The `rotad` program.

fn main() -> std::process::ExitCode {
    rotad::main()
}
