//! The `rota` program.

/// Uses mimalloc: with the system allocator, page faults take half the time of editing a large configuration.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    rota_system::version::init(rota_system::version::from_git!());
    // A core dump could contain the passwords of fence devices.
    rota_fencing_devices::disable_core_dumps();
    rota_cli::app::main()
}
