//! `kt expect`, `kt datagen`, `kt dead-letters` and `kt analyze`.

mod advice;
mod analyze;
mod datagen;
mod dead_letters;
mod expect;
mod real_letters;
mod replay;

use crate::support::broker::Broker;
use crate::support::user::User;

const PERSON: &str = r#"{"type":"record","name":"Person","fields":[{"name":"id","type":"long"},{"name":"email","type":["null","string"]}]}"#;

/// Also returns the option that names the registry. The file `person.avsc` is at hand.
fn with_registry(options: &str) -> (User, Broker, String) {
    let port = crate::support::free_ports(1)[0];
    let (user, broker) = User::with_broker(&format!("--schema-registry={port} {options}"));
    user.write("person.avsc", PERSON);
    (user, broker, format!("--schema-registry http://127.0.0.1:{port}"))
}
