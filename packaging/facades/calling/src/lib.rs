//! The former name of [`rota_agent_process`].

pub use rota_agent_process::*;
