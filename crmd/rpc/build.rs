//! Compiles the protobuf files without a protoc on the machine.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let files = [
        "proto/peer.proto",
        "proto/join.proto",
        "proto/admin.proto",
        "proto/remote.proto",
        "proto/storage.proto",
        "proto/arbiter.proto",
    ];
    for file in files {
        println!("cargo:rerun-if-changed={file}");
    }
    let descriptors = protox::compile(files, ["proto"])?;
    // Use `Bytes` for the status field, which can be megabytes, to avoid copying it.
    tonic_prost_build::configure()
        .bytes(".rota.admin.v1.CibReply.status")
        .compile_fds(descriptors)?;
    default_remote_token()
}

/// Gives `Admin::remote_token` a default body, so that implementations written for release deba5c04
/// compile. tonic's own option for default bodies would remove the trait's associated stream types.
fn default_remote_token() -> Result<(), Box<dyn std::error::Error>> {
    const BODY: &str =
        r#" { Err(tonic::Status::unimplemented("RemoteToken is not implemented")) }"#;
    let file = std::path::Path::new(&std::env::var("OUT_DIR")?).join("rota.admin.v1.rs");
    let mut code = std::fs::read_to_string(&file)?;
    let end = ["pub trait Admin", "async fn remote_token(", ";"]
        .into_iter()
        .try_fold(0, |from, text| Some(from + code[from..].find(text)?))
        .ok_or("the generated trait Admin has no method remote_token")?;
    code.replace_range(end..=end, BODY);
    Ok(std::fs::write(file, code)?)
}
