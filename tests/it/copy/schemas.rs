//! Copies between clusters with registries of their own: a record travels with the schema that its id meant.

use super::Sides;
use crate::support::user::LIMIT;
use crate::support::wait_until;

const FIRST: &str = "{\"n\":1}\n";
const SECOND: &str = "{\"n\":2,\"s\":\"x\"}\n";

struct Shop {
    sides: Sides,
    from: String,
    to: String,
    /// The command that copies `t` between the two registries.
    copy: String,
}

impl Shop {
    fn new() -> Self {
        let (sides, [from, to]) = Sides::with_registries("--topic t");
        for (name, more) in [
            ("1", ""),
            ("2", r#",{"name":"s","type":"string","default":""}"#),
            ("unfit", r#",{"name":"s","type":"int"}"#),
        ] {
            sides.from.write(
                &format!("{name}.avsc"),
                format!(r#"{{"type":"record","name":"R","fields":[{{"name":"n","type":"long"}}{more}]}}"#),
            );
        }
        let copy = format!("kt copy --to there --from-registry {from} --to-registry {to} --topic t");
        Self { sides, from, to, copy }
    }

    /// Runs a line whose last command uses the source's registry.
    fn in_source(&self, line: &str) {
        self.sides
            .from
            .succeed(&format!("{line} --schema-registry {}", self.from));
    }

    fn in_target(&self, line: &str) -> String {
        self.sides
            .from
            .succeed(&format!("{line} --schema-registry {}", self.to))
    }

    fn produce(&self, version: usize) {
        self.in_source(&format!(
            "printf '{}' | kt produce t --avsc {version}.avsc",
            [FIRST, SECOND][version - 1]
        ));
    }

    fn read(&self, topic: &str) -> String {
        self.in_target(&format!(
            "kt consume {topic} -b {} --value-format avro",
            self.sides.to.servers
        ))
    }
}

#[test]
fn schema_ids_are_translated_also_through_a_backup() {
    let shop = Shop::new();
    let (Shop { from, to, copy, .. }, user) = (&shop, &shop.sides.from);
    shop.produce(1);
    shop.produce(2);
    user.succeed(&format!("{copy} --dry-run"));
    assert!(!shop.in_target("kt schema list").contains("t-value"));
    user.warn(&format!("{copy} --include '.*'"), "skipping topic _schemas");
    user.fail("kt copy --to there --topic _schemas", "would replace its schemas");
    user.warn(&format!("{copy} --verify"), "groups, schemas");
    assert_eq!(shop.read("t"), [FIRST, SECOND].concat());
    user.succeed(&format!(
        "kt copy --to ./b --topic t --rename stored --from-registry {from} --filter value.n=2"
    ));
    shop.sides
        .copy(&format!("--from ./b --rename restored --to-registry {to}"));
    assert_eq!(shop.read("restored"), SECOND);

    user.succeed("printf '\\0\\0\\0\\0\\77x\\n' | kt produce t");
    shop.produce(1);
    for more in ["--dry-run", ""] {
        user.fail(
            &format!("{copy} {more}"),
            "offset 2 of partition t-0: refused, because its value has schema id 63",
        );
    }
    user.fail(&format!("{copy} --keep-schema-ids"), "would mix in those of the source");
    user.succeed(&format!("{copy} --keep-unknown-ids"));
    assert_eq!(shop.read("t --last 1"), FIRST);
}

#[test]
fn old_and_deleted_versions_are_readable_and_never_the_latest() {
    let shop = Shop::new();
    let (copy, user) = (&shop.copy, &shop.sides.from);
    shop.produce(1);
    shop.produce(2);
    shop.in_target("kt schema register t-value 2.avsc");
    user.warn(copy, "keeps its latest version");
    shop.in_source("kt schema delete t-value --version 1");
    user.succeed(&format!("{copy} --rename u"));
    for topic in ["t", "u"] {
        assert_eq!(shop.read(topic), [FIRST, SECOND].concat());
        assert!(
            shop.in_target(&format!("kt schema get {topic}-value"))
                .contains("default")
        );
    }
    shop.in_source("kt schema config t-value --set NONE");
    shop.in_source("kt schema register t-value unfit.avsc");
    user.fail(&format!("{copy} --verify"), "not compatible");
    user.fail(&format!("{copy} --dry-run"), "not compatible");

    // A new subject gets the source's level, and all its versions.
    shop.in_source("kt schema config t-value --set FULL");
    user.succeed(&format!("{copy} --rename v"));
    assert!(shop.in_target("kt schema config v-value").contains("FULL"));
    assert!(!shop.in_target("kt schema get v-value").contains("default"));
}

#[test]
fn schemas_are_read_from_their_topic_if_no_registry_is_named() {
    let shop = Shop::new();
    let (to, user) = (&shop.to, &shop.sides.from);
    shop.produce(1);
    shop.in_source("kt schema config t-value --set FULL");
    user.succeed(
        "kt backup create one t && kt backup create all --with nothing && kt backup create bare t --with nothing",
    );

    let restore = |place: &str| format!("kt backup restore {place} t --to there --rename {place} --restart");
    for place in ["one", "all"] {
        user.fail(&restore(place), "--to-registry");
        user.succeed(&format!("{} --to-registry {to}", restore(place)));

        assert_eq!(shop.read(place), FIRST);
        assert!(
            shop.in_target(&format!("kt schema config {place}-value"))
                .contains("FULL")
        );
    }
    user.fail(
        &format!("{} --to-registry {to}", restore("bare")),
        "--accept wrong-schema-id",
    );
}

#[test]
fn a_subject_named_after_its_record_goes_along_and_numbers_stay_numbers() {
    let shop = Shop::new();
    shop.in_source("sed s/long/string/ 1.avsc > text.avsc && kt schema register R text.avsc");
    // As a Java long, the key is 17,064,290. It is also a valid record of schema 1.
    shop.sides
        .from
        .succeed(r"printf '\0\0\0\0\1\4ab:\0\0\0\0\1\2x\n' | kt produce t -K :");
    let doubt = "a key of topic t is a number, or has schema id 1";
    shop.sides.from.fail(&shop.copy, doubt);
    shop.sides
        .from
        .warn(&format!("{} --accept wrong-schema-id", shop.copy), doubt);
    assert_eq!(shop.read("t"), "{\"n\":\"x\"}\n");
    assert_eq!(
        shop.sides.to.run("kt consume t -f %k").stdout,
        [0, 0, 0, 0, 1, 4, b'a', b'b']
    );
}

#[test]
fn a_backup_learns_schemas_as_it_follows_and_forgets_none() {
    let shop = Shop::new();
    let (Shop { from, to, .. }, user) = (&shop, &shop.sides.from);
    let backup = format!("kt copy --to ./b --topic t --from-registry {from}");
    shop.produce(1);
    let following = user.start(&format!("{backup} --follow"));
    wait_until(LIMIT, "it has begun", || user.path("b/manifest.json").exists());
    shop.produce(2);
    wait_until(LIMIT, "both are stored", || {
        user.rows("kt backup list b")[0]["records"] == 2
    });
    drop(following);
    shop.in_source("kt schema delete t-value");
    shop.in_source("kt schema delete t-value --permanent");
    user.succeed(&backup);
    assert_eq!(
        user.succeed("kt dev --from-backup b -- kt consume t --value-format avro"),
        [FIRST, SECOND].concat()
    );
    shop.sides.copy(&format!("--from ./b --to-registry {to}"));
    assert_eq!(shop.read("t"), [FIRST, SECOND].concat());
    user.fail(&backup.replace(from, to), "this is a different registry");
}

#[test]
fn long_values_that_look_like_a_schema_id_stay_as_they_are() {
    let shop = Shop::new();
    let (Shop { from, to, .. }, user) = (&shop, &shop.sides.from);
    shop.in_source("kt schema register amounts-value 1.avsc");
    // This long is also a valid record of schema 1.
    let doubtful = "echo 25330178 | kt produce t --value-format long";
    user.succeed(doubtful);

    user.succeed(&format!(
        "kt backup create b t --from-registry {from} && kt copy --from ./b --to ./c"
    ));

    // Id 1 is another schema in the target's registry.
    let restore = |place: &str| format!("kt backup restore {place} --to there --rename {place} --to-registry {to}");
    for (topic, command) in [("t", shop.copy.clone()), ("b", restore("b")), ("c", restore("c"))] {
        user.fail(&command, "--accept wrong-schema-id");
        let topics = shop.sides.to.succeed("kt topics list");
        assert!(!topics.lines().any(|name| name == topic));

        user.succeed(&format!("{command} --accept wrong-schema-id"));
    }

    // Nothing is refused if the id keeps its meaning.
    user.succeed(&format!(
        "kt backup restore b --to there --rename same --to-registry {from}"
    ));

    for topic in ["t", "b", "c", "same"] {
        let values = shop.sides.to.run(&format!("kt consume {topic} -f %s")).stdout;
        assert_eq!(values, [0, 0, 0, 0, 1, 130, 130, 2]);
    }

    // A long that is no record shows that the others are numbers, also to a run that resumes after it.
    user.succeed("echo 16909060 | kt produce t --value-format long");
    for _ in 0..2 {
        user.succeed(&format!("kt backup create b t --from-registry {from}"));
        user.succeed(&format!(
            "kt backup restore b --to there --rename sums --to-registry {to}"
        ));
        user.succeed(&format!("{} --rename totals", shop.copy));
        user.succeed(doubtful);
    }
    for topic in ["sums", "totals"] {
        let values = shop
            .sides
            .to
            .succeed(&format!("kt consume {topic} --value-format long"));
        assert_eq!(values, "25330178\n16909060\n25330178\n");
    }
}

#[test]
fn records_of_eight_bytes_are_refused_by_a_registry_that_is_not_named() {
    let shop = Shop::new();
    let user = &shop.sides.from;
    shop.in_source(r#"echo '{"n":70000}' | kt produce t --avsc 1.avsc"#);
    shop.in_source(r#"echo '{"n":70000}' | kt produce no-subject --schema-id 1"#);
    shop.in_source(r#"echo '{"n":70000}|text' | kt produce keyed -K '|' --key-schema 1.avsc"#);
    user.succeed("printf '25330178\\n7\\n' | kt produce sums --value-format long");
    user.succeed("kt backup create b t no-subject keyed sums");

    for from in ["", "--from ./b"] {
        for topic in ["t", "no-subject", "keyed"] {
            user.fail(
                &format!("kt copy {topic} {from} --to there"),
                "that registry with --to-registry",
            );
        }
        user.succeed(&format!("kt copy sums {from} --to there"));
    }
}
