//! Linker options for `rota`.

fn main() {
    // Agents call `rota` in every monitor, and it runs for milliseconds. A third of that time went into 40,000
    // relocations. SECURITY.md describes the trade-off.
    if std::env::var("TARGET").is_ok_and(|target| target == "x86_64-unknown-linux-gnu") {
        println!("cargo::rustc-link-arg-bins=-no-pie");
        // One shared library less to load: the unwinder is linked in, as `gcc -static-libgcc` has it.
        println!("cargo::rustc-link-lib=static:-bundle,+whole-archive=gcc_eh");
    }
    println!("cargo::rerun-if-changed=build.rs");
}
