//! The settings of kcat and other programs on librdkafka, as those of Java's clients. Scripts ignore them, as Kafka's do.

use kt_client::config_def;
use kt_client::props::Properties;
use kt_client::security;

use crate::{CliError, CliResult};

/// Other names for what says where a cluster is, and how to log in.
#[rustfmt::skip] // one per line
const CONNECTING: &[(&str, &str)] = &[
    ("metadata.broker.list", "bootstrap.servers"),
    ("sasl.mechanisms", "sasl.mechanism"),
    ("sasl.oauthbearer.client.id", "sasl.oauthbearer.client.credentials.client.id"),
    ("sasl.oauthbearer.client.secret", "sasl.oauthbearer.client.credentials.client.secret"),
];

/// These count on the command line, and in the files of a console producer. In other files they may be a broker's.
#[rustfmt::skip] // one per line
const TUNING: &[(&str, &str)] = &[
    ("auto.commit.enable", "enable.auto.commit"),
    ("compression.codec", "compression.type"),
    ("fetch.message.max.bytes", "max.partition.fetch.bytes"),
    ("fetch.wait.max.ms", "fetch.max.wait.ms"),
    ("max.in.flight", "max.in.flight.requests.per.connection"),
    ("message.max.bytes", "max.request.size"),
    ("message.send.max.retries", "retries"),
    ("message.timeout.ms", "delivery.timeout.ms"),
    ("queue.buffering.max.ms", "linger.ms"),
    ("request.required.acks", "acks"),
    ("socket.receive.buffer.bytes", "receive.buffer.bytes"),
    ("socket.send.buffer.bytes", "send.buffer.bytes"),
    ("socket.timeout.ms", "request.timeout.ms"),
    ("topic.metadata.refresh.interval.ms", "metadata.max.age.ms"),
];

/// A key, librdkafka's value, and Java's.
#[rustfmt::skip] // one per line
const VALUES: &[(&str, &str, &str)] = &[
    ("auto.offset.reset", "beginning", "earliest"),
    ("auto.offset.reset", "end", "latest"),
    ("auto.offset.reset", "error", "none"),
    ("auto.offset.reset", "largest", "latest"),
    ("auto.offset.reset", "smallest", "earliest"),
    ("partition.assignment.strategy", "cooperative-sticky", "org.apache.kafka.clients.consumer.CooperativeStickyAssignor"),
    ("partition.assignment.strategy", "range", "org.apache.kafka.clients.consumer.RangeAssignor"),
    ("partition.assignment.strategy", "roundrobin", "org.apache.kafka.clients.consumer.RoundRobinAssignor"),
    ("ssl.endpoint.identification.algorithm", "none", ""),
];

/// The boolean settings that both have. librdkafka also takes `1`, `t`, `0` and `f` for them.
const BOOLEANS: [&str; 5] = [
    "allow.auto.create.topics",
    "check.crcs",
    "enable.auto.commit",
    "enable.idempotence",
    "enable.metrics.push",
];

/// A key of [`TUNING`], a value with a special meaning for librdkafka, and the value that means the same for Java.
#[rustfmt::skip] // one per line
const SPECIAL_VALUES: &[(&str, &str, &str)] = &[
    ("compression.codec", "inherit", "none"),
    ("message.timeout.ms", "0", "2147483647"),
    ("socket.receive.buffer.bytes", "0", "-1"),
    ("socket.send.buffer.bytes", "0", "-1"),
    ("topic.metadata.refresh.interval.ms", "-1", "2147483647"),
];

/// The producer settings of librdkafka that Java lacks, and that the console producers obey.
pub const PRODUCER_KEYS: [&str; 5] = [
    "batch.num.messages",
    "compression.level",
    "partitioner",
    "queue.buffering.max.kbytes",
    "queue.buffering.max.messages",
];

/// What the client of a schema registry reads from the same properties.
const REGISTRY_PREFIXES: [&str; 3] = ["schema.registry.", "basic.auth.", "bearer.auth."];

const JAAS: &str = "sasl.jaas.config";
const SECURITY: &str = "org.apache.kafka.common.security";

/// Renames the settings of a file, unless it has Java's name as well.
pub(super) fn rename_in_file(props: &mut Properties) {
    rename(props, CONNECTING);
}

/// Renames the settings of a command line.
pub(super) fn rename_typed(props: &mut Properties) {
    rename_tuning(props);
    rename(props, CONNECTING);

    // This is rpk's name. If it were ignored, the command would act on the default cluster.
    rename(props, &[("brokers", "bootstrap.servers")]);
}

fn rename_tuning(props: &mut Properties) {
    // kcat takes the settings of a topic with this prefix, too.
    let prefixed = props
        .iter()
        .filter_map(|(key, _)| Some((key.to_owned(), key.strip_prefix("topic.")?.to_owned())));
    for (key, bare) in Vec::from_iter(prefixed) {
        let is_librdkafkas = PRODUCER_KEYS.contains(&bare.as_str()) || TUNING.iter().any(|(name, _)| *name == bare);
        if is_librdkafkas || config_def::is_defined(&bare) {
            rename(props, &[(&key, &bare)]);
        }
    }

    for (key, librdkafkas, javas) in SPECIAL_VALUES {
        if props.get(key).map(str::trim) == Some(librdkafkas) {
            props.set(*key, *javas);
        }
    }

    rename(props, TUNING);

    // Java has no fractions of a millisecond.
    const LINGER: &str = "linger.ms";
    if let Some(text) = props.get(LINGER).map(str::trim)
        && text.parse::<i64>().is_err()
        && let Ok(ms) = text.parse::<f64>()
        && ms >= 0.0
    {
        props.set(LINGER, ms.ceil().to_string());
    }
}

/// Gives a producer's settings their Java names, wherever they come from. `compression.type` must have its last value.
///
/// # Errors
/// The size of the queue is not a number.
pub fn translate_for_producer(props: &mut Properties) -> CliResult {
    // librdkafka's default is a million, but Java refuses more than five for an idempotent producer.
    let in_flight = props
        .get("max.in.flight")
        .and_then(|count| count.trim().parse::<u32>().ok());
    if let Some(count) = in_flight {
        props.set("max.in.flight", count.min(5).to_string());
    }
    rename_tuning(props);

    const QUEUE: &str = "queue.buffering.max.kbytes";
    if let Some(text) = props.remove(QUEUE) {
        let Ok(kbytes) = text.trim().parse::<u32>() else {
            return Err(CliError::failed(format!("{QUEUE} must be a number, not {text}")));
        };
        props.set_default("buffer.memory", (u64::from(kbytes) * 1024).to_string());
    }

    // The level -1 is the codec's default. As in librdkafka, a codec without levels ignores it.
    let codec = props.get("compression.type").unwrap_or("none").trim();
    let level_key = format!("compression.{codec}.level");
    if let Some(level) = props.get("compression.level").map(|level| level.trim().to_owned())
        && level != "-1"
        && config_def::is_defined(&level_key)
    {
        props.set_default(level_key, level);
    }
    Ok(())
}

fn rename(props: &mut Properties, names: &[(&str, &str)]) {
    for (librdkafkas, javas) in names {
        if let Some(value) = props.remove(librdkafkas) {
            props.set_default(*javas, value);
        }
    }
    for (key, librdkafkas, javas) in VALUES {
        if props.get(key) == Some(librdkafkas) {
            props.set(*key, *javas);
        }
    }

    for key in BOOLEANS {
        match props.get(key).map(str::trim) {
            Some("1" | "t" | "T") => props.set(key, "true"),
            Some("0" | "f" | "F") => props.set(key, "false"),
            _ => {}
        }
    }
}

/// The properties of a command, while librdkafka's logins and PEM files become Java's.
struct Translation<'a> {
    props: &'a mut Properties,
    typed: &'a Properties,
}

/// Sets the login and the stores that several settings describe together. `typed` are those of the command line, which
/// win over a file's.
///
/// # Errors
/// A half of a pair is missing, or a file cannot be read.
pub(super) fn combine(props: &mut Properties, typed: &Properties) -> CliResult {
    let mut translation = Translation { props, typed };
    translation.password()?;
    translation.keytab();
    translation.oidc();
    translation.trust_store();
    translation.key_store()
}

impl Translation<'_> {
    /// Removes librdkafka's keys. Returns their values if any has one, and Java's key does not say the same already.
    fn take<const N: usize>(&mut self, keys: [&str; N], javas: &[&str]) -> Option<[Option<String>; N]> {
        let is_typed = |keys: &[&str]| keys.iter().any(|key| self.typed.contains_key(key));
        let has_javas = javas.iter().any(|key| self.props.contains_key(key));
        let wins = !has_javas || (is_typed(&keys) && !is_typed(javas));
        let values = keys.map(|key| self.props.remove(key));
        if !wins || values.iter().all(Option::is_none) {
            return None;
        }
        for key in javas {
            self.props.remove(key);
        }
        Some(values)
    }

    fn password(&mut self) -> CliResult {
        let Some(pair) = self.take(["sasl.username", "sasl.password"], &[JAAS]) else {
            return Ok(());
        };
        let [Some(name), Some(password)] = pair else {
            return Err(CliError::failed("sasl.username and sasl.password must both be set"));
        };
        let module = match self.props.get("sasl.mechanism").map(str::trim) {
            Some("PLAIN") => "plain.PlainLoginModule",
            Some("SCRAM-SHA-256" | "SCRAM-SHA-512") => "scram.ScramLoginModule",
            _ => {
                let advice = "sasl.username needs sasl.mechanism=PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512";
                return Err(CliError::failed(advice));
            }
        };
        let (name, password) = (quoted(name.trim()), quoted(&password));
        let login = format!("{SECURITY}.{module} required username={name} password={password};");
        self.props.set(JAAS, login);
        Ok(())
    }

    fn keytab(&mut self) {
        let [principal, keytab] = match self.take(["sasl.kerberos.principal", "sasl.kerberos.keytab"], &[JAAS]) {
            Some(given) => given,
            None if self.has_only_gssapi() => [None, None],
            None => return,
        };

        let principal = principal.map_or_else(String::new, |name| format!(" principal={}", quoted(&name)));
        let source = match keytab {
            Some(file) => format!("useKeyTab=true storeKey=true keyTab={}", quoted(&file)),
            None => "useTicketCache=true".to_owned(),
        };
        let login = format!("com.sun.security.auth.module.Krb5LoginModule required {source}{principal};");
        self.props.set(JAAS, login);
        self.props.set_default("sasl.kerberos.service.name", "kafka");
    }

    /// Whether the mechanism is all that says how to authenticate. librdkafka then uses the ticket cache.
    fn has_only_gssapi(&self) -> bool {
        let is_gssapi = self.props.get("sasl.mechanism").map(str::trim) == Some("GSSAPI");

        is_gssapi && !self.props.contains_key(JAAS) && !security::has_jaas_file()
    }

    fn oidc(&mut self) {
        if !self
            .props
            .get("sasl.oauthbearer.method")
            .is_some_and(|method| method.eq_ignore_ascii_case("oidc"))
        {
            return;
        }
        let Some([_, extensions]) = self.take(["sasl.oauthbearer.method", "sasl.oauthbearer.extensions"], &[JAAS])
        else {
            return;
        };
        let mut login = format!("{SECURITY}.oauthbearer.OAuthBearerLoginModule required");
        let extensions = extensions.unwrap_or_default();
        for (name, value) in extensions.split(',').filter_map(|pair| pair.split_once('=')) {
            login = format!("{login} extension_{}={}", name.trim(), quoted(value.trim()));
        }
        self.props.set(JAAS, login + ";");
        let handler = format!("{SECURITY}.oauthbearer.OAuthBearerLoginCallbackHandler");
        self.props.set_default("sasl.login.callback.handler.class", handler);
    }

    fn trust_store(&mut self) {
        const LOCATION: &str = "ssl.truststore.location";
        const CERTIFICATES: &str = "ssl.truststore.certificates";
        match self.take(["ssl.ca.location", "ssl.ca.pem"], &[LOCATION, CERTIFICATES]) {
            Some([_, Some(text)]) => self.props.set(CERTIFICATES, text),
            // That stands for the system's certificates, which are the default.
            Some([Some(file), None]) if file != "probe" => self.props.set(LOCATION, file),
            _ => return,
        }
        self.props.set("ssl.truststore.type", "PEM");
        self.props.remove("ssl.truststore.password");
    }

    fn key_store(&mut self) -> CliResult {
        const KEYS: [&str; 4] = [
            "ssl.certificate.location",
            "ssl.certificate.pem",
            "ssl.key.location",
            "ssl.key.pem",
        ];
        const CHAIN: &str = "ssl.keystore.certificate.chain";
        const KEY: &str = "ssl.keystore.key";
        let Some([chain_file, chain, key_file, key]) = self.take(KEYS, &["ssl.keystore.location", CHAIN, KEY]) else {
            return Ok(());
        };
        self.props.set(CHAIN, pem(KEYS[0], chain, chain_file)?);
        self.props.set(KEY, pem(KEYS[2], key, key_file)?);
        self.props.set("ssl.keystore.type", "PEM");
        self.props.remove("ssl.keystore.password");
        Ok(())
    }
}

fn pem(key: &str, text: Option<String>, file: Option<String>) -> CliResult<String> {
    match (text, file) {
        (Some(text), _) => Ok(text),
        (None, Some(file)) => {
            kt_formats::text::read_settings(file.trim()).map_err(|e| CliError::failed(format!("{key}: {file}: {e}")))
        }
        (None, None) => Err(CliError::failed(format!(
            "{key} is missing: mTLS needs both the client's certificate and its key"
        ))),
    }
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

/// The settings of Confluent's serializers that `kt_lines::format` obeys.
const SERIALIZER_PREFIXES: [&str; 11] = [
    "auto.register.schemas",
    "json.fail.invalid.schema",
    "key.schema",
    "key.subject.name.strategy",
    "normalize.schemas",
    "rule.executors._ENCRYPT_.disabled",
    "rule.executors._default_.disabled",
    "use.latest.version",
    "use.schema.id",
    "value.schema",
    "value.subject.name.strategy",
];

/// The settings of the command line that none of Java's clients reads.
pub(super) fn unused(props: &Properties, typed: &Properties) -> Vec<String> {
    let is_unused = |key: &String| {
        props.contains_key(key)
            && !key.is_empty()
            && !REGISTRY_PREFIXES
                .iter()
                .chain(&SERIALIZER_PREFIXES)
                .any(|prefix| key.starts_with(prefix))
    };

    config_def::unknown_keys(typed).into_iter().filter(is_unused).collect()
}

pub(super) fn warning_of_unused(key: &str) -> String {
    // Many keys begin alike, so only a slip of the finger counts.
    let near = config_def::names().find(|name| strsim::osa_distance(key, name) <= 2);
    let hint = near.map(|near| format!("; did you mean {near}?"));

    format!("warning: the property {key} has no effect{}", hint.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args::key_values;

    fn translated(file: &str, typed: &str) -> CliResult<(Properties, Vec<String>)> {
        let [mut props, mut typed] = [file, typed].map(|words| key_values::parse(words.split_whitespace()));
        rename_in_file(&mut props);
        rename_typed(&mut typed);
        props.override_with(&typed);
        combine(&mut props, &typed)?;
        let warnings = unused(&props, &typed)
            .iter()
            .map(|key| warning_of_unused(key))
            .collect();
        Ok((props, warnings))
    }

    #[test]
    fn what_becomes_a_secret_is_one_under_its_other_name() {
        for (librdkafkas, javas) in CONNECTING.iter().chain(TUNING) {
            assert_eq!(
                config_def::is_password(librdkafkas),
                config_def::is_password(javas),
                "{librdkafkas}"
            );
        }

        let parts_of_secrets = [
            ("sasl.password", "sasl.mechanism=PLAIN sasl.username=al"),
            ("ssl.key.pem", "ssl.certificate.pem=public"),
        ];
        for (name, others) in parts_of_secrets {
            let (props, _) = translated(others, &format!("{name}=sesame")).unwrap();
            let (javas, _) = props.iter().find(|(_, value)| value.contains("sesame")).unwrap();
            assert!(
                config_def::is_password(name) && config_def::is_password(javas),
                "{name}"
            );
        }

        for name in config_def::names() {
            let words = ["password", "secret", "passphrase", "jaas.config", "keystore.key"];
            if words.iter().any(|word| name.ends_with(word)) {
                assert!(config_def::is_password(&format!("schema.registry.{name}")), "{name}");
            }
        }
    }

    #[test]
    fn a_login_is_put_together_from_a_file_and_the_command_line() {
        let (props, warnings) = translated(
            "sasl.mechanisms=SCRAM-SHA-512 sasl.username=al",
            r#"sasl.password=a"\b"#,
        )
        .unwrap();
        let login = props.get(JAAS).unwrap();
        assert!(
            login.ends_with(r#"ScramLoginModule required username="al" password="a\"\\b";"#),
            "{login}"
        );
        assert_eq!(warnings, [""; 0]);
        assert!(translated("sasl.mechanisms=PLAIN", "sasl.username=al").is_err());
        assert!(translated("", "sasl.username=al sasl.password=x").is_err());
    }

    #[test]
    fn javas_settings_win_unless_only_librdkafkas_are_typed() {
        let pair = "sasl.mechanism=PLAIN sasl.username=al sasl.password=x";
        let login = |file: &str, typed: &str| translated(file, typed).unwrap().0.get(JAAS).unwrap().to_owned();
        assert_eq!(login(&format!("{JAAS}=own {pair}"), ""), "own");
        assert_eq!(login(pair, &format!("{JAAS}=own")), "own");
        assert!(login(&format!("{JAAS}=own"), pair).contains("PlainLoginModule"));
    }

    #[test]
    fn tuning_counts_only_on_the_command_line() {
        let typed = "topic.request.required.acks=1 auto.offset.reset=smallest topic.metadata.refresh.interval.ms=5";
        let (props, _) = translated("message.max.bytes=7", typed).unwrap();
        let keys = ["acks", "auto.offset.reset", "metadata.max.age.ms", "max.request.size"];
        assert_eq!(
            keys.map(|key| props.get(key)),
            [Some("1"), Some("earliest"), Some("5"), None]
        );
    }

    #[test]
    fn what_nothing_reads_is_named() {
        let (_, warnings) = translated(
            "debug=all",
            "enable.partition.eof=true lingr.ms=1 schema.registry.url=x",
        )
        .unwrap();
        let expected = [
            "warning: the property enable.partition.eof has no effect",
            "warning: the property lingr.ms has no effect; did you mean linger.ms?",
        ];
        assert_eq!(warnings, expected);
    }
}
