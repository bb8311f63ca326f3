//! Random records, converted by kt and by prost-reflect, whose schema is compiled by protox.

use prost_reflect::prost::Message;
use prost_reflect::{
    DescriptorPool, DynamicMessage, FieldDescriptor, Kind, MapKey, MessageDescriptor, SerializeOptions, Value,
};
use protox::file::{File, FileResolver};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::protobuf::{Schema, Sources, Style};

const SCALARS: [&str; 15] = [
    "double", "float", "int32", "int64", "uint32", "uint64", "sint32", "sint64", "fixed32", "fixed64", "sfixed32",
    "sfixed64", "bool", "string", "bytes",
];

/// A file with each type in each role, and numbers in each spelling.
fn text(proto3: bool) -> String {
    let (syntax, label) = if proto3 { ("proto3", "") } else { ("proto2", "optional") };
    let mut text = format!("syntax = '{syntax}'; package p; message All {{");
    for (kind, n) in SCALARS.into_iter().chain(["Size", "All"]).zip(1..) {
        let key = SCALARS[2 + n % 12];
        text += &format!(
            "{label} {kind} one_{n} = 0{n:o}; optional {kind} maybe_{n} = {:#x}; repeated {kind} many_{n} = {};
            map<{key}, {kind}> by_key_{n} = {}; oneof pick_{n} {{ {kind} left_{n} = {}; bool right_{n} = {}; }}",
            100 + n,
            200 + n,
            300 + n,
            400 + n,
            500 + n
        );
    }
    text += &format!("repeated sint32 other_way = 600 [packed = {}];", !proto3);
    if !proto3 {
        text += "repeated group Outer = 700 { optional group Inner = 1 { optional All all = 1; } }
            extensions 1000 to max; extend All { repeated int32 counts = 1000; optional group Extra = 1001 { optional bool b = 1; } }";
    }
    text + "} enum Size { SMALL = 0; LARGE = -0x10; }"
}

struct OneFile(String);

impl FileResolver for OneFile {
    fn open_file(&self, name: &str) -> Result<File, protox::Error> {
        File::from_source(name, &self.0)
    }
}

fn compile(text: &str) -> DescriptorPool {
    let mut compiler = protox::Compiler::with_file_resolver(OneFile(text.to_owned()));
    compiler.open_file("a.proto").unwrap().descriptor_pool()
}

fn value(kind: &Kind, random: &mut StdRng, depth: usize) -> Value {
    let bits = match random.random_range(0..4) {
        0 => [0, 1, u64::MAX, 1 << 31, 1 << 63][random.random_range(0..5)],
        _ => random.random::<u64>() >> random.random_range(0..64),
    };
    match kind {
        Kind::Double => Value::F64([f64::MAX, f64::NEG_INFINITY, 5e-324, (bits >> 20) as f64 / 8.0][bits as usize % 4]),
        Kind::Float => Value::F32([f32::MAX, f32::MIN, 1e-45, (bits >> 50) as f32 / 8.0][bits as usize % 4]),
        Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 => Value::I32(bits as i32),
        Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 => Value::I64(bits as i64),
        Kind::Uint32 | Kind::Fixed32 => Value::U32(bits as u32),
        Kind::Uint64 | Kind::Fixed64 => Value::U64(bits),
        Kind::Bool => Value::Bool(bits % 2 == 1),
        Kind::String => Value::String("é\"\n<😀".chars().take(bits as usize % 6).collect()),
        Kind::Bytes => Value::Bytes(bits.to_le_bytes()[..bits as usize % 9].to_vec().into()),
        Kind::Enum(_) => Value::EnumNumber(if bits % 2 == 0 { 0 } else { -16 }),
        Kind::Message(descriptor) => Value::Message(message(descriptor, random, depth + 1)),
    }
}

fn entry(field: &FieldDescriptor, random: &mut StdRng, depth: usize) -> (MapKey, Value) {
    let entry = field.kind().as_message().unwrap().clone();
    let key = value(&entry.map_entry_key_field().kind(), random, depth)
        .into_map_key()
        .unwrap();
    (key, value(&entry.map_entry_value_field().kind(), random, depth))
}

fn message(descriptor: &MessageDescriptor, random: &mut StdRng, depth: usize) -> DynamicMessage {
    let mut message = DynamicMessage::new(descriptor.clone());
    let one_or_many = |kind: Kind, is_list: bool, random: &mut StdRng| match is_list {
        true => Value::List(
            (0..random.random_range(1..4))
                .map(|_| value(&kind, random, depth))
                .collect(),
        ),
        false => value(&kind, random, depth),
    };
    for field in descriptor.fields().filter(|_| depth < 3) {
        if random.random_ratio(1, 4) {
            let value = match field.is_map() {
                true => Value::Map([entry(&field, random, depth)].into()),
                false => one_or_many(field.kind(), field.is_list(), random),
            };
            message.set_field(&field, value);
        }
    }
    for extension in descriptor.extensions() {
        if random.random_ratio(1, 4) {
            message.set_extension(&extension, one_or_many(extension.kind(), extension.is_list(), random));
        }
    }
    message
}

#[test]
fn records_convert_as_with_prost_reflect() {
    for proto3 in [false, true] {
        let text = text(proto3);
        let all = compile(&text).get_message_by_name("p.All").unwrap();
        let schema: Schema = Sources::load("a.proto".as_ref(), &[], &[], &|_| Ok(text.clone()))
            .unwrap()
            .schema()
            .unwrap();
        let mut random = StdRng::seed_from_u64(7);
        for _ in 0..40 {
            let record = message(&all, &mut random, 0).encode_to_vec();
            let expected = DynamicMessage::decode(all.clone(), &record[..]).unwrap();
            let mut theirs = serde_json::Serializer::new(Vec::new());
            expected
                .serialize_with_options(&mut theirs, &SerializeOptions::new())
                .unwrap();
            let theirs = String::from_utf8(theirs.into_inner()).unwrap();
            let ours = schema.to_json(&[0], &record, Style::CONSOLE).unwrap();
            assert_eq!(schema.take_warning(), None);
            let written = schema.from_json(&[0], &ours).unwrap();
            assert_eq!(schema.from_json(&[0], &theirs).unwrap(), written, "{theirs}");
            let read = DynamicMessage::decode(all.clone(), &written[..]).unwrap();
            assert_eq!(read.encode_to_vec(), record, "{ours}");
        }
    }
}
