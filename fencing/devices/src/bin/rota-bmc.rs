//! A simulated BMC for the sandbox and the lab. Serves IPMI on a UDP port and, optionally, Redfish on a TCP port. See
//! `ipmi::server` and `redfish::server`.
//!
//! `rota-bmc --listen 127.0.0.1:9623 --accounts FILE [--suites 0,3,17] [--redfish 127.0.0.1:9443 [--certificate FILE
//! --key FILE]] -- PROGRAM [ARGUMENT...]`
//!
//! FILE holds `name:password:privilege` lines (privilege: user, operator, administrator), which keeps passwords out of
//! the argument list. PROGRAM is called with `get power` or `set power 0|1` after its arguments. Without a certificate,
//! Redfish uses plain HTTP. Prints the IPMI address once all sockets are listening.

use std::process::ExitCode;

use rota_fencing_devices::ipmi::CipherSuite;
use rota_fencing_devices::ipmi::server::{Account, Behaviour, Bmc, PowerBackend};
use rota_fencing_devices::redfish::server as redfish;

/// What is wrong with the arguments or the accounts file.
#[derive(Debug, thiserror::Error)]
enum UsageError {
    #[error("{0} needs a value")]
    MissingValue(String),
    #[error("unknown option {0}")]
    UnknownOption(String),
    #[error("{0} is needed")]
    MissingOption(&'static str),
    #[error("missing argument: give the simulated BMC's power control program after --")]
    MissingProgram,
    #[error("{file}: {error}")]
    UnreadableAccounts { file: String, error: std::io::Error },
    #[error("--certificate and --key must be given together")]
    IncompleteIdentity,
    #[error("IPMI cipher suite {0} is not supported; use 3 or 17")]
    UnsupportedSuite(String),
    #[error("each line of the accounts file must be name:password:privilege")]
    MalformedAccount,
}

const USAGE: &str = "usage: rota-bmc --listen ADDRESS:PORT --accounts FILE [--suites 3,17] \
                     [--redfish ADDRESS:PORT [--certificate FILE --key FILE]] \
                     -- PROGRAM [ARGUMENT...]";

struct Settings {
    listen: String,
    accounts: Vec<Account>,
    suites: Vec<CipherSuite>,
    /// Accept cipher suite 0, like a vulnerable BMC.
    allow_cipher_zero: bool,
    redfish_address: Option<String>,
    /// Files with a certificate and its key.
    tls_files: Option<(String, String)>,
    power_program: Vec<String>,
}

fn main() -> ExitCode {
    let settings = match parse_settings() {
        Ok(settings) => settings,
        Err(problem) => {
            eprintln!("rota-bmc: {problem}\n{USAGE}");
            return ExitCode::from(2);
        }
    };
    match serve(settings) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("rota-bmc: {error}");
            ExitCode::FAILURE
        }
    }
}

fn serve(settings: Settings) -> std::io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let socket = tokio::net::UdpSocket::bind(&settings.listen).await?;
        let power = PowerBackend::Program(settings.power_program);
        if let Some(address) = &settings.redfish_address {
            let listener = tokio::net::TcpListener::bind(address).await?;
            let identity = match &settings.tls_files {
                None => None,
                Some((certificate, key)) => {
                    Some(redfish::tls_acceptor(&std::fs::read(certificate)?, &std::fs::read(key)?)?)
                }
            };
            let behaviour = redfish::Behaviour::default();
            let bmc = redfish::Bmc::new(settings.accounts.clone(), power.clone(), behaviour);
            tokio::spawn(bmc.serve(listener, identity));
        }
        println!("listening on {}", socket.local_addr()?);
        let behaviour = Behaviour {
            suites: settings.suites,
            zero: settings.allow_cipher_zero,
            ..Behaviour::default()
        };
        Bmc::new(settings.accounts, power, behaviour).serve(socket).await
    })
}

fn parse_settings() -> Result<Settings, UsageError> {
    let (mut listen, mut accounts, mut suites) = (None, None, "3,17".to_owned());
    let (mut redfish_address, mut certificate, mut key) = (None, None, None);
    let mut arguments = std::env::args().skip(1);
    while let Some(argument) = arguments.next() {
        let mut value = || arguments.next().ok_or(UsageError::MissingValue(argument.clone()));
        match argument.as_str() {
            "--listen" => listen = Some(value()?),
            "--accounts" => accounts = Some(value()?),
            "--suites" => suites = value()?,
            "--redfish" => redfish_address = Some(value()?),
            "--certificate" => certificate = Some(value()?),
            "--key" => key = Some(value()?),
            "--" => break,
            other => return Err(UsageError::UnknownOption(other.into())),
        }
    }
    let power_program: Vec<String> = arguments.collect();
    if power_program.is_empty() {
        return Err(UsageError::MissingProgram);
    }
    let file = accounts.ok_or(UsageError::MissingOption("--accounts"))?;
    let text = std::fs::read_to_string(&file)
        .map_err(|error| UsageError::UnreadableAccounts { file, error })?;
    let tls_files = match (certificate, key) {
        (None, None) => None,
        (Some(certificate), Some(key)) => Some((certificate, key)),
        _ => return Err(UsageError::IncompleteIdentity),
    };
    let suite = |name: &str| match name {
        "3" => Ok(CipherSuite::Three),
        "17" => Ok(CipherSuite::Seventeen),
        other => Err(UsageError::UnsupportedSuite(other.into())),
    };
    Ok(Settings {
        listen: listen.ok_or(UsageError::MissingOption("--listen"))?,
        accounts: text
            .lines()
            .filter(|l| !l.is_empty())
            .map(parse_account)
            .collect::<Result<_, _>>()?,
        allow_cipher_zero: suites.split(',').any(|name| name == "0"),
        suites: suites
            .split(',')
            .filter(|name| *name != "0")
            .map(suite)
            .collect::<Result<_, _>>()?,
        redfish_address,
        tls_files,
        power_program,
    })
}

fn parse_account(line: &str) -> Result<Account, UsageError> {
    let (name, rest) = line.split_once(':').ok_or(UsageError::MalformedAccount)?;
    let (password, privilege) = rest.rsplit_once(':').ok_or(UsageError::MalformedAccount)?;
    let privilege = match privilege {
        "user" => 2,
        "operator" => 3,
        "administrator" => 4,
        _ => return Err(UsageError::MalformedAccount),
    };
    Ok(Account::new(name, password, privilege))
}
