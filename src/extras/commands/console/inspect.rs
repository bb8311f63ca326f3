//! `kt ui --config FILE --check` and `--user`: inspects a team's configuration without starting the console.

use std::path::Path;
use std::time::Duration;

use kt_console::{Config, Finding, UserView};
use kt_formats::check::Truth;
use kt_formats::printable;
use kt_frame::cluster::connect_deadline;
use kt_frame::{CliError, CliResult, Ui};

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Debug, clap::Args)]
pub struct InspectArgs {
    /// Check the --config file against its clusters instead of serving. Exit with 1 if a name or mask matches nothing, or
    /// cannot be checked.
    #[arg(long, requires = "config")]
    check: bool,
    /// Print the roles, permissions and masks that --config gives this user, instead of serving.
    #[arg(long, value_name = "NAME", requires = "config")]
    user: Option<String>,
    /// A group that the identity provider reports for --user. Repeatable.
    #[arg(long, value_name = "NAME", requires = "user")]
    user_group: Vec<String>,
}

impl InspectArgs {
    pub fn is_requested(&self) -> bool {
        self.check || self.user.is_some()
    }
}

pub async fn run(ui: &mut Ui, args: &InspectArgs, path: &Path) -> CliResult {
    let config = Config::read_without_state(path).map_err(|e| CliError::failed(e.to_string()))?;
    let clusters = super::team_clusters(&config, false)?;
    let timeout = connect_deadline::given(&ui.common)?.unwrap_or(DEFAULT_TIMEOUT);
    let inspection = config.inspect(clusters, timeout);

    if let Some(user) = &args.user {
        let views = inspection.view_as(user, &args.user_group).await;
        print_views(ui, user, &views.map_err(|e| CliError::failed(e.to_string()))?)?;
    }

    if args.check {
        report(ui, path, inspection.check().await)?;
    }
    Ok(())
}

fn print_views(ui: &mut Ui, user: &str, views: &[UserView]) -> CliResult {
    if views.is_empty() {
        writeln!(ui.out(), "{user} has no role in any cluster")?;
    }

    for view in views {
        writeln!(ui.out(), "cluster {} (roles: {})", view.cluster, view.roles.join(", "))?;

        for resource in &view.resources {
            let name = printable::line(&resource.name);
            write!(ui.out(), "  {} {name}: {}", resource.kind, resource.rights.join(", "))?;

            if !resource.masks.is_empty() {
                write!(ui.out(), "; masked: {}", resource.masks.join(", "))?;
            }
            writeln!(ui.out())?;
        }
    }
    Ok(())
}

fn report(ui: &mut Ui, path: &Path, findings: Vec<Finding>) -> CliResult {
    for finding in &findings {
        writeln!(ui.out(), "{}", printable::line(&finding.message))?;
    }

    let file = path.display();
    match Truth::all(findings.into_iter().map(|finding| finding.is_correct)) {
        Truth::Yes => Ok(writeln!(ui.out(), "{file}: every name and mask matches")?),
        Truth::No => Err(CliError::failed(format!(
            "{file} has names or masks that match nothing"
        ))),
        Truth::Unknown(()) => Err(CliError::failed(format!("{file} could not be checked completely"))),
    }
}
