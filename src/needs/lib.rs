//! Attributes that skip a test on a machine without the programs that it needs. They go above `#[test]`.
//!
//! A running test can only pass or fail. So build.rs looks for the programs, and these attributes become
//! `#[ignore = "needs ..."]` where one is missing. `.ci/run` looks for those reasons in the output of the tests.

use proc_macro::TokenStream;

/// The test runs Apache Kafka, or another Java program.
#[proc_macro_attribute]
pub fn java(_: TokenStream, test: TokenStream) -> TokenStream {
    ignore_unless(env!("HAS_JAVA"), "Java and Maven", test)
}

/// The test starts MIT's KDC and Apache Kafka.
#[proc_macro_attribute]
pub fn kerberos(_: TokenStream, test: TokenStream) -> TokenStream {
    let what = "Java, Maven, krb5-kdc, krb5-admin-server and krb5-user";
    ignore_unless(env!("HAS_KERBEROS"), what, test)
}

/// The test runs shell commands with `jq` and `curl`.
#[proc_macro_attribute]
pub fn jq(_: TokenStream, test: TokenStream) -> TokenStream {
    ignore_unless(env!("HAS_JQ"), "jq and curl", test)
}

/// The test starts an S3 server.
#[proc_macro_attribute]
pub fn s3(_: TokenStream, test: TokenStream) -> TokenStream {
    ignore_unless(env!("HAS_S3"), "SeaweedFS", test)
}

/// The test starts a bastion.
#[proc_macro_attribute]
pub fn tunnels(_: TokenStream, test: TokenStream) -> TokenStream {
    ignore_unless(
        env!("HAS_TUNNELS"),
        "openssh-server, microsocks, tinyproxy-bin and libnss-wrapper",
        test,
    )
}

/// The test runs kcat, and Apache Kafka.
#[proc_macro_attribute]
pub fn kcat(_: TokenStream, test: TokenStream) -> TokenStream {
    ignore_unless(env!("HAS_KCAT"), "Java, Maven and kcat", test)
}

/// The test opens a page.
#[proc_macro_attribute]
pub fn browser(_: TokenStream, test: TokenStream) -> TokenStream {
    ignore_unless(env!("HAS_BROWSER"), "Chromium or Chrome", test)
}

/// The test builds the image and runs it.
#[proc_macro_attribute]
pub fn containers(_: TokenStream, test: TokenStream) -> TokenStream {
    let what = "root, podman, runc, busybox-static and bash-static";
    ignore_unless(env!("HAS_CONTAINERS"), what, test)
}

fn ignore_unless(found: &str, what: &str, test: TokenStream) -> TokenStream {
    if found == "true" {
        return test;
    }
    let ignore = format!("#[ignore = \"needs {what}\"]");
    let mut ignored: TokenStream = ignore.parse().expect("an attribute");
    ignored.extend(test);
    ignored
}
