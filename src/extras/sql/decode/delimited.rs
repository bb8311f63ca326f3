//! Reads a line of CSV, and tells the types of its cells.

use std::cell::RefCell;

use csv_core::{ReadFieldResult, Reader, ReaderBuilder};
use kt_schemas::kind::Kind;

use super::column::{Column, Fit, Values};
use super::json::Reading;

thread_local! {
    /// A reader takes microseconds to make, so each thread keeps its last, with its delimiter and its buffer.
    static READER: RefCell<Option<(u8, Reader, Vec<u8>)>> = const { RefCell::new(None) };
}

/// Calls `each` with the number and the text of each cell. Returns how many there are.
pub fn cells(mut line: &[u8], delimiter: u8, mut each: impl FnMut(usize, &[u8]) -> Fit) -> Result<usize, String> {
    READER.with_borrow_mut(|kept| {
        kept.take_if(|(own, ..)| *own != delimiter);
        let (_, reader, buffer) =
            kept.get_or_insert_with(|| (delimiter, ReaderBuilder::new().delimiter(delimiter).build(), Vec::new()));
        reader.reset();
        buffer.resize(buffer.len().max(line.len() + 1), 0);
        let (mut count, mut length) = (0, 0);
        loop {
            let (result, read, written) = reader.read_field(line, &mut buffer[length..]);
            (line, length) = (&line[read..], length + written);
            match result {
                ReadFieldResult::InputEmpty => {}
                ReadFieldResult::Field { record_end } => {
                    each(count, &buffer[..std::mem::take(&mut length)])?;
                    count += 1;
                    if record_end && !line.trim_ascii().is_empty() {
                        return Err("it has more than one line of CSV".to_owned());
                    }
                }
                ReadFieldResult::OutputFull | ReadFieldResult::End => return Ok(count),
            }
        }
    })
}

/// An empty cell is null.
pub fn read(line: &[u8], delimiter: u8, column: &mut Column<'_>, reading: &mut Reading) -> Fit {
    let Values::Struct(fields) = &mut column.values else {
        return column.push_bytes(line);
    };
    let count = cells(line, delimiter, |place, cell| match fields.columns.get_mut(place) {
        Some(Some(column)) if !cell.is_empty() => {
            push(cell, &fields.all[place].0, column, reading).map_err(|why| format!("{}: {why}", fields.name(place)))
        }
        _ => Ok(()),
    })?;
    match count == fields.columns.len() {
        true => column.close(),
        false => Err(format!("it has {count} cells, not {}", fields.columns.len())),
    }
}

/// Whether a text begins like a number, and has an exponent only beside a point or a sign.
pub fn is_number(cell: &[u8]) -> bool {
    let digits = cell.strip_prefix(b"-").unwrap_or(cell);
    let may_be_hex = digits.iter().all(u8::is_ascii_alphanumeric) && !digits.iter().all(u8::is_ascii_digit);
    matches!(digits, [b'0'] | [b'0', b'.', ..] | [b'1'..=b'9', ..]) && !may_be_hex
}

fn push(cell: &[u8], name: &str, column: &mut Column<'_>, reading: &mut Reading) -> Fit {
    if !reading.is_inferred {
        return column.push_bytes(cell);
    }
    if matches!(column.kind, Kind::Any | Kind::Null) && matches!(kind_of(cell), Kind::Long | Kind::Double) {
        reading.mixed.push(name.to_owned());
    }
    reading.text(str::from_utf8(cell).map_err(|_| "it is not UTF-8")?, column)
}

/// A number with a sign or zeros before it is text, such as a phone number or a postal code. So is a whole one beyond 64 bits,
/// and `1e5`, which may be hexadecimal.
pub fn kind_of(cell: &[u8]) -> Kind {
    let is_number = is_number(cell);
    match str::from_utf8(cell) {
        Ok("") => Kind::Null,
        Ok(text) if is_number && text.parse::<i64>().is_ok() => Kind::Long,
        Ok(text)
            if is_number && (text.contains('.') || text[1..].contains(['+', '-'])) && text.parse::<f64>().is_ok() =>
        {
            Kind::Double
        }
        Ok("true" | "false" | "TRUE" | "FALSE" | "True" | "False") => Kind::Bool,
        _ => Kind::Text,
    }
}

#[test]
fn cells_are_split_and_typed() {
    let mut kinds = Vec::new();
    let count = cells(
        b"1,-2.5,\"a,\"\"b\",007,,TRUE,1e5,99999999999999999999\r\n",
        b',',
        |_, cell| {
            kinds.push(crate::types::name(&kind_of(cell)));
            Ok(())
        },
    );
    assert_eq!(
        (count, kinds.join(" ").as_str()),
        (Ok(8), "BIGINT DOUBLE VARCHAR VARCHAR VARCHAR BOOLEAN VARCHAR VARCHAR")
    );
    assert!(cells(b"a,b\nc,d", b',', |_, _| Ok(())).is_err());
}
