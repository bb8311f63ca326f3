//! What `--from` and `--to` name.

use std::path::Path;

use kt_client::props::Properties;
use kt_copy::backup::Place;
use kt_copy::{Cluster, Source};
use kt_frame::args::opts::{PROPERTY, ROUTE};
use kt_frame::cluster::contexts_file::Contexts;
use kt_frame::cluster::{Access, Choice, ConnectionOptions, Session};
use kt_frame::server::backup::KeyArgs;
use kt_frame::{CliError, CliResult, Ui};

use crate::backup;

#[derive(Clone, Debug)]
pub enum Side {
    Cluster(Box<Cluster>),
    Backup(Place),
}

/// A mistyped context must not become a directory, so that needs a slash or a leading dot.
fn is_backup(name: &str) -> bool {
    match Place::of(name) {
        Place::Bucket(_) => true,
        Place::Directory(_) => !name.contains("://") && (name.contains(['/', '\\']) || name.starts_with('.')),
    }
}

/// Of two clusters, `--via` and `--map` are for the one that is not named. Through a tunnel, `--to localhost:9092` would be
/// the other end's.
pub fn limit_route(ui: &mut Ui, names: [Option<&str>; 2]) -> CliResult {
    if names.into_iter().flatten().any(is_backup) {
        return Ok(());
    }
    if names.iter().all(Option::is_some) && ui.common.has(PROPERTY) {
        return Err(CliError::usage(
            "-X could mean either cluster; use --from-config and --to-config, or contexts",
        ));
    }
    ui.common.remove(PROPERTY);

    if names.iter().all(Option::is_some) && ROUTE.iter().any(|option| ui.common.has(option)) {
        return Err(CliError::usage(
            "--via and --map could mean either cluster; name theirs with --bootstrap-server in place of --from or --to, or put them in its context",
        ));
    }
    ROUTE.iter().for_each(|option| ui.common.remove(option));
    Ok(())
}

impl Side {
    pub async fn open(
        ui: &mut Ui,
        session: &Session,
        name: Option<&str>,
        config_file: Option<&str>,
        current: &Choice,
        access: Access,
    ) -> CliResult<Self> {
        let (context, servers) = match name {
            Some(name) if is_backup(name) => {
                return Ok(Self::Backup(Place::of(name)));
            }
            Some(name) if name.contains(':') => (None, Some(name)),
            Some(name) => {
                let hint = |e: CliError| match Path::new(name).is_dir() {
                    true => CliError::failed(format!(
                        "there is no context '{name}'; for the directory, write ./{name}"
                    )),
                    false => CliError::failed(format!(
                        "{}\na server address needs a port, and a directory needs a slash: ./{name}",
                        e.plain_text()
                    )),
                };
                Contexts::load()?.pick(Some(name)).map_err(hint)?;
                (Some(name), None)
            }
            None => (None, None),
        };
        let given = ConnectionOptions {
            servers,
            config_file,
            ..ConnectionOptions::default()
        };
        let choice = if name.is_some() {
            Choice::in_context(ui, session, context, given)?
        } else {
            current.clone()
        };
        let target = choice.open(ui, session, access)?;
        let admin = target.admin(ui).await?;
        let mut props = target.connect.props.clone();
        props.set("bootstrap.servers", target.bootstrap_servers());
        Ok(Self::Cluster(Box::new(Cluster { admin, props })))
    }

    pub async fn source(&self, keys: &KeyArgs) -> CliResult<Source> {
        Ok(match self {
            Self::Cluster(cluster) => Source::cluster(Cluster::clone(cluster)),
            Self::Backup(place) => backup::open(place.clone(), keys).await?.into(),
        })
    }

    pub fn is_backup(&self) -> bool {
        matches!(self, Self::Backup(_))
    }

    pub fn props(&self) -> Option<&Properties> {
        match self {
            Self::Cluster(cluster) => Some(&cluster.props),
            Self::Backup(_) => None,
        }
    }
}
