//! `kt ui --check` and `--user`, and the warnings about masks at the start.

use crate::support::user::User;

fn shop() -> (User, impl Sized) {
    let (user, broker) = User::with_broker("--topic shop.orders:1 --topic shop.empty:1 --topic payroll:1");
    user.succeed(r#"echo '{"email":"secret","card":{"number":1}}' | kt produce shop.orders -H token=secret"#);
    (user, broker)
}

/// The mask is in line 14.
fn configure(user: &User, mask: &str) {
    let config = format!(
        "listen = '127.0.0.1:0'\n[proxy]\ntrusted = ['127.0.0.1']\nuser_header = 'X-User'\n\
         [[cluster]]\nname = 'a'\nbootstrap_servers = '{}'\n\
         [[role]]\nname = 'support'\ngroups = ['support']\nclusters = ['a']\nnames = ['shop.*']\nrights = ['read']\n\
         mask.{mask}\n",
        user.servers
    );
    user.write("team.toml", config);
}

#[test]
fn a_mask_that_hides_nothing_is_reported() {
    let (user, _broker) = shop();

    for (mask, message) in [
        ("orders = ['value.email']", "none of its role's names"),
        ("'Shop.*' = ['value.email']", "none of its role's names"),
        ("'shop.order' = ['value.email']", "matches no topic"),
        ("'shop.empty' = ['value.email']", "have no records"),
        ("'shop.*' = []", "lists no fields"),
        ("'shop.*' = ['value.emial']", "matches nothing"),
        ("'shop.*' = ['value.payload.email']", "matches nothing"),
        ("'shop.*' = ['key.email']", "matches nothing"),
        ("'shop.*' = ['header.x-token']", "matches nothing"),
        ("'shop.*' = ['header.token, header.pin']", "taken literally"),
        ("'shop.*' = ['value.email|card']", "taken literally"),
        (
            "'shop.*' = ['value.email']\n[[role]]\nname = 'all'\nusers = ['*']\nclusters = ['a']\n\
             names = ['*']\nrights = ['read']",
            "another role",
        ),
        (
            "'shop.*' = ['value.email']\n[[role]]\nname = 'one'\ngroups = ['support']\nclusters = ['a']\n\
             names = ['shop.empty']\nrights = ['read']",
            "no effect on shop.empty (cluster a), because",
        ),
    ] {
        configure(&user, mask);

        let done = user.run("kt ui --config team.toml --check");
        let printed = done.out() + &done.err();
        assert_eq!(done.exit, 1, "{mask}: {printed}");
        assert!(
            printed.contains("line 14:") && printed.contains(message),
            "{mask}: {printed}"
        );
        assert!(!printed.contains("secret"), "{printed}");

        user.start("kt ui --config team.toml").wait_for(message);
    }
}

#[test]
fn a_correct_file_passes_and_shows_what_a_user_sees() {
    let (user, _broker) = shop();
    configure(&user, "'*.orders' = ['value.card.number', 'header.token']");

    assert_eq!(
        user.succeed("kt ui --config team.toml --check --user sam --user-group support"),
        "cluster a (roles: support)\n  \
         topic shop.empty: look, read\n  \
         topic shop.orders: look, read; masked: header.token, value.card.number\n\
         team.toml: every name and mask matches\n"
    );
    assert_eq!(
        user.succeed("kt ui --config team.toml --user sam"),
        "sam has no role in any cluster\n"
    );
    assert!(!user.path("console-state").exists());
}
