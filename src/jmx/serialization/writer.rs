//! Writes the few kinds of arguments that reading an MBean takes.

use super::{HEADER, flag, tag};

// The `serialVersionUID`s, which the JVM compares with those of its own classes.
const STRING_ARRAY_UID: u64 = 0xadd2_56e7_e91d_7b47;
const OBJECT_NAME_UID: u64 = 0x0f03_a71b_eb6d_15cf;

#[derive(Clone, Copy)]
pub enum Argument<'a> {
    Null,
    Text(&'a str),
    Texts(&'a [String]),
    ObjectName(&'a str),
}

/// Appends a stream of one short block of data, and then the arguments.
pub fn write_stream(out: &mut Vec<u8>, block: &[u8], arguments: &[Argument<'_>]) {
    out.extend(HEADER);
    out.extend([tag::BLOCK_DATA, block.len() as u8]);
    out.extend(block);

    for argument in arguments {
        match *argument {
            Argument::Null => out.push(tag::NULL),
            Argument::Text(text) => write_string(out, text),
            Argument::Texts(texts) => {
                out.push(tag::ARRAY);
                write_class(out, "[Ljava.lang.String;", STRING_ARRAY_UID, 0);
                out.extend((texts.len() as u32).to_be_bytes());
                for text in texts {
                    write_string(out, text);
                }
            }
            Argument::ObjectName(name) => {
                out.push(tag::OBJECT);
                write_class(out, "javax.management.ObjectName", OBJECT_NAME_UID, flag::WRITE_METHOD);
                write_string(out, name);
                out.push(tag::END_BLOCK_DATA);
            }
        }
    }
}

/// Appends a short ASCII text after its length.
pub fn write_utf(out: &mut Vec<u8>, text: &'static str) {
    out.extend((text.len() as u16).to_be_bytes());
    out.extend(text.as_bytes());
}

fn write_class(out: &mut Vec<u8>, name: &'static str, uid: u64, flags: u8) {
    out.push(tag::CLASS_DESC);
    write_utf(out, name);
    out.extend(uid.to_be_bytes());
    out.push(flag::SERIALIZABLE | flags);

    // The class has no fields, no codebase and no superclass.
    out.extend([0, 0, tag::NULL, tag::END_BLOCK_DATA, tag::NULL]);
}

fn write_string(out: &mut Vec<u8>, text: &str) {
    let continuation = |bits: u16| 0x80 | (bits & 0x3f) as u8;
    let mut bytes = Vec::new();
    for unit in text.encode_utf16() {
        match unit {
            1..0x80 => bytes.push(unit as u8),
            0 | 0x80..0x800 => bytes.extend([0xc0 | (unit >> 6) as u8, continuation(unit)]),
            _ => bytes.extend([0xe0 | (unit >> 12) as u8, continuation(unit >> 6), continuation(unit)]),
        }
    }

    if let Ok(length) = u16::try_from(bytes.len()) {
        out.push(tag::STRING);
        out.extend(length.to_be_bytes());
    } else {
        out.push(tag::LONG_STRING);
        out.extend((bytes.len() as u64).to_be_bytes());
    }
    out.extend(bytes);
}
