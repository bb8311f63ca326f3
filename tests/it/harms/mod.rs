//! Each harm is refused with nothing changed, done with `--accept`, and not reported on a healthy cluster.

mod cluster;
mod copies;
mod groups;
mod load;
mod plans;
mod readers;
mod repeated_jobs;
mod services;
mod writers;

use kt_common::harm::HarmId;

use crate::support::user::User;

/// Each field but the first two is a line for a shell. An id may have several rows.
pub struct Row {
    pub id: &'static str,
    /// The options of the row's own `kt broker`, which has an authorizer.
    pub broker: &'static str,
    pub setup: &'static str,
    /// It must end with the `kt` command, because options are appended.
    pub harmful: &'static str,
    /// Whether that command has `--dry-run`.
    pub has_dry_run: bool,
    /// Prints what the harmful command changes.
    pub state: &'static str,
    /// A similar command that does no harm. It runs first.
    pub healthy: &'static str,
}

pub fn walk(rows: &[Row]) {
    for row in rows {
        let (user, _broker) = User::with_broker(row.broker);
        user.succeed(&format!("set -e; {}", row.setup));

        let healthy = user.run(row.healthy);
        let is_silent = !healthy.err().contains("warning") && !healthy.err().contains("--accept");
        assert!(healthy.exit == 0 && is_silent, "{}: {}", row.healthy, healthy.err());

        let before = user.succeed(row.state);
        let accept = format!("--accept {}", row.id);
        let other = HarmId::all().find(|id| id.name() != row.id).unwrap();
        user.fail(&format!("{} --yes --accept {other}", row.harmful), &accept);
        if row.has_dry_run {
            user.fail(&format!("{} --dry-run", row.harmful), &accept);
        }
        assert_eq!(user.succeed(row.state), before, "{}", row.harmful);

        user.succeed(&format!("{} {accept}", row.harmful));
        assert_ne!(user.succeed(row.state), before, "{} {accept}", row.harmful);
    }
}

#[test]
fn every_harm_has_a_row_and_a_line_in_the_manual() {
    let rows = [
        cluster::ROWS,
        copies::ROWS,
        groups::ROWS,
        load::ROWS,
        plans::ROWS,
        readers::ROWS,
        services::ROWS,
        writers::ROWS,
    ];
    let manual = std::fs::read_to_string(crate::support::root().join("docs/start/commands.md")).unwrap();

    for id in HarmId::all() {
        assert!(rows.iter().copied().flatten().any(|row| row.id == id.name()), "{id}");
        assert!(manual.contains(&format!("| `{id}` | {} |", id.summary())), "{id}");
    }
}
