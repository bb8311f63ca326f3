//! Changes of a schema registry, which pass the journal or a dry run like those of a cluster.

use kt_apply::schemas::registration;
use kt_changes::plan::{Edit, Resource, State};
use kt_common::origin::Origin;
use kt_frame::cluster::Session;
use kt_frame::{CliError, CliResult, Ui};
use kt_records::subjects;
use kt_schemas::client::{Client, ClientError, SchemaText, Setting};

/// In a dry run, the answer is the default.
fn pass<T: Default>(
    ui: &Ui,
    session: &Session,
    registry: &Client,
    edit: Option<Edit>,
    make: impl FnOnce() -> Result<T, ClientError>,
) -> CliResult<T> {
    let place = Origin {
        servers: registry.url().to_owned(),
        ..Origin::default()
    };
    let gate = session.gate_of_service(ui, place)?;
    let made = gate.around_unsure(edit.into_iter().collect(), make, ClientError::may_be_applied)?;

    Ok(made.unwrap_or_default())
}

/// The state before. A change can do without it, unless the registry is away, but a dry run cannot.
fn known<T>(session: &Session, read: Result<T, ClientError>) -> CliResult<Option<T>> {
    match read {
        Err(e) if session.is_dry_run() || matches!(e, ClientError::Unreachable { .. }) => Err(e.into()),
        read => Ok(read.ok()),
    }
}

pub fn register(
    ui: &Ui,
    session: &Session,
    registry: &Client,
    subject: &str,
    schema: &SchemaText,
    normalize: bool,
) -> CliResult<u32> {
    let unread = || {
        Some(Edit::new(
            Resource::other("schema", subject),
            None,
            State::Is("a new version".into()),
        ))
    };
    let edit = known(session, registration(registry, subject, schema, normalize))?.unwrap_or_else(unread);
    if let Some(edit) = edit.as_ref().filter(|_| session.is_dry_run()) {
        registry.parse(subject, schema)?;
        if edit.before != State::Absent
            && let Some(why) = registry.incompatibilities(subject, None, schema)?
        {
            return Err(CliError::failed(format!(
                "the schema is not compatible: {}",
                why.join("; ")
            )));
        }
    }
    pass(ui, session, registry, edit, || {
        registry.register(subject, schema, normalize)
    })
}

pub fn delete(
    ui: &Ui,
    session: &Session,
    registry: &Client,
    subject: &str,
    version: Option<&str>,
    permanent: bool,
) -> CliResult<Vec<i64>> {
    // What is deleted for good has been deleted softly before, and cannot be read.
    let found = if permanent {
        None
    } else {
        known(session, registry.version(subject, version.unwrap_or("latest")))?
    };
    let before = found.map(|found| State::Is(format!("version {}, id {}", found.version, found.id).into()));
    let name = version.map_or_else(|| subject.to_owned(), |version| format!("{subject}, version {version}"));
    let edit = Edit::new(Resource::other("schema", name), before, State::Absent);
    pass(ui, session, registry, Some(edit), || {
        registry.delete(subject, version, permanent)
    })
}

/// Sets or removes a setting, and returns the value that applies then.
pub fn set(
    ui: &Ui,
    session: &Session,
    registry: &Client,
    setting: Setting,
    subject: Option<&str>,
    value: Option<&str>,
) -> CliResult<String> {
    let what = match setting {
        Setting::Compatibility => "compatibility",
        Setting::Mode => "mode",
    };
    if matches!(setting, Setting::Compatibility)
        && let Some(subject) = subject.filter(|_| value.is_some())
        && let Some(harm) = known(session, subjects::misspelled(registry, subject))?.flatten()
    {
        ui.consent().permit(harm)?;
    }

    let before = known(session, registry.setting(setting, subject))?.map(|old| State::Is(old.into()));
    let edit = Edit::new(
        Resource::other(what, subject.unwrap_or("of all subjects")),
        before,
        State::of(value),
    );
    pass(ui, session, registry, Some(edit), || match value {
        Some(value) => registry.set(setting, subject, value),
        None => registry
            .unset(setting, subject)
            .and_then(|()| registry.setting(setting, subject)),
    })
}
