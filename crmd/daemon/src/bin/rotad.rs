//! The `rotad` program.

#[global_allocator]
static ALLOCATOR: rotad::SparseAllocator = rotad::SparseAllocator;

fn main() -> std::process::ExitCode {
    rota_version::init(rota_version::from_git!());
    rotad::main()
}
