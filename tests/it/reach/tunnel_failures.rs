//! When a tunnel is opened again, and when its command ends instead.

use std::net::TcpListener;

use crate::support::bastion::Bastion;
use crate::support::running::Running;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

fn write(user: &User, line: &str) {
    user.succeed(&format!("echo {line} | kt produce t --map '*=127.0.0.1'"));
}

/// Starts a consumer with these variables, and waits until it reads through the tunnel.
fn follow(user: &User, variables: &str, via: &str) -> Running {
    let mut reader = user.start(&format!(
        "{variables} exec kt consume t -F --from-beginning --via {via}"
    ));
    write(user, "first");
    reader.wait_for("first");
    reader
}

/// Puts settings before the others, because ssh takes the first value of each.
fn configure(user: &User, settings: &str) {
    let others = user.succeed("cat ssh_config");
    user.write("ssh_config", format!("{settings}\n{others}"));
}

fn count_lines(user: &User, file: &str) -> usize {
    std::fs::read_to_string(user.path(file)).unwrap().lines().count()
}

const EXPIRE_KEY: &str = "cp key valid && ssh-keygen -q -t ed25519 -N '' -f expired && cp expired own";

/// A bastion whose user has the key `own`, and which also offers passwords.
fn bastion_with_own_key() -> (Bastion, String) {
    let mut bastion = Bastion::start("--topic t");
    let via = bastion.ssh();

    bastion.user.succeed("cp key own && sed -i 's|/key$|/own|' ssh_config");
    (bastion, via)
}

#[kt_needs::tunnels]
#[test]
fn a_refused_key_is_tried_again() {
    let (bastion, via) = bastion_with_own_key();
    let user = &bastion.user;
    let mut reader = follow(user, "", &via);

    user.succeed(&format!("{EXPIRE_KEY} && kill $(cat pids)"));
    let before = reader.wait_for("Permission denied (publickey,password");
    assert!(!before.concat().contains("debug"), "{before:?}");

    user.succeed("cp valid own");
    write(user, "second");
    reader.wait_for("second");
}

#[kt_needs::tunnels]
#[test]
fn no_password_is_sent_if_nobody_can_type_one() {
    let (bastion, via) = bastion_with_own_key();
    let user = &bastion.user;
    configure(user, "BatchMode no\nKbdInteractiveAuthentication no");
    user.succeed(EXPIRE_KEY);

    let unattended = "env -u SSH_ASKPASS -u DISPLAY -u WAYLAND_DISPLAY setsid --wait";
    let error = user.run(&format!("{unattended} kt topics list --via {via}")).err();

    assert!(error.contains("Permission denied (publickey"), "{error}");
    assert!(!error.contains("could lock the account"), "{error}");
}

#[kt_needs::tunnels]
#[test]
fn a_rejected_password_ends_the_command() {
    // With one prompt, the server denies permission. With many, it disconnects.
    for (prompts, error) in [(1, "Permission denied"), (9, "Too many authentication failures")] {
        let (bastion, via) = bastion_with_own_key();
        let user = &bastion.user;
        configure(user, &format!("BatchMode no\nNumberOfPasswordPrompts {prompts}"));
        user.write("askpass", "#!/bin/sh\necho made-up\n");
        user.succeed("chmod +x askpass");
        let mut reader = follow(user, "SSH_ASKPASS=$PWD/askpass SSH_ASKPASS_REQUIRE=force", &via);

        user.succeed(&format!("{EXPIRE_KEY} && kill $(cat pids)"));

        let (code, output) = reader.finish();
        assert!(code == 1 && output.contains(error), "{code} {output}");
        assert!(output.contains("could lock the account"), "{output}");
        assert_eq!(count_lines(user, "pids"), 2);
    }
}

#[kt_needs::tunnels]
#[test]
fn an_ssh_that_forwards_nothing_is_replaced() {
    let mut bastion = Bastion::start("--topic t");
    let via = bastion.ssh();
    let mut reader = follow(&bastion.user, "", &via);

    bastion.user.succeed("kill -STOP $(cat pids)");
    wait_until(LIMIT, "ssh is started again", || {
        count_lines(&bastion.user, "pids") == 2
    });

    write(&bastion.user, "second");
    reader.wait_for("second");
    assert_eq!(bastion.tunnels().len(), 1);
}

#[kt_needs::tunnels]
#[test]
fn a_kubectl_that_forwards_nothing_is_replaced() {
    let bastion = Bastion::start("--topic t");
    let user = &bastion.user;
    write(user, "first");

    // The first forward leads to a port that accepts connections, and never responds.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let stale_forward = format!(
        "[ $1 = port-forward ] && mkdir stale 2> /dev/null && echo 'Forwarding from {} -> 1' && exec sleep 300\n",
        silent.local_addr().unwrap()
    );
    let script = user.succeed("cat kubectl");
    user.write("bin/kubectl", script.replacen("\n", &format!("\n{stale_forward}"), 1));

    let first_broker = user.servers.split(',').next().unwrap();
    let line = format!("kt consume t --via kubectl://shop --bootstrap-server {first_broker} --wait 60s");
    assert_eq!(user.succeed(&line), "first\n");
    assert!(user.path("stale").exists());
}

#[kt_needs::tunnels]
#[test]
fn the_users_connect_timeout_applies_and_any_shell_will_do() {
    let mut bastion = Bastion::start("--topic t");
    let via = bastion.ssh();
    let user = &bastion.user;

    for shell in ["/no/such/shell", "/bin/false", "/bin/true", ""] {
        assert_eq!(
            user.succeed(&format!("SHELL={shell} kt topics list --via {via}")),
            "t\n"
        );
    }

    // This sign-in takes longer than the user allows, but not longer than kt's default.
    configure(
        user,
        "ConnectTimeout 1\nProxyCommand sh -c 'sleep 3; exec ssh -o ProxyCommand=none -W %h:%p gate'",
    );
    user.fail(&format!("kt topics list --via {via}"), "timed out");

    configure(user, "ConnectTimeout 60");
    assert_eq!(user.succeed(&format!("kt topics list --via {via}")), "t\n");
}
