//! Java's check for revoked certificates, which kt cannot make.

use crate::support::user::User;

const SWITCH: &str = "-Dcom.sun.net.ssl.checkRevocation";

#[test]
fn a_revocation_check_is_refused_and_not_skipped() {
    let user = User::of("");
    let list = |broker: &str, options: &str| format!("kt dev {broker} -- env KAFKA_OPTS='{options}' kt topics list");

    user.fail(
        &list("--tls", &format!("{SWITCH}=TRUE")),
        &format!("append {SWITCH}=false"),
    );
    user.succeed(&list("--tls", &format!("{SWITCH}=true {SWITCH}=false")));
    user.succeed(&list("", &format!("{SWITCH}=true")));
}
