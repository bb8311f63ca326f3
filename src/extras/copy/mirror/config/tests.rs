use super::*;

const TWO: &str = "clusters = a, b\na.bootstrap.servers = a:1\nb.bootstrap.servers = b:2\na->b.enabled = true\n";

fn read(more: &str) -> Result<Config> {
    Config::new(&Properties::parse(format!("{TWO}{more}").as_bytes())?, &[])
}

fn forward(more: &str) -> Flow {
    read(more).unwrap().flows.remove(0)
}

fn copied<'a>(flow: &Flow, topics: &[&'a str]) -> Vec<&'a str> {
    let is_copied = |topic: &&str| flow.names.copies(topic) && !flow.is_circular(topic);
    topics.iter().copied().filter(is_copied).collect()
}

#[test]
fn the_way_back_only_has_heartbeats() {
    let flows = |more| Vec::from_iter(read(more).unwrap().flows.iter().map(|f| (f.to_string(), f.is_enabled)));
    assert_eq!(flows(""), [("a->b".into(), true), ("b->a".into(), false)]);
    assert_eq!(flows("emit.heartbeats.enabled = false"), [("a->b".into(), true)]);
    let props = Properties::parse(TWO.as_bytes()).unwrap();
    let to_a = Config::new(&props, &["a".to_owned()]).unwrap().flows;
    assert_eq!(Vec::from_iter(to_a.iter().map(Flow::to_string)), ["b->a"]);
}

#[test]
fn topics_have_the_names_that_mirror_maker_gives_them() {
    let flow = forward("");
    assert_eq!(flow.names.remote("orders"), "a.orders");
    assert_eq!(flow.checkpoints.name, "a.checkpoints.internal");
    assert_eq!(flow.offsets.name, "mm2-offsets.a.internal");
    assert_eq!(flow.syncs.unwrap().name, "mm2-offset-syncs.b.internal");
    assert_eq!(flow.group_id, "a-mm2");
    let flow = forward("replication.policy.separator = _\noffset-syncs.topic.location = target");
    assert_eq!(flow.names.remote("orders"), "a_orders");
    assert_eq!(flow.checkpoints.name, "a_checkpoints_internal");
    assert_eq!(flow.syncs.unwrap().name, "mm2-offset-syncs_a_internal");
}

#[test]
fn nothing_goes_back_to_where_it_came_from() {
    let topics = [
        "orders",
        "b",
        "b.orders",
        "c.b.orders",
        "c.orders",
        "heartbeats",
        "b.heartbeats",
        "c.checkpoints.internal",
        "mm2-offsets.c.internal",
        "__consumer_offsets",
        "x.replica",
    ];
    assert_eq!(copied(&forward(""), &topics), ["orders", "b", "c.orders", "heartbeats"]);
    assert_eq!(copied(&forward("topics = o.*\n"), &topics), ["orders", "heartbeats"]);
    assert_eq!(
        copied(
            &forward("topics = x\na->b.topics = c.o.*, b\ntopics.exclude = b"),
            &topics
        ),
        ["c.orders", "heartbeats"]
    );
}

#[test]
fn a_topic_that_keeps_its_name_is_not_copied_in_a_circle() {
    let topics = ["orders", "payments", "heartbeats"];
    let identity = format!("replication.policy.class = {IDENTITY_POLICY}\n");
    let flow = forward(&identity);
    assert_eq!(
        topics.map(|topic| flow.names.remote(topic)),
        ["orders", "payments", "a.heartbeats"]
    );
    assert_eq!(copied(&flow, &topics), topics);
    let ring =
        "clusters = a, b, c\nc.bootstrap.servers = c:3\nb->c.enabled = true\nc->a.enabled = true\nc->a.topics = orders";
    assert_eq!(
        copied(&forward(&(identity + ring)), &topics),
        ["payments", "heartbeats"]
    );
}

#[test]
fn the_most_specific_setting_of_a_client_wins() {
    let flow = forward(
        "security.protocol = SSL\na.security.protocol = PLAINTEXT\na.client.rack = 1\na.consumer.client.rack = 2\n\
         a->b.consumer.auto.offset.reset = latest\na->b.producer.override.compression.type = lz4\nb.group.id = g",
    );
    assert_eq!(flow.source.consumer.get("security.protocol"), Some("PLAINTEXT"));
    assert_eq!(flow.source.consumer.get("client.rack"), Some("2"));
    assert_eq!(flow.target.consumer.get("security.protocol"), Some("SSL"));
    assert_eq!(flow.group_id, "g");
    assert!(flow.starts_at_end);
    assert_eq!(flow.codec, Some(Compression::Lz4));
}

#[test]
fn keys_without_effect_are_named() {
    let more = "tasks.max = 4\ntopics.blacklist = x\na->b.topic = x\nb.consumer.fetch.max.byte = 1\ntopics = x\na->b.topics = y";
    assert_eq!(
        read(more).unwrap().ignored,
        ["topics.blacklist", "a->b.topic", "b.consumer.fetch.max.byte"]
    );
}

#[test]
fn mistakes_are_refused() {
    for (more, why) in [
        ("a->b.replication.policy.class = my.Policy", "my.Policy is a Java class"),
        ("b.producer.interceptor.classes = my.Hook", "my.Hook is a Java class"),
        (
            "value.converter = org.apache.kafka.connect.json.JsonConverter",
            "is a Java class",
        ),
        ("a->b.transforms = route", "runs no transforms"),
        ("a->c.enabled = true", "'c' is not among the clusters: a, b"),
        ("a->b.enabled = yes", "Invalid value yes for configuration a->b.enabled"),
        ("topics = (", "Invalid value ( for configuration topics"),
        ("replication.factor = 0", "a positive number"),
        ("emit.checkpoints.interval.seconds = 0", "other than 0"),
        ("b.bootstrap.servers =", "cluster b has no servers"),
        ("a.consumer.fetch.max.bytes = much", "cluster a: Invalid value much"),
        ("clusters = a", "at least two clusters"),
        ("clusters = a, b, c.d", "must not contain replication.policy.separator"),
        (
            "a->b.enabled = false\nemit.heartbeats.enabled = false",
            "no flow is enabled",
        ),
    ] {
        let e = read(more).unwrap_err();
        assert!(e.text().contains(why), "{more}: {e}");
    }
}

#[test]
fn aliases_rename_topics_but_not_the_storage_of_workers() {
    let flow = forward("source.cluster.alias = east\na->b.target.cluster.alias = west");
    assert_eq!(flow.names.remote("orders"), "east.orders");
    assert_eq!(flow.checkpoints.name, "east.checkpoints.internal");
    assert_eq!(flow.syncs.unwrap().name, "mm2-offset-syncs.west.internal");
    assert_eq!([flow.offsets.name, flow.group_id], ["mm2-offsets.a.internal", "a-mm2"]);
    let bare = "replication.policy.separator =\n";
    assert_eq!(forward(bare).names.remote("orders"), "aorders");
    assert_eq!(
        forward(&format!("{bare}source.cluster.alias =")).names.remote("orders"),
        "orders"
    );
    for hiding in [bare, "source.cluster.alias = east\n"] {
        assert!(
            forward(&format!("{hiding}b->a.enabled = true")).is_circular("orders"),
            "{hiding}"
        );
    }
}
