//! `kt copy --verify`: compares the two sides, and changes neither.

use std::collections::BTreeSet;

use kt_copy::compare::{Comparison, Verdict};
use kt_copy::{Options, With};
use kt_formats::check::Truth;
use kt_frame::ui::edits;
use kt_frame::ui::progress::{self, Work};
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use serde_json::json;

use super::{Args, Registries, Side};
use crate::errors::copy_failed;

pub static COMPARED: Shape = Shape {
    action: "--verify",
    columns: &[
        table::text("topic", "name of the topic in the source"),
        table::text("target", "its name in the target"),
        table::number("equal", "records that both have, in the same order"),
        table::number("differences", "how many were found; standard error names them"),
        table::number(
            "unknown",
            "how many things could not be compared; standard error names them",
        ),
    ],
};

pub(super) async fn run(
    ui: &mut Ui,
    args: &Args,
    mut options: Options,
    [from, to]: [&Side; 2],
    registries: &Registries,
) -> CliResult {
    let (source, target) = (from.source(&args.keys).await?, to.source(&args.keys).await?);
    let names = args
        .topics
        .choose(&source, from.is_backup(), registries.is_in_target)
        .await?;
    options.names = args.topics.rename(&names, true)?;
    if !options.selection.filters.is_empty() {
        options.selection.decoders.extend(registries.decoder()?);
    }

    let named = args.with(to);
    let mut with = With { all: false, ..named };
    if args.with.is_empty() || named.all {
        let usual = With {
            configs: true,
            groups: true,
            ..With::default()
        };
        let offered = target.offers(&options.names, source.offers(&names, usual));

        with.configs |= offered.configs;
        with.groups |= offered.groups;
    }

    let mut topics = ui
        .waiting("asking the source", source.survey(&names, with, &progress::tell))
        .await
        .map_err(copy_failed)?
        .topics;

    // A copy with `--with all` gives a renamed topic no groups.
    if named.all && !named.groups {
        for (topic, name) in topics.iter_mut().zip(&options.names) {
            topic.groups.take_if(|_| topic.name != *name);
        }
        with.groups &= topics.iter().any(|topic| topic.groups.is_some());
    }

    registries.read(&source, &mut topics).await?;
    let translator = registries.translator(args, ui.consent(), &source, &topics, &options.names)?;
    let total = topics
        .iter()
        .flat_map(|topic| &topic.partitions)
        .map(|offsets| offsets.end.abs_diff(offsets.start));
    let bar = ui.progress(Work::Items("records", Some(total.sum())));
    let comparison = Comparison {
        source: &source,
        topics: &topics,
        target: &target,
        options: &options,
        translator: translator.as_deref(),
        watcher: &bar,
    };
    let verdicts = comparison.run(with, args.group.clone()).await.map_err(copy_failed)?;
    drop(bar);

    let mut sheet = Sheet::new(&COMPARED);
    for ((name, copy), verdict) in names.iter().zip(&options.names).zip(&verdicts) {
        sheet.push(vec![
            json!(name),
            json!(copy),
            json!(verdict.equal),
            json!(verdict.differences.len()),
            json!(verdict.unknown.len()),
        ]);
    }
    ui.announce(|ui| sheet.print(ui))?;

    let parts = [
        ("records", true),
        ("configs", with.configs),
        ("ACLs", with.acls),
        ("groups", with.groups),
        (
            "schemas",
            translator.is_some() && topics.iter().any(|topic| topic.schemas.is_some()),
        ),
    ];
    let names_of = |wanted: bool| -> Vec<&str> {
        parts
            .iter()
            .filter(|(_, is_compared)| *is_compared == wanted)
            .map(|(name, _)| *name)
            .collect()
    };

    let mut skipped = names_of(false);
    if with.configs && (from.is_backup() || to.is_backup()) {
        skipped.extend(["most broker defaults", "replication factors"]);
    }
    if !args.group.is_empty() {
        skipped.push("other groups");
    }
    if !skipped.is_empty() {
        ui.print_err(&format!("not compared: {}", skipped.join(", ")))?;
    }

    match Truth::all(verdicts.iter().map(Verdict::is_same)) {
        Truth::Yes => ui.print_err(&format!("no difference in {}", names_of(true).join(", "))),
        Truth::No => edits::fail_with(problems(&verdicts), "the target differs from the source"),
        Truth::Unknown(_) => edits::fail_with(problems(&verdicts), "not everything could be compared"),
    }
}

fn problems(verdicts: &[Verdict]) -> Vec<String> {
    let differences = verdicts.iter().flat_map(|verdict| &verdict.differences);
    // Some reasons apply to every topic.
    let unknown: BTreeSet<_> = verdicts.iter().flat_map(|verdict| &verdict.unknown).collect();

    differences.chain(unknown).cloned().collect()
}
