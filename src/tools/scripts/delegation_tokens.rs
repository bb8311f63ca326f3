//! `kafka-delegation-tokens.sh` (Kafka: `DelegationTokenCommand`, KIP-48): creates, renews, expires and describes
//! delegation tokens.
//!
//! With `-o json|jsonl|csv|table` (only as `kt delegation-tokens`), `--describe` prints a row of `TOKENS` per token, and
//! the other actions print one of `CHANGES`. Times are in UTC.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chrono::{DateTime, Local, SecondsFormat};
use kt_changes::plan;
use kt_changes::plan::actions::SetTokenExpiry;
use kt_client::ApiError;
use kt_client::admin::{Admin, CreateDelegationTokenOptions, DelegationToken, Principal};
use kt_frame::args::opts::OptError;
use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::{Session, Target, log_client_error};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Opt, Parsed, Tool, Ui};
use kt_java::lang;
use serde_json::{Value, json};

pub static TOOL: Tool = Tool {
    script: "kafka-delegation-tokens",
    names: &["delegation-tokens"],
    about: "This tool helps to create, renew, expire, or describe delegation tokens.",
    opts: opt::TABLE,
    run: kt_frame::runs!(run),
    summary: "Create, renew, expire and list delegation tokens",
    purpose: Purpose::Security,
    scopes: &[
        (&["expiry-time-period"], &["expire"]),
        (&["hmac"], &["expire", "renew"]),
        (&["max-life-time-period", "renewer-principal"], &["create"]),
        (&["owner-principal"], &["create", "describe"]),
        (&["renew-time-period"], &["renew"]),
    ],
    verbs: &[opt::CREATE, opt::RENEW, opt::EXPIRE, opt::DESCRIBE],
    examples: &[
        (
            "kt delegation-tokens create --max-life-time-period 3600000 --command-config alice.properties",
            "Create a token that is valid for at most an hour",
        ),
        (
            "kt delegation-tokens describe --command-config alice.properties",
            "Show your tokens",
        ),
    ],
    shapes: &[&TOKENS, &CHANGES],
    ..Tool::DEFAULT
};

kt_frame::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String").help("REQUIRED: Brokers to connect to."),
    COMMAND_CONFIG = Opt::value("command-config", "String").help(
        "REQUIRED: Client properties file. Tokens need a connection that is authenticated with SASL or a certificate.",
    ),
    CREATE = Opt::flag("create").help("Create a token. Requires --max-life-time-period."),
    DESCRIBE = Opt::flag("describe").help("Show tokens."),
    EXPIRE = Opt::flag("expire").help("Let a token expire. Requires --hmac and --expiry-time-period."),
    EXPIRY_TIME_PERIOD = Opt::optional("expiry-time-period", "Long")
        .help("With --expire: milliseconds until the token expires. -1 means now."),
    DRY_RUN = *kt_frame::args::opts::DRY_RUN,
    HELP = Opt::flag("help").help("Print this help."),
    HMAC = Opt::optional("hmac", "String").help("HMAC of the token to renew or expire."),
    MAX_LIFE_TIME_PERIOD = Opt::optional("max-life-time-period", "Long").help(
        "With --create: milliseconds after which the token cannot be renewed. -1 means the broker's \
         delegation.token.max.lifetime.ms.",
    ),
    OWNER_PRINCIPAL = Opt::optional("owner-principal", "String")
        .help("With --create: who the token is for. With --describe: whose tokens to show. Such as User:alice."),
    RENEW = Opt::flag("renew").help("Renew a token. Requires --hmac and --renew-time-period."),
    RENEW_TIME_PERIOD = Opt::optional("renew-time-period", "Long").help(
        "With --renew: milliseconds until the token expires. -1 means the broker's delegation.token.expiry.time.ms.",
    ),
    RENEWER_PRINCIPAL = Opt::optional("renewer-principal", "String")
        .help("With --create: who else may renew the token, such as User:bob."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

static TOKENS: Shape = Shape {
    action: "--describe",
    columns: &[
        table::text("token_id", "id of the token, the user name to authenticate with"),
        table::text("hmac", "secret of the token, the password to authenticate with"),
        table::text("owner", "who the token is for"),
        table::text("requester", "who created it"),
        table::list("renewers", "who else may renew it"),
        table::text("issue_time", "when it was created"),
        table::text("expiry_time", "when it expires unless it is renewed"),
        table::text("max_time", "when it expires in any case"),
    ],
};

static CHANGES: Shape = Shape {
    action: "--create, --renew, --expire",
    columns: &[
        table::text("token_id", "id of the new token; null unless one was created"),
        table::text("hmac", "secret of the token"),
        table::text("expiry_time", "when it expires"),
        table::ERROR,
    ],
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let p = &line.options;
    let action = check(p)?;
    let access = session.begin_action(ui, action != opt::DESCRIBE, p.has(opt::DRY_RUN));
    let target = Target::open(ui, session, p, access)?;
    let admin = target.admin(ui).await?;
    let end = match action.name {
        "create" => create(ui, &admin, p).await,
        "describe" => describe(ui, &admin, p).await,
        _ => change_expiry(ui, &admin, p, action).await,
    };
    match end {
        Err(CliError::Request(e)) => {
            log_client_error(ui, &target.connect, &e)?;
            match ui.format() {
                Format::Kafka => Err(CliError::failed(e.to_string())),
                _ => Err(e.into()),
            }
        }
        other => other,
    }
}

/// Kafka's `checkArgs`. Returns the option of the action.
fn check(p: &Parsed) -> CliResult<&'static Opt> {
    const ACTIONS: [&Opt; 4] = [opt::CREATE, opt::RENEW, opt::EXPIRE, opt::DESCRIBE];
    let given: Vec<&'static Opt> = ACTIONS.into_iter().filter(|action| p.has(action)).collect();
    let [action] = given[..] else {
        return Err(CliError::usage_with_help(
            "Command must include exactly one action: --create, --renew, --expire or --describe",
        ));
    };
    p.require(&[opt::BOOTSTRAP_SERVER, opt::COMMAND_CONFIG])?;
    let (required, invalid): (&[&Opt], &[&Opt]) = match action.name {
        "create" => (
            &[opt::MAX_LIFE_TIME_PERIOD],
            &[opt::HMAC, opt::RENEW_TIME_PERIOD, opt::EXPIRY_TIME_PERIOD],
        ),
        "renew" => (
            &[opt::HMAC, opt::RENEW_TIME_PERIOD],
            &[
                opt::RENEWER_PRINCIPAL,
                opt::MAX_LIFE_TIME_PERIOD,
                opt::EXPIRY_TIME_PERIOD,
                opt::OWNER_PRINCIPAL,
            ],
        ),
        "expire" => (
            &[opt::HMAC, opt::EXPIRY_TIME_PERIOD],
            &[opt::MAX_LIFE_TIME_PERIOD, opt::RENEW_TIME_PERIOD, opt::OWNER_PRINCIPAL],
        ),
        _ => (
            &[],
            &[
                opt::RENEW_TIME_PERIOD,
                opt::MAX_LIFE_TIME_PERIOD,
                opt::HMAC,
                opt::EXPIRY_TIME_PERIOD,
            ],
        ),
    };
    p.require(required)?;
    p.forbid(action, invalid)?;
    Ok(action)
}

async fn create(ui: &mut Ui, admin: &Admin, p: &Parsed) -> CliResult {
    let renewers = principals(p, opt::RENEWER_PRINCIPAL)?;
    let max_lifetime_ms = milliseconds(p, opt::MAX_LIFE_TIME_PERIOD)?;
    let as_text = ui.format() == Format::Kafka;
    if as_text {
        let renewers = bracketed(&renewers);
        writeln!(
            ui.out(),
            "Calling create token operation with renewers :{renewers} , max-life-time-period :{max_lifetime_ms}"
        )?;
    }
    let options = CreateDelegationTokenOptions {
        renewers,
        owner: principals(p, opt::OWNER_PRINCIPAL)?.into_iter().next(),
        max_lifetime_ms,
    };
    let created = plan::apply(admin, options).await;
    if !as_text {
        return match created {
            Ok(t) => report(
                ui,
                Some(&t.token_id),
                Some(&STANDARD.encode(&t.hmac)),
                Ok(t.expiry_timestamp),
            ),
            Err(e) => report(ui, None, None, Err(e)),
        };
    }
    let token = created?;
    writeln!(ui.out(), "Created delegation token with tokenId : {}", token.token_id)?;
    print(ui, &[token])
}

/// `--renew` and `--expire`, which both set the time at which a token expires.
async fn change_expiry(ui: &mut Ui, admin: &Admin, p: &Parsed, action: &Opt) -> CliResult {
    let hmac = p.value(opt::HMAC)?.ok_or_else(|| no_value(opt::HMAC))?;
    let renews = action == opt::RENEW;
    let period = if renews {
        opt::RENEW_TIME_PERIOD
    } else {
        opt::EXPIRY_TIME_PERIOD
    };
    let period_ms = milliseconds(p, period)?;
    let as_text = ui.format() == Format::Kafka;
    if as_text {
        writeln!(
            ui.out(),
            "Calling {action} token operation with hmac :{hmac} , {action}-time-period :{period_ms}"
        )?;
    }
    let secret = lang::base64_decode(hmac).map_err(CliError::illegal_argument)?;
    let expiry = plan::apply(
        admin,
        SetTokenExpiry {
            hmac: secret,
            period_ms,
            renews,
        },
    )
    .await;
    if !as_text {
        return report(ui, None, Some(hmac), expiry);
    }
    // Kafka's tool ends without a newline.
    let date = local_minute(expiry?);
    Ok(write!(
        ui.out(),
        "Completed {action} operation. New expiry date : {date}"
    )?)
}

async fn describe(ui: &mut Ui, admin: &Admin, p: &Parsed) -> CliResult {
    let owners = principals(p, opt::OWNER_PRINCIPAL)?;
    let as_text = ui.format() == Format::Kafka;
    match owners.as_slice() {
        _ if !as_text => {}
        [] => writeln!(ui.out(), "Calling describe token operation for current user.")?,
        _ => writeln!(
            ui.out(),
            "Calling describe token operation for owners: {}",
            bracketed(&owners)
        )?,
    }
    // Without --owner-principal, Kafka's script asks for the tokens of no owner instead of any, and so shows none.
    let any_owner = owners.is_empty() && !ui.dialect().keeps_quirks();
    let filter = (!any_owner).then_some(owners.as_slice());
    let tokens = admin.describe_delegation_tokens(filter).await?;
    if as_text {
        write!(ui.out(), "Total number of tokens : {}", tokens.len())?;
        return print(ui, &tokens);
    }
    let mut sheet = Sheet::new(&TOKENS);
    for t in &tokens {
        sheet.push(vec![
            json!(t.token_id),
            json!(STANDARD.encode(&t.hmac)),
            json!(t.owner.to_string()),
            json!(t.requester.to_string()),
            t.renewers.iter().map(ToString::to_string).collect(),
            iso_time(t.issue_timestamp),
            iso_time(t.expiry_timestamp),
            iso_time(t.max_timestamp),
        ]);
    }
    sheet.print(ui)
}

/// Prints the row of a change.
fn report(ui: &mut Ui, token_id: Option<&str>, hmac: Option<&str>, expiry: Result<i64, ApiError>) -> CliResult {
    let error = expiry.as_ref().err().map(ApiError::text);
    let time = expiry.as_ref().map_or(Value::Null, |ms| iso_time(*ms));
    let mut sheet = Sheet::new(&CHANGES);
    sheet.push(vec![json!(token_id), json!(hmac), time, json!(error)]);
    sheet.print(ui)?;
    expiry.map(drop).map_err(|_| CliError::reported())
}

/// Kafka's `printToken`. Every row begins with a newline.
fn print(ui: &mut Ui, tokens: &[DelegationToken]) -> CliResult {
    let mut row = |c: [&str; 8]| {
        let [id, hmac, owner, requester, renewers, issued, expiry, max] = c;
        writeln!(
            ui.out(),
            "\n{id:15} {hmac:30} {owner:15} {requester:15} {renewers:25} {issued:15} {expiry:15} {max:15}"
        )
    };
    row([
        "TOKENID",
        "HMAC",
        "OWNER",
        "REQUESTER",
        "RENEWERS",
        "ISSUEDATE",
        "EXPIRYDATE",
        "MAXDATE",
    ])?;
    for t in tokens {
        row([
            &t.token_id,
            &STANDARD.encode(&t.hmac),
            &t.owner.to_string(),
            &t.requester.to_string(),
            &bracketed(&t.renewers),
            &local_minute(t.issue_timestamp),
            &local_minute(t.expiry_timestamp),
            &local_minute(t.max_timestamp),
        ])?;
    }
    Ok(())
}

/// As Java prints a list.
fn bracketed(principals: &[Principal]) -> String {
    let names: Vec<String> = principals.iter().map(ToString::to_string).collect();
    format!("[{}]", names.join(", "))
}

fn principals(p: &Parsed, option: &Opt) -> CliResult<Vec<Principal>> {
    let parsed = p.values(option).map(|text| lang::trim(text).parse());
    parsed.collect::<Result<_, _>>().map_err(CliError::Exception)
}

fn milliseconds(p: &Parsed, option: &'static Opt) -> CliResult<i64> {
    p.parsed(option)?.ok_or_else(|| no_value(option))
}

fn no_value(option: &'static Opt) -> CliError {
    OptError::MissingArgument(option.name).into()
}

/// A timestamp as Kafka's tool prints it: in the local time zone, without seconds.
fn local_minute(timestamp: i64) -> String {
    let time = DateTime::from_timestamp_millis(timestamp).unwrap_or_default();
    time.with_timezone(&Local).format("%Y-%m-%dT%H:%M").to_string()
}

fn iso_time(timestamp: i64) -> Value {
    let time = DateTime::from_timestamp_millis(timestamp);
    json!(time.map(|t| t.to_rfc3339_opts(SecondsFormat::Secs, true)))
}

#[cfg(test)]
mod tests {
    use kt_frame::Invocation;
    use kt_frame::args::opts::parse;

    use super::*;

    fn error(invocation: Invocation, line: &str) -> String {
        let words: Vec<String> = line.split(' ').map(str::to_string).collect();
        let p = parse(opt::TABLE, invocation, &words).unwrap();
        check(&p).map_or_else(|e| e.to_string(), |action| action.to_string())
    }

    #[test]
    fn each_action_has_its_own_options() {
        let script = |line: &str| {
            error(
                Invocation::Script,
                &format!("--bootstrap-server b --command-config c {line}"),
            )
        };
        assert_eq!(
            script("--create"),
            "Missing required argument \"[max-life-time-period]\""
        );
        assert_eq!(script("--create --max-life-time-period -1"), "create");
        assert_eq!(
            script("--create --max-life-time-period -1 --hmac x"),
            "Option \"[create]\" can't be used with option \"[hmac]\""
        );
        assert_eq!(
            script("--renew --renew-time-period 1"),
            "Missing required argument \"[hmac]\""
        );
        assert_eq!(script("--expire --expiry-time-period 1 --hmac x"), "expire");
        assert!(script("--describe --create").starts_with("Command must include exactly one action"));
    }

    #[test]
    fn only_the_script_requires_a_server_and_a_properties_file() {
        assert_eq!(error(Invocation::Kt, "--describe"), "describe");
        assert_eq!(
            error(Invocation::Script, "--describe --bootstrap-server b"),
            "Missing required argument \"[command-config]\""
        );
    }
}
