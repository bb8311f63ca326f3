//! Finds out which of the programs that some tests need are installed.

use std::path::Path;
use std::process::Command;

fn main() {
    let java = succeeds("../../tests/kafka/kafka", &["available"]);
    let kerberos = ["krb5kdc", "kadmin.local", "kinit"].into_iter().all(is_installed);
    let browsers = ["chromium", "chromium-browser", "google-chrome"];
    let containers = ["podman", "runc", "busybox", "bash-static"]
        .into_iter()
        .all(is_installed);
    let tunnels = ["sshd", "microsocks", "tinyproxy"].into_iter().all(is_installed);
    for (name, found) in [
        ("JAVA", java),
        ("KERBEROS", java && kerberos),
        ("JQ", ["jq", "curl"].into_iter().all(is_installed)),
        ("TUNNELS", tunnels && succeeds("dpkg", &["--status", "libnss-wrapper"])),
        ("KCAT", java && is_installed("kcat")),
        ("S3", is_installed("weed")),
        ("BROWSER", browsers.into_iter().any(is_installed)),
        ("CONTAINERS", containers && succeeds("test", &["-w", "/"])),
    ] {
        println!("cargo::rustc-env=HAS_{name}={found}");
    }

    // Looking again compiles the integration tests again. So this watches where package managers install programs, and
    // not all of PATH, where version managers touch their directories in every new shell.
    for dir in ["/usr/bin", "/usr/sbin", "/opt/homebrew/bin"] {
        if Path::new(dir).exists() {
            println!("cargo::rerun-if-changed={dir}");
        }
    }
    println!("cargo::rerun-if-env-changed=KT_FOUR_CORNERS");
    if !java {
        println!("cargo::rerun-if-env-changed=PATH");
        println!("cargo::rerun-if-env-changed=JAVA_HOME");
    }
}

fn succeeds(program: &str, words: &[&str]) -> bool {
    let output = Command::new(program).args(words).output();
    output.is_ok_and(|output| output.status.success())
}

fn is_installed(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut dirs = std::env::split_paths(&path).chain(["/usr/sbin".into()]);
    dirs.any(|dir| dir.join(program).is_file())
}
