//! As much of Java's serialization as the mock needs.

use std::io::{self, Read};

pub const NULL: u8 = 0x70;
const CLASS: u8 = 0x72;
const OBJECT: u8 = 0x73;
const STRING: u8 = 0x74;
const ARRAY: u8 = 0x75;
const BLOCK: u8 = 0x77;
const END: u8 = 0x78;

pub fn utf(text: &str) -> Vec<u8> {
    [&(text.len() as u16).to_be_bytes(), text.as_bytes()].concat()
}

pub fn string(text: &str) -> Vec<u8> {
    [vec![STRING], utf(text)].concat()
}

pub fn block(bytes: &[u8]) -> Vec<u8> {
    [&[BLOCK, bytes.len() as u8], bytes].concat()
}

/// A serializable class with a `writeObject` method.
fn class(name: &str, fields: &[Vec<u8>]) -> Vec<u8> {
    let flags_and_count = vec![3, 0, fields.len() as u8];
    [
        vec![CLASS],
        utf(name),
        vec![0; 8],
        flags_and_count,
        fields.concat(),
        vec![END, NULL],
    ]
    .concat()
}

pub fn object(name: &str, fields: &[(&str, Vec<u8>)], written: &[Vec<u8>]) -> Vec<u8> {
    let declare = |name| [vec![b'L'], utf(name), string("Ljava/lang/Object;")].concat();
    let declared: Vec<_> = fields.iter().map(|(name, _)| declare(name)).collect();
    let values = fields.iter().flat_map(|(_, value)| value.clone()).collect();

    [
        vec![OBJECT],
        class(name, &declared),
        values,
        written.concat(),
        vec![END],
    ]
    .concat()
}

pub fn array(elements: &[Vec<u8>]) -> Vec<u8> {
    let length = vec![0, 0, 0, elements.len() as u8];
    [
        vec![ARRAY],
        class("[Ljava.lang.Object;", &[]),
        length,
        elements.concat(),
    ]
    .concat()
}

pub fn double(number: f64) -> Vec<u8> {
    let class = class("java.lang.Double", &[[vec![b'D'], utf("value")].concat()]);
    [vec![OBJECT], class, number.to_be_bytes().to_vec(), vec![END]].concat()
}

pub fn exception(class: &str, message: &str) -> Vec<u8> {
    object(class, &[("detailMessage", string(message))], &[])
}

pub fn take(input: &mut impl Read, length: usize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; length];
    input.read_exact(&mut bytes)?;
    Ok(bytes)
}

/// Reads one argument, and collects its strings. Lengths must be below 256.
pub fn read_strings(input: &mut impl Read, strings: &mut Vec<String>) -> io::Result<()> {
    let tag = take(input, 1)?[0];
    if matches!(tag, OBJECT | ARRAY) {
        let name_length = usize::from(take(input, 3)?[2]);
        let _class = take(input, name_length + 14)?;
    }

    let parts = match tag {
        STRING => {
            let length = take(input, 2)?[1];
            strings.push(String::from_utf8(take(input, length.into())?).unwrap());
            0
        }
        ARRAY => take(input, 4)?[3],
        // An MBean's name, and the end marker.
        OBJECT => 2,
        _ => 0,
    };
    (0..parts).try_for_each(|_| read_strings(input, strings))
}
