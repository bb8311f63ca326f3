//! The file of login modules that `KAFKA_OPTS=-Djava.security.auth.login.config=FILE` names (Kafka: `JaasContext`).

use kt_formats::wire::jaas;
use kt_formats::wire::system_properties::SystemProperties;
use kt_frame::{CliError, CliResult};

/// The login modules of Kafka, and the SASL mechanisms that they are for.
const MODULES: &[(&str, &[&str])] = &[
    ("PlainLoginModule", &["plain"]),
    ("ScramLoginModule", &["scram-sha-256", "scram-sha-512"]),
    ("OAuthBearerLoginModule", &["oauthbearer"]),
];

/// The section for brokers. Kafka also accepts one for a single listener, `NAME.KafkaServer`.
const SECTION: &str = "KafkaServer";

/// Converts the file that `kafka_opts` names, if any, to settings.
///
/// # Errors
/// The file cannot be read.
pub fn settings(kafka_opts: &str) -> CliResult<Vec<(String, String)>> {
    let file = jaas::file::path(&SystemProperties::parse(kafka_opts));
    let Some(file) = file.map_err(|e| CliError::failed(e.0))? else {
        return Ok(Vec::new());
    };
    let text = kt_formats::text::read_settings_or_windows_1252(&file)
        .map_err(|e| CliError::failed(format!("{}: {e}", file.display())))?;
    Ok(broker_settings(&text))
}

/// Turns each login module for brokers into `MECHANISM.sasl.jaas.config`.
fn broker_settings(text: &str) -> Vec<(String, String)> {
    let mut settings = Vec::new();
    for module in jaas::modules_of_section(&without_hash_comments(text), SECTION) {
        let class = module.split_whitespace().next().unwrap_or_default();
        let known = MODULES.iter().find(|(name, _)| class.ends_with(name));
        for mechanism in known.map_or(&[][..], |(_, mechanisms)| mechanisms) {
            settings.push((format!("{mechanism}.sasl.jaas.config"), module.clone()));
        }
    }
    settings
}

fn without_hash_comments(text: &str) -> String {
    let lines: Vec<&str> = text
        .lines()
        .filter(|line| !line.trim_start().starts_with('#'))
        .collect();
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::broker_settings;

    #[test]
    fn each_login_module_for_brokers_is_a_setting() {
        let text = "// PLAIN and SCRAM\nKafkaClient {\n  my.PlainLoginModule required;\n};\nKafkaServer {\n  \
                    org.apache.kafka.common.security.plain.PlainLoginModule required\n  user_alice=\"a\";\n  \
                    org.apache.kafka.common.security.scram.ScramLoginModule required;\n};\n";
        let plain = "org.apache.kafka.common.security.plain.PlainLoginModule required\n  user_alice=\"a\";";
        let scram = "org.apache.kafka.common.security.scram.ScramLoginModule required;";
        let settings = broker_settings(text);
        let settings: Vec<_> = settings.iter().map(|(k, v)| (k.as_str(), v.as_str())).collect();
        assert_eq!(
            settings,
            [
                ("plain.sasl.jaas.config", plain),
                ("scram-sha-256.sasl.jaas.config", scram),
                ("scram-sha-512.sasl.jaas.config", scram),
            ]
        );
    }
}
