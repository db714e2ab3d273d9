//! Linker options for `rota`.

fn main() {
    // Link without PIE to start faster: agents call `rota` in every monitor, and PIE's 40,000 relocations cost a third
    // of its few milliseconds. SECURITY.md describes the trade-off.
    if std::env::var("TARGET").is_ok_and(|target| target == "x86_64-unknown-linux-gnu") {
        println!("cargo::rustc-link-arg-bins=-no-pie");
        // Link the unwinder statically, like `gcc -static-libgcc`, to load one shared library fewer.
        println!("cargo::rustc-link-lib=static:-bundle,+whole-archive=gcc_eh");
    }
    println!("cargo::rerun-if-changed=build.rs");
}
