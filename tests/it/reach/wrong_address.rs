//! Addresses that lead to another broker or cluster than the metadata says (KIP-1242).

use crate::support::http::ask_with;
use crate::support::network::Network;
use crate::support::user::User;
use crate::support::{free_port_range, in_parallel};

/// The newest checks ApiVersions. Older ones reveal themselves in other responses.
const RELEASES: [&str; 2] = ["", "--as-version 3.6"];

#[test]
fn a_port_forward_to_another_broker_fails_a_list_of_groups() {
    in_parallel(&RELEASES, 2, |release| {
        let (user, _broker) = User::with_broker(&format!("--nodes 2 {release}"));
        let network = Network::to(&user.servers);
        let list = format!("kt consumer-groups list --map {}", network.map);
        user.succeed(&list);

        let first = network.state().targets[0].clone();
        network.state().targets[1] = first;
        user.fail(&list, "leads to another broker");

        user.write("unchecked", "metadata.cluster.check.enable=false\n");
        user.succeed(&format!("{list} --command-config unchecked"));
    });
}

#[test]
fn an_advertised_address_of_another_cluster_changes_nothing_there() {
    let (other, _other) = User::with_broker("--topic t:1");
    let (user, _broker) = User::with_broker("--topic t:1");
    let route = format!(
        "--bootstrap-server entry.invalid:1 --map entry.invalid:1={0},{0}={1}",
        user.servers, other.servers
    );

    let lines = [
        "kt topics delete t",
        "echo x | kt produce t",
        "echo x | kt console-producer new",
        "kt consume t",
    ];
    in_parallel(&lines, lines.len(), |line| {
        user.fail(&format!("{line} {route}"), "leads to another cluster")
    });

    assert_eq!(other.succeed("kt get-offsets"), "t:0:0\n");
}

#[test]
fn the_proxy_does_not_connect_to_itself() {
    let (user, _broker) = User::with_broker("");
    let port = free_port_range(2);
    let mut proxy = user.start(&format!(
        "kt proxy --port {port} --bootstrap-server entry.invalid:1 --map entry.invalid:1={0},{0}=127.0.0.1:{1}",
        user.servers,
        port + 1
    ));

    let address = proxy.value_of("bootstrap.servers");
    let _client = user.start(&format!("kt topics list --bootstrap-server {address}"));

    proxy.wait_for("is a port of this proxy");
}

#[test]
fn a_service_does_not_write_to_a_cluster_that_has_replaced_its_own() {
    let (user, broker) = User::with_broker("--topic a:1");
    let mut proxy = user.start("kt rest-proxy --port 0");
    let url = proxy.value_of("rest.proxy.url");
    let post = |topic: &str| {
        let content_type = "Content-Type: application/vnd.kafka.json.v2+json\r\n";
        let response = ask_with(
            &url,
            &format!("POST /topics/{topic}"),
            content_type,
            r#"{"records":[{"value":2}]}"#,
        );
        response.unwrap().status
    };
    assert_eq!(post("a"), 200);

    // The new cluster gives the proxy's producer id to `kt produce`.
    drop(broker);
    let (_, port) = user.servers.rsplit_once(':').unwrap();
    let mut replacement = user.start(&format!("kt broker --port {port} --topic b:1"));
    replacement.value_of("bootstrap.servers");
    user.succeed("echo 1 | kt produce b");

    assert_eq!(post("b"), 500);
    assert_eq!(user.succeed("kt consume b"), "1\n");
}
