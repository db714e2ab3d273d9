//! How `rota` is linked.

fn main() {
    // Agents call it in every monitor, and it is over in milliseconds. A third of these went into moving its 40,000
    // pointers to a random address. SECURITY.md says what is given up.
    if std::env::var("TARGET").is_ok_and(|target| target == "x86_64-unknown-linux-gnu") {
        println!("cargo::rustc-link-arg-bins=-no-pie");
        // One shared library less to load: the unwinder is linked in, as `gcc -static-libgcc` has it.
        println!("cargo::rustc-link-lib=static:-bundle,+whole-archive=gcc_eh");
    }
    println!("cargo::rerun-if-changed=build.rs");
}
