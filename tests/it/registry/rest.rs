//! Scenarios by HTTP against `kt broker --schema-registry`.

use std::io::Read;
use std::path::PathBuf;

use serde_json::{Value, json};
use tempfile::TempDir;

use super::{body, record};
use crate::support::broker::Broker;
use crate::support::http::{ask, ask_with};
use crate::support::process::run_kt;

/// A broker with a registry.
struct Running {
    url: String,
    /// What clients need to connect, as `--client-config` writes it.
    client_config: PathBuf,
    _broker: Broker,
    _dir: TempDir,
}

impl Running {
    fn start(more: &[&str]) -> Self {
        let dir = tempfile::tempdir().expect("a temp dir");
        let client_config = dir.path().join("client.properties");
        let file = client_config.display().to_string();
        let broker = Broker::with_args(&[&["--schema-registry=0", "--client-config", &file], more].concat());
        let config = std::fs::read_to_string(&client_config).expect("the client's configuration");
        let url = config
            .lines()
            .find_map(|line| line.strip_prefix("schema.registry.url="));
        Self {
            url: url.expect("a URL").to_owned(),
            client_config,
            _broker: broker,
            _dir: dir,
        }
    }
}

#[test]
fn a_schema_with_references_is_normalized_and_checked() {
    let Running { url, .. } = &Running::start(&[]);
    let register = |path: &str, body: &Value| ask(url, &format!("POST /subjects/{path}"), body).expect("an answer").1;
    let reference = |name: &str| json!({"name": name, "subject": name, "version": 1});
    for name in ["A", "B"] {
        register(&format!("{name}/versions"), &body(&record(name, &[])));
    }

    let both = record("Both", &[("a", "A"), ("b", "B")]).to_string();
    let [sorted, reversed] =
        [["A", "B"], ["B", "A"]].map(|names| json!({"schema": both, "references": names.map(reference)}));
    let normalized = register("one/versions?normalize=true", &reversed);
    assert_eq!(normalized["references"], sorted["references"]);
    assert_eq!(
        register("two/versions?normalize=true", &sorted)["guid"],
        normalized["guid"]
    );

    let unsorted = register("three/versions", &reversed);
    assert_eq!(
        register("three/versions?normalize=true", &reversed)["id"],
        unsorted["id"]
    );

    let user = crate::support::user::User::of("127.0.0.1:1");
    user.write("both.avsc", both);
    user.write("a.avsc", record("A", &[]).to_string());
    let check = format!("kt schema check --schema-registry {url}");
    let references = "--reference 'A=A:1' --reference 'B=B:1'";
    user.fail(&format!("{check} both.avsc --subject one"), references);
    user.succeed(&format!("{check} both.avsc --subject one {references}"));
    user.fail(&format!("{check} a.avsc --subject thre"), "Did you mean three?");
}

#[test]
fn a_schema_that_cannot_be_stored_is_not_parsed() {
    let Running { url, .. } = &Running::start(&[]);
    let code = |schema: String| {
        ask(url, "POST /subjects/s/versions", &json!({"schema": schema}))
            .expect("an answer")
            .1["error_code"]
            .clone()
    };

    assert_eq!(code("[".repeat(3 << 20)), 42209);
    assert_eq!(code(format!("\"int\"{}", " ".repeat(3 << 20))), Value::Null);
}

#[test]
fn a_subject_lives_and_dies() {
    let Running { url, .. } = &Running::start(&[]);
    let ask = |request: &str, body: &Value| ask(url, request, body).expect("an answer");
    let first = record("Order", &[("id", "int")]);
    let second = record("Order", &[("id", "long")]);
    let incompatible = record("Order", &[("id", "string")]);
    let none = Value::Null;
    let (status, answer) = ask("POST /subjects/orders/versions", &body(&first));
    assert_eq!((status, &answer["id"], &answer["version"]), (200, &json!(1), &json!(1)));
    assert_eq!(ask("POST /subjects/orders/versions", &body(&second)).1["id"], 2);
    assert_eq!(
        ask("POST /subjects/orders/versions", &body(&incompatible)).1["error_code"],
        40901
    );
    assert_eq!(ask("GET /subjects/orders/versions", &none), (200, json!([1, 2])));
    let (_, stored) = ask("GET /schemas/ids/2", &none);
    assert_eq!(stored["schema"], second.to_string());
    assert_eq!(ask("DELETE /subjects/orders", &none), (200, json!([1, 2])));
    assert_eq!(ask("GET /subjects", &none), (200, json!([])));
    assert_eq!(ask("GET /subjects?deleted=true", &none), (200, json!(["orders"])));
    assert_eq!(
        ask("DELETE /subjects/orders?permanent=true", &none),
        (200, json!([1, 2]))
    );
    assert_eq!(ask("GET /schemas/ids/2", &none).1["error_code"], 40403);
}

#[test]
fn whoever_deletes_an_alias_deletes_its_subject() {
    let Running { url, .. } = &Running::start(&[]);
    let ask = |request: &str, body: &Value| ask(url, request, body).expect("an answer");
    let none = Value::Null;
    for subject in ["orders", "orders-v2"] {
        for kind in ["int", "long"] {
            let schema = record("Order", &[("id", kind)]);
            ask(&format!("POST /subjects/{subject}/versions"), &body(&schema));
        }
    }
    ask("PUT /config/orders", &json!({ "alias": "orders-v2" }));
    assert_eq!(ask("DELETE /subjects/orders/versions/1", &none), (200, json!(1)));
    assert_eq!(ask("GET /subjects/orders-v2/versions", &none), (200, json!([2])));
    assert_eq!(ask("DELETE /subjects/orders", &none), (200, json!([2])));
    assert_eq!(ask("GET /subjects", &none), (200, json!(["orders"])));
}

#[test]
fn an_id_belongs_to_the_context_that_an_alias_leads_to() {
    let Running { url, .. } = &Running::start(&[]);
    let ask = |request: &str, body: &Value| ask(url, request, body).expect("an answer");
    let (here, there) = (record("Here", &[]), record("There", &[]));
    assert_eq!(ask("POST /subjects/orders/versions", &body(&here)).1["id"], 1);
    assert_eq!(ask("POST /subjects/:.eu:orders/versions", &body(&there)).1["id"], 1);
    let text = || ask("GET /schemas/ids/1?subject=orders", &Value::Null).1["schema"].clone();
    assert_eq!(text(), here.to_string());
    ask("PUT /config/orders", &json!({ "alias": ":.eu:orders" }));
    assert_eq!(text(), there.to_string());
}

#[test]
fn answers_are_compressed_and_have_the_request_id() {
    let Running { url, .. } = &Running::start(&[]);
    let accept = "Accept-Encoding: deflate, gzip\r\nX-Request-ID: seven\r\n";
    let answer = ask_with(url, "GET /config", accept, "").expect("an answer");
    let head = answer.head.to_lowercase();
    assert!(
        head.contains("content-encoding: gzip") && head.contains("x-request-id: seven"),
        "{head}"
    );
    let mut text = String::new();
    let mut decoder = kt::record::Compression::Gzip.decoder(&answer.body).expect("a decoder");
    decoder.read_to_string(&mut text).expect("gzip");
    assert_eq!(text, r#"{"compatibilityLevel":"BACKWARD"}"#);
    let huge = ask_with(url, "POST /subjects/a/versions", "", &" ".repeat(17 << 20));
    // The server may close the connection before it has read everything.
    assert!(huge.is_err() || huge.is_ok_and(|answer| answer.status == 413));
}

#[test]
fn only_the_users_of_the_broker_are_admitted() {
    let Running { url, .. } = &Running::start(&["--sasl", "scram-sha-256:alice:secret"]);
    let status = |headers: &str| ask_with(url, "GET /subjects", headers, "").expect("an answer").status;
    assert_eq!(status(""), 401);
    assert_eq!(status("Authorization: Basic YWxpY2U6d3Jvbmc=\r\n"), 401);
    assert_eq!(status("Authorization: Basic YWxpY2U6c2VjcmV0\r\n"), 200);
}

#[test]
fn clients_of_an_encrypted_registry_need_only_the_configuration() {
    let running = Running::start(&["--tls", "--sasl", "plain:alice:secret"]);
    assert!(running.url.starts_with("https://"), "{}", running.url);
    let list = ["schema", "list", "--schema-registry", &running.url];
    assert_ne!(run_kt(&list, b"").exit, 0, "the certificate is unknown");
    let config = running.client_config.display().to_string();
    let listed = run_kt(&[&list[..], &["--command-config", &config]].concat(), b"");
    assert_eq!(listed.exit, 0, "{}", listed.err());
}

#[test]
fn a_cluster_in_the_same_process_has_a_registry_too() {
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let start = kt::broker::Cluster::builder().schema_registry(0).start();
    let cluster = runtime.block_on(start).expect("a cluster");
    let url = cluster.schema_registry_url().expect("a registry").to_owned();
    assert_eq!(
        ask(&url, "GET /subjects", &Value::Null).expect("an answer"),
        (200, json!([]))
    );
    runtime.block_on(cluster.stop());
    assert!(
        ask(&url, "GET /subjects", &Value::Null).is_err(),
        "it stops with the cluster"
    );
}

#[test]
fn a_command_gets_a_registry_of_its_own() {
    let script = "echo $SCHEMA_REGISTRY_URL; grep schema.registry.url $KT_CLIENT_CONFIG";
    let outcome = run_kt(&["dev", "--schema-registry", "--", "sh", "-c", script], b"");
    let output = outcome.out();
    let (variable, line) = output.trim().split_once('\n').expect("two lines");
    assert!(variable.starts_with("http://127.0.0.1:"), "{output}");
    assert_eq!(line, format!("schema.registry.url={variable}"));
}

#[test]
fn odd_requests_get_the_answers_of_confluents_registry() {
    let Running { url, .. } = &Running::start(&[]);
    let ask = |request: &str, body: &Value| ask(url, request, body).expect("an answer");
    let get = |path: &str| ask(&format!("GET {path}"), &Value::Null).1;
    let int = json!({ "schema": "\"int\"" });
    let guid = ask("POST /subjects/a;matrix/versions", &int).1["guid"]
        .as_str()
        .expect("a GUID")
        .to_owned();
    ask("POST /subjects/b/versions", &int);
    ask("POST /subjects/:.eu/versions", &int);
    assert_eq!(get("/subjects?limit=0&subjectPrefix="), json!(["a", "b"]));
    assert_eq!(get("/subjects?subjectPrefix=:.e"), json!([":.eu:"]));
    assert_eq!(get("/subjects/a/versions/latest%20")["version"], 1);
    assert_eq!(get("/schemas/ids/1?subject=b")["subject"], "b");
    assert_eq!(get("/schemas?ruleType=ENCRYPT"), json!([]));
    assert_eq!(get(&format!("/schemas/guids/{guid}")).get("subject"), None);
    assert_eq!(
        ask("DELETE /contexts/.eu", &Value::Null).1["message"],
        "The specified context ':.eu:' is not empty."
    );

    ask("PUT /config/a", &json!({ "normalize": true }));
    assert_eq!(
        get("/config/a"),
        json!({ "normalize": true, "compatibilityLevel": "BACKWARD" })
    );
    assert_eq!(ask("PUT /mode/a", &json!({ "mode": "FORWARD" })).1["error_code"], 42204);
    ask("PUT /mode/a", &json!({ "mode": "READWRITE" }));
    ask("PUT /mode", &json!({ "mode": "READONLY_OVERRIDE" }));
    assert_eq!(get("/mode")["mode"], "READONLY_OVERRIDE");
    assert_eq!(ask("DELETE /subjects/a", &Value::Null).1["error_code"], 42205);
}

#[test]
fn versions_keep_their_meaning() {
    let Running { url, .. } = &Running::start(&[]);
    let ask = |request: &str, body: &Value| ask(url, request, body).expect("an answer");
    let part = |kind| record("Part", &[("id", kind)]).to_string();
    let first = json!({ "schema": part("int"), "version": 1, "metadata": { "properties": { "owner": "blue" } } });
    ask("POST /subjects/part/versions", &first);
    let (_, second) = ask("POST /subjects/part/versions", &json!({ "schema": part("long") }));
    assert_eq!(
        second["metadata"]["properties"],
        json!({ "confluent:version": "2", "owner": "blue" })
    );
    let search = "GET /subjects/part/metadata?key=confluent:version&value=1&key=owner&value=blue";
    assert_eq!(ask(search, &Value::Null).1["version"], 1);

    let reference = json!({ "name": "Part", "subject": "part", "version": -1 });
    let whole = json!({ "schema": record("Whole", &[("part", "Part")]).to_string(), "references": [reference] });
    assert_eq!(
        ask("POST /subjects/whole/versions", &whole).1["references"][0]["version"],
        2
    );

    let jar =
        |label: &str| json!({ "schemaType": "PROTOBUF", "schema": format!("message Jar {{ {label} int32 a = 1; }}") });
    ask("POST /subjects/jar/versions", &jar("required"));
    assert_eq!(
        ask("POST /subjects/jar/versions", &jar("optional")).1["error_code"],
        40901
    );
}
