//! Names, and the forms that they have in other places.

pub fn joined(scope: &str, name: &str) -> String {
    if scope.is_empty() {
        name.to_owned()
    } else {
        format!("{scope}.{name}")
    }
}

/// `some_name` as `someName`, the form in JSON.
pub fn camel_case(name: &str) -> String {
    without_underscores(name, false)
}

/// The message that holds the entries of the map `some_name`: `SomeNameEntry`.
pub fn entry_name(map: &str) -> String {
    without_underscores(map, true) + "Entry"
}

fn without_underscores(name: &str, mut starts: bool) -> String {
    let mut out = String::new();
    for c in name.chars() {
        if c == '_' {
            starts = true;
        } else {
            out.push(if starts { c.to_ascii_uppercase() } else { c });
            starts = false;
        }
    }
    out
}
