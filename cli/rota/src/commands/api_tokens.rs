//! `rota api token`: the credentials of the HTTP API.

use rota_client::client::{Client, DEFAULT_TOKEN_LIFETIME};
use rota_client::command::Command;
use rota_client::host::clock::{ctime, parse_long_duration};
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_protocol::api_token::{ApiTokenChange, NewApiToken};
use rota_protocol::request::ClientRequest;
use serde_json::{Value, json};

use super::history::wants_json;

pub(super) const COMMANDS: &[Command] = &[
    Command::new(
        "api token create",
        "NAME [--user USER] [--valid TIME] [--read-only]",
        "Create a token for the HTTP API and the web UI, and print its secret",
        create,
    ),
    Command::new("api token list", "[--output-format FORMAT]", "List the valid tokens", list),
    Command::new("api token revoke", "NAME", "Revoke a token on all nodes", revoke),
];

fn token_name<'a>(args: &CommandArgs<'a>) -> Result<&'a str, Error> {
    match args.positionals() {
        [name] => Ok(name),
        _ => Err(Error::Usage("give the name of one token".to_owned())),
    }
}

fn create(args: &CommandArgs<'_>) -> Result<(), Error> {
    let parse = |text| parse_long_duration(text).ok_or_else(|| Error::invalid_duration(text));
    let request = NewApiToken {
        name: token_name(args)?.to_owned(),
        user: args.value("--user").map(str::to_owned),
        valid_seconds: args.value("--valid").map_or(Ok(DEFAULT_TOKEN_LIFETIME), parse)?.as_secs(),
        read_only: args.has_option("--read-only"),
    };
    let secret = Client::connect()?.submit_for_output(&ClientRequest::CreateApiToken(request))?;
    out!("{secret}");
    Ok(())
}

fn list(args: &CommandArgs<'_>) -> Result<(), Error> {
    let as_json = wants_json(args)?;
    let tokens = Client::connect()?.api_tokens()?;
    if as_json {
        let tokens = tokens.iter().map(|it| {
            json!({ "name": it.name, "user": it.user, "expires": it.expires, "read_only": it.read_only })
        });
        out!("{:#}", Value::from_iter(tokens));
        return Ok(());
    }
    if tokens.is_empty() {
        out!("There are no valid tokens, so the HTTP API is off.");
    }
    for token in tokens {
        let access = if token.read_only { ", read-only" } else { "" };
        out!("{}: user {}{access}, expires {}", token.name, token.user, ctime(token.expires));
    }
    Ok(())
}

fn revoke(args: &CommandArgs<'_>) -> Result<(), Error> {
    let name = token_name(args)?;
    Client::connect()?.submit(&ClientRequest::ApiToken(ApiTokenChange::Revoke(name.into())))
}
