//! The product does not depend on the extras, so that the feature `core` can do without them. Nor do its lower packages
//! depend on the rules of health and GitOps.

use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::support::process::Process;
use crate::support::root;
use crate::support::user::LIMIT;

/// It composes the binary of the product and the extras.
const COMPOSER: &str = "kt";

fn cargo(arguments: &str) -> String {
    let mut command = Command::new(env!("CARGO"));
    command.args(arguments.split(' ')).arg("--offline").current_dir(root());

    let outcome = Process::start(&mut command, b"").wait(LIMIT);
    assert_eq!(outcome.exit, 0, "{}", outcome.err());
    outcome.out()
}

fn is_in_extras(path: &Value) -> bool {
    path.as_str()
        .is_some_and(|path| Path::new(path).starts_with(root().join("src/extras")))
}

/// The packages outside of `src/extras` that depend on an extra or on the composer, each with that dependency.
fn dependencies_on_extras() -> Vec<(String, String)> {
    let metadata: Value = serde_json::from_str(&cargo("metadata --no-deps --format-version 1")).expect("JSON");
    let name = |item: &Value| item["name"].as_str().expect("a name").to_owned();

    let mut found = Vec::new();
    for package in metadata["packages"].as_array().expect("packages") {
        if is_in_extras(&package["manifest_path"]) {
            continue;
        }

        for dependency in package["dependencies"].as_array().expect("dependencies") {
            if is_in_extras(&dependency["path"]) || name(dependency) == COMPOSER {
                found.push((name(package), name(dependency)));
            }
        }
    }
    found
}

#[test]
fn no_package_of_the_product_depends_on_an_extra() {
    let (of_composer, of_product): (Vec<_>, Vec<_>) = dependencies_on_extras()
        .into_iter()
        .partition(|(package, _)| package == COMPOSER);

    assert_eq!(of_product, []);
    assert!(of_composer.contains(&(COMPOSER.to_owned(), "kt-extra-commands".to_owned())));
}

#[test]
fn the_feature_core_builds_no_extra() {
    let tree = cargo("tree -p kt --no-default-features --features core --edges normal,build --prefix none");

    let extras: Vec<_> = tree.lines().filter(|line| line.contains("/src/extras/")).collect();
    assert_eq!(extras, [""; 0]);
    assert!(tree.contains("kt-tools ") && tree.contains("kt-schemas "), "{tree}");
}

#[test]
fn the_frame_and_the_engines_do_not_depend_on_health() {
    for (package, unwanted) in [
        ("kt-frame", "kt-health "),
        ("kt-lines", "kt-apply "),
        ("kt-dump-log", "kt-changes "),
    ] {
        let tree = cargo(&format!("tree -p {package} --edges normal --prefix none"));

        assert!(tree.contains("kt-records ") && !tree.contains(unwanted), "{tree}");
    }
}
