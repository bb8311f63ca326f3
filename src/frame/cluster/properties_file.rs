//! Reads the `.properties` files that a command line names. Scripts read them as Java does, even where it misreads a
//! file. `kt TOOL` reads them as they were saved.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;

use crate::Dialect;
use kt_client::props::{Encoding, Properties};
use kt_client::{ApiError, config_def};
use kt_formats::text::CURLY_QUOTES;

/// What pipes such as `<(...)` have held. A second read would find nothing, and the command would use the default
/// cluster. That can happen wherever a process chooses a cluster again: for each line of a batch, or to reconnect.
static PIPES: Mutex<BTreeMap<PathBuf, Properties>> = Mutex::new(BTreeMap::new());

pub(crate) fn read_once(path: &Path, encoding: Encoding) -> Result<Properties, ApiError> {
    if path.is_file() {
        return Properties::load_as(path, encoding);
    }

    let mut pipes = PIPES.lock();
    if let Some(known) = pipes.get(path) {
        return Ok(known.clone());
    }

    let props = Properties::load_as(path, encoding)?;
    pipes.insert(path.to_owned(), props.clone());
    Ok(props)
}

/// Reads the settings of a client, a formatter or a line reader.
pub fn read(dialect: Dialect, path: impl AsRef<Path>) -> Result<Properties, ApiError> {
    let encoding = match dialect.keeps_quirks() {
        true => Encoding::Latin1,
        false => Encoding::Detected,
    };
    // Java's texts have only the path, or only the reason.
    let explain = |e: ApiError| match e.exception() {
        _ if dialect.keeps_quirks() => e,
        "NoSuchFileException" => ApiError::config(format!("{}: no such file", e.text())),
        "AccessDeniedException" => ApiError::config(format!("{}: permission denied", e.text())),
        _ if path.as_ref().is_dir() => ApiError::config(format!("{}: it is a directory", path.as_ref().display())),
        _ => e,
    };
    let props = read_once(path.as_ref(), encoding).map_err(explain)?;
    let mistake = props.iter().find_map(|(key, value)| Some((key, mistake(key, value)?)));
    match mistake.filter(|_| !dialect.keeps_quirks()) {
        Some((key, why)) => Err(ApiError::config(format!("{}: {key} {why}", path.as_ref().display()))),
        None => Ok(props),
    }
}

/// Finds a value that Java takes literally although nobody means it so.
fn mistake(key: &str, value: &str) -> Option<&'static str> {
    let outside_quotes = value.split('"').step_by(2);
    let mut values = outside_quotes.flat_map(|part| part.split('='));
    let is_curly = key == "sasl.jaas.config" && values.any(|value| value.trim_start().starts_with(CURLY_QUOTES));

    is_curly.then_some("has curly quotes, as word processors write them; use straight ones (\")")
}

/// Returns client properties as the client will use them, for what a tool decides by them. If a config provider fails,
/// they stay as they are, and the client reports that where Kafka's does.
pub fn effective(props: Properties) -> Properties {
    config_def::effective(&props).unwrap_or(props)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_scripts_take_mistakes_literally() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for (text, why) in [
            ("sasl.jaas.config=M required password=“x”;", Some("curly quotes")),
            ("sasl.jaas.config=M required password=\"=“x”\";\nprint.key=True ", None),
        ] {
            std::fs::write(&file, text).unwrap();
            assert!(read(Dialect::Kafka, &file).is_ok());
            match (read(Dialect::Kt, &file), why) {
                (Err(e), Some(why)) => assert!(e.text().contains(why), "{e}"),
                (loaded, _) => assert!(loaded.is_ok() && why.is_none(), "{text}"),
            }
        }
    }
}
