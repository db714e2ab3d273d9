//! The `rotad` program.

#[global_allocator]
static ALLOCATOR: rotad::SparseAllocator = rotad::SparseAllocator;

fn main() -> std::process::ExitCode {
    rota_system::version::init(rota_system::version::from_git!());
    rotad::main()
}
