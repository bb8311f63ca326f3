//! Copies between clusters with registries of their own.

use super::Sides;
use crate::support::free_ports;

#[test]
fn schema_ids_are_translated_also_through_a_backup() {
    let ports = free_ports(2);
    let [from, to] = [0, 1].map(|n| format!("http://127.0.0.1:{}", ports[n]));
    let sides = Sides::new(
        &format!("--topic t --schema-registry={}", ports[0]),
        &format!("--schema-registry={}", ports[1]),
    );
    let user = &sides.from;
    let schema =
        |more: &str| format!(r#"{{"type":"record","name":"R","fields":[{{"name":"n","type":"long"}}{more}]}}"#);
    user.write("1.avsc", schema(""));
    user.write("2.avsc", schema(r#",{"name":"s","type":"string","default":""}"#));
    user.write("other.avsc", r#""string""#);
    user.succeed(&format!(
        r#"kt schema register other other.avsc --schema-registry {to} &&
           echo '{{"n":1}}' | kt produce t --avsc 1.avsc --schema-registry {from} &&
           echo '{{"n":2,"s":"x"}}' | kt produce t --avsc 2.avsc --schema-registry {from}"#
    ));
    let read = |topic: &str| {
        sides.to.succeed(&format!(
            "kt consume {topic} --value-format avro --schema-registry {to}"
        ))
    };
    let both = format!("--from-registry {from} --to-registry {to}");
    sides.copy(&format!("--topic t {both} --dry-run"));
    assert!(
        !user
            .succeed(&format!("kt schema list --schema-registry {to}"))
            .contains("t-value")
    );
    sides.copy(&format!("--topic t {both}"));
    assert_eq!(read("t"), "{\"n\":1}\n{\"n\":2,\"s\":\"x\"}\n");
    user.succeed(&format!(
        "kt copy --to ./b --topic t --from-registry {from} --filter value.n=2"
    ));
    sides.copy(&format!("--from ./b --rename restored --to-registry {to}"));
    assert_eq!(read("restored"), "{\"n\":2,\"s\":\"x\"}\n");
    user.succeed("printf '\\0\\0\\0\\0\\77x\\n' | kt produce t");
    user.fail(
        &format!("kt copy --to there --topic t {both}"),
        "offset 2 of partition t-0: its value has schema id 63",
    );
}
