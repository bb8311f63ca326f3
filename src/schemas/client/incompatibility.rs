//! Reads the messages with which a registry explains why a schema is not compatible.

/// Whether a message names a fault. The others say which version and which settings the registry has used.
pub fn is_fault(message: &str) -> bool {
    let others = [
        "{oldSchemaVersion:",
        "{oldSchema:",
        "{validateFields:",
        "{compatibility:",
    ];

    !others.iter().any(|start| message.starts_with(start))
}

/// The registry's messages look like objects: `{errorType:'T', description:'D', additionalInfo:'I'}`. Returns the
/// parts meant for people, on one line.
pub fn in_words(fault: &str) -> String {
    let part = |name: &str| {
        let (_, rest) = fault.split_once(&format!("{name}:"))?;
        let quote = rest.chars().next().filter(|c| matches!(c, '\'' | '"'))?;
        let rest = &rest[1..];
        let ends = [format!("{quote}, additionalInfo:"), format!("{quote}, description:")];
        let end = ends.iter().filter_map(|end| rest.find(end.as_str())).min();
        Some(match end {
            Some(end) => &rest[..end],
            None => {
                let text = rest.strip_suffix('}').unwrap_or(rest);
                text.strip_suffix(['\'', '"']).unwrap_or(text)
            }
        })
    };
    let text = match (
        part("description"),
        part("additionalInfo").filter(|info| !info.is_empty()),
    ) {
        (Some(description), Some(info)) => format!("{description} ({info})"),
        (Some(description), None) => description.to_owned(),
        (None, _) => fault.to_owned(),
    };
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_is_one_plain_line() {
        let avro = "{errorType:'TYPE_MISMATCH', description:'The type (path '/fields/0') of a field\nchanged', \
                    additionalInfo:'reader type: INT'}";
        assert_eq!(
            in_words(avro),
            "The type (path '/fields/0') of a field changed (reader type: INT)"
        );
        let json = r#"{errorType:"PROPERTY_ADDED", description:"The new schema has 'a'"#.to_owned() + "'}";
        assert_eq!(in_words(&json), "The new schema has 'a'");
        assert_eq!(
            in_words("Incompatible because of different schema type"),
            "Incompatible because of different schema type"
        );
    }
}
