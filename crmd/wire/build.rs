//! Compiles the protobuf files without a protoc on the machine.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let files = ["proto/peer.proto", "proto/join.proto", "proto/admin.proto", "proto/remote.proto"];
    for file in files {
        println!("cargo:rerun-if-changed={file}");
    }
    let descriptors = protox::compile(files, ["proto"])?;
    // Megabytes, which are not copied then.
    tonic_prost_build::configure()
        .bytes(".rota.admin.v1.CibReply.status")
        .compile_fds(descriptors)?;
    Ok(())
}
