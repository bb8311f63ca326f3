//! Who can reach a worker, and its files through it.

use super::*;

const STANDALONE: &str = "key.converter=String\nvalue.converter=String\noffset.storage.file.filename=offsets\n";

/// Runs a script in a network namespace with only a loopback interface, where a server may listen on all interfaces.
fn run_isolated(user: &User, script: &str) -> String {
    user.write("isolated.sh", format!("ip link set lo up\n{script}"));

    user.succeed("unshare --map-root-user --net bash -e isolated.sh")
}

#[test]
fn a_listener_without_a_host_is_on_loopback() {
    let (user, _broker) = set_up("", "listeners=http://:0\n");
    let worker = Worker::start(&user);

    assert!(worker.url.starts_with("http://127.0.0.1:"), "{}", worker.url);
    worker.create("in", &source(&user));
}

#[kt_needs::containers]
#[test]
fn an_open_worker_has_the_file_connectors_only_with_their_jar_in_its_plugin_path() {
    let user = User::of("");
    user.write("base", STANDALONE);
    user.write("libs/connect-file-4.3.1.jar", "");
    user.write(
        "source",
        "name=in\nconnector.class=FileStreamSource\nfile=base\ntopic=t\n",
    );
    user.write(
        "try.sh",
        r#"{ cat base; echo bootstrap.servers=$BOOTSTRAP_SERVERS; echo "$1"; } > worker
           ./connect-standalone.sh worker > log 2>&1 &
           export KAFKA_CONNECT_URL=http://127.0.0.1:8083
           kt connect plugins --wait 60s | grep -c FileStream
           kt connect create source 2>&1 | grep -o 'is not available'
           kill $!; wait
           grep -o 'started at .*' log"#,
    );

    let script = r#"ln -s "$(command -v kt)" connect-standalone.sh
        for setting in '' plugin.path=/usr/share/java plugin.path=libs; do kt dev -- bash try.sh "$setting"; done"#;
    let started = "started at http://0.0.0.0:8083";
    let refused = format!("0\nis not available\n{started}\n");

    assert_eq!(run_isolated(&user, script), format!("{refused}{refused}2\n{started}\n"));
}

#[kt_needs::containers]
#[test]
fn the_services_of_kt_dev_have_the_advertised_name_and_its_worker_needs_a_login_for_files() {
    let user = User::of("");
    user.write(
        "try.sh",
        r#"echo $SCHEMA_REGISTRY_URL $REST_PROXY_URL $KAFKA_CONNECT_URL | grep -o http://kafka.invalid: | wc -l
           kt schema contexts > /dev/null || exit
           kt connect plugins $1 | grep -c FileStream
           true"#,
    );

    let script = r#"dev='kt dev --host 0.0.0.0 --advertise kafka.invalid --schema-registry --rest-proxy --connect'
        $dev -- bash try.sh 2> log
        grep -o 'listen on all interfaces' log
        $dev --sasl plain:ann:secret -- bash try.sh -Xconnect.basic.auth.user.info=ann:secret"#;

    assert_eq!(run_isolated(&user, script), "3\n0\nlisten on all interfaces\n3\n2\n");

    let script = "kt broker --host 0.0.0.0 --rest-proxy --detach --env-file env > started 2> log
        kt broker --stop --data-dir d 2>&1 | head -1
        kt broker --stop --env-file env > log 2>&1
        grep -h -o 'http://.*:8082' started env | sort -u";
    let expected = "--stop cannot be used with --data-dir\nhttp://127.0.0.1:8082\n";
    assert_eq!(run_isolated(&user, script), expected);
}
