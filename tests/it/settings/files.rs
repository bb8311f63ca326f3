//! Properties files: as Windows saves them, as `kt` writes them, with blanks, and with config providers.

use super::Desk;
use crate::support::broker::Broker;

/// The ways in which Windows' programs save a text.
fn saved_by_windows(text: &str) -> [Vec<u8>; 3] {
    let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    [
        text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        text.into_bytes(),
    ]
}

#[test]
fn kt_reads_files_as_they_were_saved_and_scripts_as_java_does() {
    let desk = Desk::new(&["--topic", "t:1"]);
    for (saved, value) in saved_by_windows("parse.key=true\nkey.separator=→\n").iter().zip(1..) {
        desk.write("reader", saved);
        desk.out("kt console-producer t --reader-config reader", &format!("k→{value}\n"));
    }
    let read = "--bootstrap-server $B --topic t --partition 0 --offset 0 --max-messages 3 --formatter-config formatter";
    for saved in saved_by_windows("print.key=true\nkey.separator=é\n") {
        desk.write("formatter", saved);
        assert_eq!(desk.out(&format!("kt console-consumer {read}"), ""), "ké1\nké2\nké3\n");
    }
    // To Java, the mark is part of the first key.
    assert_eq!(desk.out(&format!("kafka-console-consumer.sh {read}"), ""), "1\n2\n3\n");

    for saved in saved_by_windows("max.request.size=10\n") {
        desk.write("client", saved);
        let refused = desk.err("kt console-producer t --command-config client", "a\n");
        assert!(refused.contains("larger than 10,"), "{refused}");
    }
    desk.write("client", "#\nssl.truststore.location=C:\\users\\me.jks\n");
    let refused = desk.err("kt topics list --command-config client", "");
    assert!(refused.starts_with("client: line 2: \\u must be followed"), "{refused}");
}

#[test]
fn a_broker_keeps_its_data_where_its_file_says_in_any_encoding() {
    for form in 0..4 {
        let dir = tempfile::tempdir().expect("a temp dir");
        let (data, file) = (dir.path().join("données"), dir.path().join("server.properties"));
        let text = format!("log.dirs={}\nlisteners=PLAINTEXT://127.0.0.1:0\n", data.display());
        let forms = [&saved_by_windows(&text)[..], &[text.into_bytes()]].concat();
        std::fs::write(&file, &forms[form]).expect("a file in a fresh directory");
        let _broker = Broker::from_properties(&file).expect("a broker");
        assert!(data.join("meta.properties").exists());
    }
}

#[test]
fn kt_and_scripts_log_in_with_the_file_that_kt_wrote() {
    let dir = tempfile::tempdir().expect("a temp dir");
    let file = dir.path().join("client.properties").display().to_string();
    let user = "plain:zoë:p\\u00\"ä€ 😀\\";
    let desk = Desk::new(&["--sasl", user, "--client-config", &file, "--topic", "t"]);
    for program in ["kt topics", "kafka-topics.sh"] {
        let line = format!("{program} --bootstrap-server $B --list --command-config {file}");
        assert_eq!(desk.out(&line, ""), "t\n");
    }
}

#[test]
fn a_containers_settings_mean_the_same_to_the_scripts() {
    let desk = Desk::new(&[]);
    desk.write("mounted", &saved_by_windows("log.dirs=/données\n")[0]);
    desk.out("kt container-config written --mounted mounted", "");
    let written = kt::client::props::Properties::load(desk.dir.path().join("written")).expect("the file");
    assert_eq!(written.get("log.dirs"), Some("/données"));
}

#[test]
fn values_are_trimmed() {
    let desk = Desk::new(&["--tls", "--topic", "t:1"]);
    let store = desk.broker.data_dir().join("tls-ca.p12");
    let tls = format!(
        "security.protocol=SSL \nssl.truststore.location={} \nssl.truststore.password=changeit\t\n",
        store.display()
    );
    desk.write("c", tls + "group.id=g \nauto.offset.reset=earliest \n");
    let script = |line: &str, stdin| desk.out(&format!("{line} --bootstrap-server $B --command-config c"), stdin);
    script("kafka-console-producer.sh --topic t", "a\n");
    assert_eq!(
        script("kafka-console-consumer.sh --topic t --max-messages 1", ""),
        "a\n"
    );
    assert_eq!(script("kafka-consumer-groups.sh --list", ""), "g\n");
}

#[test]
fn config_providers_apply_to_every_key_of_every_client() {
    let desk = Desk::new(&["--topic", "t:1"]);
    desk.write("values", "group=grüppe\nsize=200\nreset=earliest");
    let package = "org.apache.kafka.common.config.provider";
    desk.write(
        "c",
        format!(
            "config.providers=env,file\n\
             config.providers.env.class={package}.EnvVarConfigProvider\n\
             config.providers.file.class={package}.FileConfigProvider\n\
             bootstrap.servers=${{env:BROKERS}}\n\
             group.id=${{file:values:group}}\n\
             max.request.size=${{file:values:size}}\n\
             auto.offset.reset=${{file:values:reset}}\n"
        ),
    );
    let out = |line: &str, stdin| desk.out(&format!("{line} --command-config c"), stdin);
    out("kt console-producer t", "a\n");
    let perf = "kafka-producer-perf-test.sh --topic t --num-records 1 --throughput -1 --record-size";
    out(&format!("{perf} 100"), "");
    out(&format!("{perf} 200"), "");
    out("kt verifiable-producer --topic t --max-messages 1", "");
    assert_eq!(desk.ends("t"), [3], "all but the record that is too large");
    assert_eq!(out("kt console-consumer t --max-messages 1", ""), "a\n");
    let groups = out("kafka-consumer-groups.sh --list --bootstrap-server ${env:BROKERS}", "");
    assert_eq!(groups, "grüppe\n");
    out("kt perf-test consumer --topic t --num-records 3", "");
}

#[test]
fn an_empty_host_is_localhost() {
    let desk = Desk::new(&["--topic", "t:1"]);
    let (_, port) = desk.broker.bootstrap().rsplit_once(':').expect("a port");
    let script = |line: &str, stdin| desk.out(&format!("{line} --topic t --bootstrap-server :{port}"), stdin);
    script("kafka-console-producer.sh", "a\n");
    assert_eq!(script("kafka-get-offsets.sh", ""), "t:0:1\n");
    assert_eq!(
        script("kafka-console-consumer.sh --from-beginning --max-messages 1", ""),
        "a\n"
    );
}
