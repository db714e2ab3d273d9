//! The protobuf and gRPC protocols of nodes and clients.
//!
//! The files are in `proto/`. Fields are only ever added, so that adjacent releases interoperate.

/// Node to node: one stream of envelopes per direction.
pub mod peer {
    #![expect(missing_docs, reason = "generated; documented in proto/peer.proto")]
    tonic::include_proto!("rota.peer.v1");
}

/// Joining a cluster.
pub mod join {
    #![expect(missing_docs, reason = "generated; documented in proto/join.proto")]
    tonic::include_proto!("rota.join.v1");
}

/// The service that the command-line tools call on the local daemon.
pub mod admin {
    #![expect(missing_docs, reason = "generated; documented in proto/admin.proto")]
    tonic::include_proto!("rota.admin.v1");
}

/// The service that a cluster member offers to remote nodes.
pub mod remote {
    #![expect(missing_docs, reason = "generated; documented in proto/remote.proto")]
    tonic::include_proto!("rota.remote.v1");
}

/// Operations on the Raft log of the daemon's own host.
pub mod storage {
    #![expect(missing_docs, reason = "generated; documented in proto/storage.proto")]
    tonic::include_proto!("rota.storage.v1");
}

/// The service that an arbiter offers to pairs.
pub mod arbiter {
    #![expect(missing_docs, reason = "generated; documented in proto/arbiter.proto")]
    tonic::include_proto!("rota.arbiter.v1");
}
