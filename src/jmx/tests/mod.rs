//! The parser and the decoder, on responses of a real JVM and on damaged ones.

mod hostile;

use futures_util::FutureExt;
use serde_json::json;

use crate::client::{decode_attribute_names, decode_attributes};
use crate::rmi::{Returned, Stub};
use crate::serialization::{Argument, write_stream};
use crate::{Exception, StreamError, Value};

const BUDGET: usize = 1 << 20;

const ABORTED: &[u8] = include_bytes!("../recorded/aborted.bin");
const INFO: &[u8] = include_bytes!("../recorded/info.bin");
const NOT_FOUND: &[u8] = include_bytes!("../recorded/not-found.bin");
const TLS_STUB: &[u8] = include_bytes!("../recorded/tls-stub.bin");
const VALUES: &[u8] = include_bytes!("../recorded/values.bin");
const VARYING: &[u8] = include_bytes!("../recorded/varying.bin");

fn parse(mut bytes: &[u8]) -> Result<Returned, StreamError> {
    Returned::read(&mut bytes, false, BUDGET)
        .now_or_never()
        .expect("a slice is always ready")
}

/// An RMI return with these objects.
fn returning(objects: &[Argument<'_>]) -> Vec<u8> {
    let mut bytes = vec![0x51];
    write_stream(&mut bytes, &[1; 15], objects);
    bytes
}

fn values(bytes: &[u8]) -> impl Iterator<Item = (String, Value)> {
    let attributes = decode_attributes(&parse(bytes).unwrap(), BUDGET).unwrap();
    attributes
        .into_iter()
        .map(|attribute| (attribute.name, attribute.value.unwrap()))
}

#[test]
fn values_are_printed_as_by_java() {
    let lines: Vec<_> = values(VALUES).map(|(name, value)| format!("{name}={value}")).collect();
    let expected: Vec<_> = include_str!("../recorded/values.txt").lines().collect();

    assert_eq!(lines, expected);
}

#[test]
fn json_keeps_the_structure_of_values() {
    let all = values(VALUES).chain(values(VARYING));
    let all: serde_json::Value = all.map(|(name, value)| (name, value.to_json())).collect();

    assert_eq!(all["Table"], json!([{"key": "a", "value": [1, 2]}]));
    assert_eq!(all["Floats"], json!([0.1, 1e7, 1e-4, -0.0, "NaN", "-Infinity"]));
    assert_eq!(all["Array"], json!(["a", null]));
    assert_eq!(all["Date"], 86_400_000);
}

#[test]
fn a_stub_has_an_address_and_a_socket_factory() {
    let returned = parse(TLS_STUB).unwrap();
    let endpoint = Stub::decode(&returned.graph, &returned.value).unwrap().endpoint;

    assert_eq!(endpoint.address.host, "127.0.0.1");
    assert!(endpoint.uses_tls);
}

#[test]
fn an_mbean_declares_its_attributes() {
    assert_eq!(
        decode_attribute_names(&parse(INFO).unwrap(), BUDGET).unwrap(),
        ["Custom", "Good"]
    );
}

#[test]
fn exceptions_are_read_in_place_of_a_value_and_inside_one() {
    let returned = parse(NOT_FOUND).unwrap();
    let exception = Exception::of(&returned.graph, &returned.value).unwrap();
    assert_eq!(exception.to_string(), "the MBean test:type=No does not exist");

    let aborted = parse(ABORTED).unwrap_err().to_string();
    assert!(aborted.ends_with("java.lang.Object is not serializable"), "{aborted}");
}

#[test]
fn short_and_long_strings_survive_a_round_trip() {
    for repeats in [0, 1, 5000] {
        let text = "a\0é€😀".repeat(repeats);
        let returned = parse(&returning(&[Argument::Text(&text)])).unwrap();

        assert_eq!(returned.graph.text(&returned.value).unwrap(), text);
    }
}
