//! A data directory opens with its own number of nodes, other people's files in it stay, and secrets are private.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use crate::support::broker::Broker;
use crate::support::process::run_kt;
use crate::support::{Outcome, copy_dir, kt};

/// Runs a shell command under `kt dev`, with `kt` as `$0`.
fn dev(dir: &Path, options: &[&str], script: &str) -> Outcome {
    let [dir, kt] = [dir, kt()].map(|path| path.to_str().expect("UTF-8"));
    run_kt(
        &[&["dev", "--data-dir", dir], options, &["--", "sh", "-c", script, kt]].concat(),
        b"",
    )
}

#[test]
fn a_directory_opens_only_with_its_number_of_nodes() {
    let dir = tempfile::tempdir().unwrap();
    let filled = dev(
        dir.path(),
        &["--nodes", "3", "--topic", "orders:1:3"],
        r#"seq 10 | "$0" console-producer orders"#,
    );
    assert_eq!(filled.exit, 0, "{}", filled.err());
    for count in ["1", "2", "4"] {
        let refused = dev(dir.path(), &["--nodes", count], "true");
        let why = format!("a cluster of 3 nodes, not {count}. Start it with --nodes 3");
        assert!(refused.exit == 1 && refused.err().contains(&why), "{}", refused.err());
    }
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 3);
    assert_eq!(
        dev(dir.path(), &[], r#""$0" get-offsets orders"#).out(),
        "orders:0:10\n"
    );
    fs::remove_dir_all(dir.path().join("node-3")).unwrap();
    let refused = dev(dir.path(), &[], "true");
    assert!(
        refused.err().contains("the data of node 3 is missing"),
        "{}",
        refused.err()
    );
}

#[test]
fn the_directory_of_one_node_refuses_several() {
    let dir = tempfile::tempdir().unwrap();
    assert_eq!(dev(dir.path(), &[], "true").exit, 0);
    let refused = Broker::with_nodes(dir.path(), 3, &[]).unwrap_err();
    assert!(refused.contains("a cluster of 1 node, not 3"), "{refused}");
}

#[test]
fn folders_that_look_like_partitions_are_left_alone() {
    let dir = tempfile::tempdir().unwrap();
    let path = |name: &str| dir.path().join(name);
    for folder in ["backup-2024", "photos-1", "empty-0"] {
        fs::create_dir(path(folder)).unwrap();
    }
    let files = ["backup-2024/notes.txt", "photos-1/draft.tmp.jpg"];
    files.iter().for_each(|file| fs::write(path(file), "mine").unwrap());
    assert_eq!(
        dev(dir.path(), &["--topic", "orders", "--topic", "photos:1"], "true").exit,
        0
    );
    copy_dir(&path("orders-0"), &path("orders-copy-0"));
    for change in ["create backup --partitions 2025", "alter photos --partitions 2"] {
        let refused = dev(dir.path(), &[], &format!(r#""$0" topics {change}"#));
        let said = refused.out() + &refused.err();
        assert!(refused.exit == 1 && said.contains("not those of a partition"), "{said}");
    }
    assert!(files.iter().all(|file| fs::read(path(file)).unwrap() == b"mine"));
    assert!(path("empty-0").exists() && path("orders-copy-0").exists());

    let other = tempfile::tempdir().unwrap();
    copy_dir(&path("orders-0"), &other.path().join("orders-0"));
    let refused = Broker::on(other.path(), &[]).unwrap_err();
    assert!(
        refused.contains("orders-0 is a partition of another cluster"),
        "{refused}"
    );
    assert!(other.path().join("orders-0").exists());
}

#[test]
fn temporary_data_and_credentials_are_private() {
    let temp = tempfile::tempdir().unwrap();
    let script = r#"umask 022; exec "$0" dev --tls --sasl scram-sha-256:a:b -- sh -c 'ls -l "$TMPDIR"'"#;
    let listed = Command::new("sh")
        .args(["-c", script])
        .arg(kt())
        .env("TMPDIR", temp.path())
        .output()
        .unwrap();
    let listed = String::from_utf8_lossy(&listed.stdout);
    let modes: Vec<&str> = listed.lines().skip(1).map(|line| &line[..10]).collect();
    assert_eq!(modes.len(), 3, "data, certificates and the client's settings: {listed}");
    assert!(modes.iter().all(|mode| mode.ends_with("------")), "{listed}");

    assert_eq!(dev(temp.path(), &[], "true").exit, 0);
    let metadata = fs::metadata(temp.path().join("__cluster_metadata-0")).unwrap();
    assert_eq!(metadata.permissions().mode() & 0o077, 0);
}
