//! What `kt` says about mistakes in command lines and properties.

use std::sync::atomic::Ordering::SeqCst;

use super::mock::{BYTES_IN, Jvm, Options};
use crate::support::user::User;

#[test]
fn a_mistake_fails_and_is_explained() {
    let jvm = Jvm::start(Options::default());
    let user = User::of("");
    let jmx = format!("kt jmx {BYTES_IN} --jmx-url 127.0.0.1:{}", jvm.port);

    user.fail(
        &format!("{jmx} -X kt.jmx.ssl.enable=true"),
        "unknown property kt.jmx.ssl.enable",
    );
    assert_eq!(jvm.state.logins.load(SeqCst), 0);

    for (options, message) in [
        ("'typo:*'", "nothing was found for typo:*"),
        ("a:b=c --report-format csv --one-time", "nothing was found for a:b=c"),
        ("--one-time a:b=c", "nothing was found for a:b=c"),
        ("--attributes Cuont", "readable attribute Cuont"),
        ("--report-format json --one-time", "use -o json"),
        ("--wait 5s", "--wait takes no duration"),
        ("--jmx-auth-prop al:secret", "USERNAME=PASSWORD"),
        ("--jmx-ssl-enable true", "may not use TLS"),
    ] {
        let outcome = user.run(&format!("{jmx} {options}"));
        assert!(
            outcome.exit != 0 && outcome.err().contains(message),
            "{options}: {}",
            outcome.err()
        );
    }
}

#[test]
fn a_password_in_a_url_is_not_printed() {
    let jvm = Jvm::start(Options::default());
    let url = format!("service:jmx:rmi:///jndi/rmi://al:secret@127.0.0.1:{}/jmxrmi", jvm.port);

    let errors = User::of("").run(&format!("kt jmx --jmx-url {url}")).err();
    assert!(
        errors.contains("--jmx-auth-prop") && !errors.contains("secret"),
        "{errors}"
    );
}

#[test]
fn a_mistyped_port_property_is_reported() {
    let (user, _cluster) = User::with_broker("");
    user.warn("kt brokers list -X kt.jmx.prot=1", "unknown property kt.jmx.prot");
}
