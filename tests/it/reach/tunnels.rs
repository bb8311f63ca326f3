//! `--via` and `--map`.

use crate::support::bastion::{Bastion, HOST};
use crate::support::user::{LIMIT, User};
use crate::support::{free_port_range, wait_until};

#[kt_needs::tunnels]
#[test]
fn each_way_reaches_brokers_registry_and_workers_with_tls() {
    let port = free_port_range(2);
    let registry = if cfg!(feature = "schemas") {
        format!("--schema-registry={}", port + 1)
    } else {
        String::new()
    };
    let mut bastion = Bastion::start(&format!(
        "--tls --sasl scram-sha-256:ann:secret --topic t:3:3 --connect={port} {registry}"
    ));
    let vias = [
        bastion.ssh(),
        bastion.socks(),
        bastion.http(),
        "kubectl://shop".to_owned(),
    ];
    let ways = vias
        .map(|via| format!("--via {via}"))
        .into_iter()
        .chain(["--map '*.invalid=127.0.0.1'".to_owned()]);
    let user = &bastion.user;
    let workers = format!(
        "--property connect.url=https://{HOST}:{port} --property connect.basic.auth.user.info=ann:secret \
         --property connect.ssl.truststore.type=PEM --property connect.ssl.truststore.location=data/tls-ca.pem"
    );
    for (n, way) in (1..).zip(ways) {
        user.succeed(&format!("kt context add c{n} --command-config client {way} {workers}"));
        let kt = format!("kt --context c{n}");
        user.succeed(&format!(
            "seq 9 | sed 's/$/:x/' | {kt} produce t -K : && echo y | {kt} console-producer t --atomic"
        ));
        assert_eq!(
            user.succeed(&format!(
                "{kt} console-consumer t --group g{n} --from-beginning --max-messages {n}0"
            ))
            .lines()
            .count(),
            n * 10
        );
        assert!(user.rows(&format!("{kt} connect list")).is_empty());
        #[cfg(feature = "schemas")]
        assert!(user.rows(&format!("{kt} schema list")).is_empty());
        assert!(!user.succeed(&format!("kt context show c{n}")).contains("secret"));
        // The certificate is also valid for 127.0.0.1, where every way ends.
        let alias = user.servers.replace(HOST, "alias.invalid");
        let map = if way.contains("kubectl") {
            "--map alias.invalid=kafka-0"
        } else {
            ""
        };
        user.fail(
            &format!("{kt} topics list --bootstrap-server {alias} {map}"),
            "is not for the host alias.invalid",
        );
    }
    assert!(
        user.succeed("cat kubectl.log")
            .contains("--namespace=shop --context=test -- pod/kafka-0 :")
    );
    bastion.wait_until_closed();
}

#[kt_needs::tunnels]
#[test]
fn a_tunnel_is_opened_again_outlives_ctrl_c_and_ends_with_its_command() {
    let mut bastion = Bastion::start("--topic t:1:3");
    let (via, user) = (bastion.ssh(), &bastion.user);
    let write = |line| user.succeed(&format!("echo {line} | kt produce t --map '*=127.0.0.1'"));
    let mut reader = user.start(&format!(
        "echo group=$$; exec setsid kt console-consumer t --group g --from-beginning --via {via}"
    ));
    let group = reader.value_of("group");
    write("first");
    reader.wait_for("first");
    assert_eq!(user.succeed("wc -l < pids"), "1\n", "one login for all clients");
    user.succeed("kill -9 $(cat pids)");
    write("second");
    reader.wait_for("second");
    user.succeed(&format!("kill -INT -- -{group}"));
    reader.finish();
    bastion.wait_until_closed();
    assert_eq!(user.succeed("wc -l < pids"), "2\n");
    assert_eq!(
        user.rows("kt consumer-groups describe g --map '*=127.0.0.1'")[0]["lag"],
        0
    );

    for via in [via.as_str(), "kubectl://shop"] {
        let mut reader = user.start(&format!("kt console-consumer t --from-beginning --via {via}"));
        reader.wait_for("second");
        assert!(!bastion.tunnels().is_empty());
        reader.signal(libc::SIGKILL);
        bastion.wait_until_closed();
    }
}

#[kt_needs::tunnels]
#[test]
fn failures_have_the_words_of_the_program_or_the_option_to_type() {
    let mut bastion = Bastion::start("");
    let (_, socks, http) = (bastion.ssh(), bastion.socks(), bastion.http());
    let user = &bastion.user;
    for tool in [
        "kt topics list",
        "echo x | kt console-producer t",
        "echo x | kt produce t",
        "kt consume t --group g",
        "kt proxy --port 0",
    ] {
        user.fail(&format!("{tool} --via kubectl://other"), "pods is forbidden");
    }
    user.fail("kt topics list --via ssh://no-such-user@bastion", "Permission denied");
    user.fail(
        "PATH=/nowhere $(type -p kt) topics list --via ssh://bastion",
        "cannot run ssh",
    );
    user.fail("kt topics list --via bastion", "write ssh://");
    for proxy in [socks, http] {
        let line = format!("kt topics list --wait 2s --via {}", proxy.replace("secret", "hunter2"));
        assert!(!user.fail(&line, "through the proxy 127.0.0.1").contains("hunter2"));
    }
    let first = user.servers.split(',').next().unwrap().replace(HOST, "127.0.0.1");
    user.fail(
        &format!("kt topics list --wait 2s --bootstrap-server {first}"),
        "use --via kubectl://shop",
    );
    user.fail(
        &format!("kt topics list --map '*={first}'"),
        "each broker needs an address of its own",
    );
    user.fail(
        "kt copy --topic t --from 127.0.0.1:1 --to 127.0.0.1:2 --via ssh://bastion",
        "either cluster",
    );

    let port = free_port_range(1);
    let mut hostile = user.start(&format!(
        "kt broker --port {port} --data-dir other --override advertised.listeners=PLAINTEXT://-oEvil.invalid:9092"
    ));
    hostile.value_of("bootstrap.servers");
    let line = format!("kt topics list --wait 2s --via kubectl://shop --bootstrap-server {HOST}:{port}");
    user.fail(&line, "not a valid host name");
    assert!(!user.succeed("cat kubectl.log").contains("Evil"));
}

#[test]
fn two_clusters_with_one_name_stay_apart() {
    let start = || {
        let (port, user) = (free_port_range(1), User::of(""));
        let mut broker = user.start(&format!("kt broker --port {port} --data-dir data --topic t --override advertised.listeners=PLAINTEXT://kafka.invalid:9092"));
        broker.value_of("bootstrap.servers");
        (broker, user, format!("127.0.0.1:{port}"))
    };
    let ((_a, user, prod), (_b, _home, test)) = (start(), start());
    user.fail(
        &format!("kt topics list --wait 2s --bootstrap-server {prod}"),
        &format!("add --map 'kafka.invalid:9092={prod}'"),
    );
    let names = "--bootstrap-server kafka.invalid:9092 --map kafka.invalid";
    user.succeed(&format!(
        "kt context add prod {names}={prod} --protected && kt context add test {names}={test}"
    ));
    user.succeed("echo x | kt produce t --context test && kt console-consumer t --context test --from-beginning -n 1");
    user.fail(
        &format!("kt topics delete t {names}:9092={prod}"),
        "context 'prod' is protected",
    );

    let factors = ["offset.storage", "offset-syncs.topic", "checkpoints.topic"]
        .map(|topic| format!("{topic}.replication.factor=1\n"))
        .concat();
    let cluster = |alias, to| format!("{alias}.bootstrap.servers=kafka.invalid:9092\n{alias}.kt.map=*={to}\n");
    user.write(
        "mm2",
        format!(
            "clusters=a,b\na->b.enabled=true\nreplication.factor=1\n{factors}{}{}",
            cluster("a", &test),
            cluster("b", &prod)
        ),
    );
    let _mirror = user.start("kt mirror mm2");
    user.write("worker", "bootstrap.servers=kafka.invalid:9092\nlisteners=http://127.0.0.1:0\noffset.storage.file.filename=offsets\n\
        key.converter=org.apache.kafka.connect.storage.StringConverter\nvalue.converter=org.apache.kafka.connect.storage.StringConverter");
    user.write("sink", "name=s\nconnector.class=FileStreamSink\ntopics=a.t\nfile=out");
    wait_until(LIMIT, "the mirror has made its topic", || {
        user.succeed("kt topics list --context prod").contains("a.t")
    });
    let _worker = user.start(&format!("kt connect-standalone worker sink --map '*={prod}'"));
    wait_until(LIMIT, "the record has passed both services", || {
        user.run("cat out").out() == "x\n"
    });
}

#[kt_needs::tunnels]
#[test]
fn the_users_forwards_and_forking_do_not_break_a_tunnel() {
    let mut bastion = Bastion::start("--topic t");
    let via = bastion.ssh();
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let taken = listener.local_addr().unwrap();

    let settings = format!(
        "ExitOnForwardFailure yes\nForkAfterAuthentication yes\nLocalForward {taken} {taken}\nRemoteForward {taken} {taken}"
    );
    bastion.user.succeed(&format!("echo '{settings}' >> ssh_config"));

    assert_eq!(bastion.user.succeed(&format!("kt topics list --via {via}")), "t\n");
    assert_eq!(bastion.user.succeed("wc -l < pids"), "1\n");
    bastion.wait_until_closed();
}
