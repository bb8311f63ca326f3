//! Configures the S3 client from the environment and the AWS profile, as the AWS command line would.
//!
//! The credentials come from the same provider chain that kt uses for MSK.

use std::collections::HashMap;
use std::env;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ini::Ini;
use kt_client::security::AwsCredentials;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey as Key, AwsCredential};
use object_store::{Certificate, ClientOptions, CredentialProvider};

use super::run_blocking;
use crate::error::{Result, about, refused};

/// Only `object_store`'s credential providers understand these variables. If one is set, they replace kt's chain.
const VARIABLES_OF_OBJECT_STORE: [&str; 4] = [
    "AWS_SKIP_SIGNATURE",
    "AWS_TOKEN",
    "AWS_METADATA_ENDPOINT",
    "AWS_IMDSV1_FALLBACK",
];

/// Offers kt's credential chain to `object_store`.
#[derive(Debug)]
struct Provider(Arc<AwsCredentials>);

#[async_trait::async_trait]
impl CredentialProvider for Provider {
    type Credential = AwsCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AwsCredential>> {
        let chain = self.0.clone();
        let found = run_blocking(move || chain.current()).await;
        let keys = found.map_err(|e| object_store::Error::Generic {
            store: "S3",
            source: e.text().into(),
        })?;

        Ok(Arc::new(AwsCredential {
            key_id: keys.access_key_id,
            secret_key: keys.secret_access_key,
            token: keys.session_token,
        }))
    }
}

type Profile = HashMap<String, String>;

/// Reads a profile from one file, where its section is called `[NAME]` or `[profile NAME]`.
fn read_section(path: &Path, name: &str) -> Result<Profile> {
    let text = kt_formats::text::read_settings_or_windows_1252(path).map_err(about(path))?;
    let file = Ini::load_from_str_noescape(&text).map_err(about(path))?;
    let sections = [name.to_owned(), format!("profile {name}")].map(|name| file.section(Some(name)));
    let entries = sections.into_iter().flatten().flat_map(ini::Properties::iter);
    let mut profile: Profile = entries
        .map(|(key, value)| (key.to_ascii_lowercase(), value.to_owned()))
        .collect();

    if let Some(services) = profile.get("services")
        && let Some(endpoint) = s3_endpoint(&file, services)
    {
        profile.insert("endpoint_url".to_owned(), endpoint.to_owned());
    }
    Ok(profile)
}

/// Finds S3's endpoint in a `[services NAME]` section. There, the settings of each service follow a line that has the
/// service's name and no value.
fn s3_endpoint<'a>(file: &'a Ini, services: &str) -> Option<&'a str> {
    let entries = file.section(Some(format!("services {services}")))?.iter();
    let mut s3_settings = entries
        .skip_while(|(key, _)| *key != "s3")
        .skip(1)
        .take_while(|(_, value)| !value.is_empty());

    s3_settings.find_map(|(key, value)| (key == "endpoint_url").then_some(value))
}

fn variable(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

/// Returns client options that trust a CA bundle. The builder cannot add certificates to the options that it has read
/// from the environment, so this function reads those variables again.
fn options_trusting(ca_bundle: &Path) -> Result<ClientOptions> {
    let mut options = ClientOptions::new();
    for (name, value) in env::vars_os() {
        let name = name.to_string_lossy().to_ascii_lowercase();
        if name.starts_with("aws_")
            && let Ok(Key::Client(key)) = name.parse()
        {
            options = options.with_config(key, value.to_string_lossy());
        }
    }

    let pem = kt_formats::text::read_settings(ca_bundle).map_err(about(ca_bundle))?;
    let certificates = Certificate::from_pem_bundle(pem.as_bytes()).map_err(about(ca_bundle))?;
    Ok(certificates
        .into_iter()
        .fold(options, ClientOptions::with_root_certificate))
}

/// Merges a profile from the config file and the credentials file. The credentials file wins.
fn read_profile(name: &str) -> Result<Profile> {
    let files = [
        (env::var_os("AWS_CONFIG_FILE"), "config"),
        (env::var_os("AWS_SHARED_CREDENTIALS_FILE"), "credentials"),
    ];
    let mut profile = Profile::new();
    for (configured_path, default_name) in files {
        let path = configured_path
            .map(PathBuf::from)
            .or_else(|| Some(env::home_dir()?.join(".aws").join(default_name)));
        if let Some(path) = path.filter(|path| path.exists()) {
            profile.extend(read_section(&path, name)?);
        }
    }
    Ok(profile)
}

/// Returns a builder with the region, the endpoint, the CA bundle and the credentials.
///
/// The environment wins over the profile, as in the AWS command line.
pub(super) fn builder() -> Result<AmazonS3Builder> {
    let mut builder = AmazonS3Builder::from_env();
    let profile = read_profile(variable("AWS_PROFILE").as_deref().unwrap_or("default"))?;

    for (name, key) in [("region", Key::Region), ("endpoint_url", Key::Endpoint)] {
        if builder.get_config_value(&key).is_none()
            && let Some(value) = profile.get(name)
        {
            builder = builder.with_config(key, value);
        }
    }
    if let Some(path) = variable("AWS_CA_BUNDLE").or_else(|| profile.get("ca_bundle").cloned()) {
        builder = builder.with_client_options(options_trusting(Path::new(&path))?);
    }
    if VARIABLES_OF_OBJECT_STORE
        .into_iter()
        .any(|name| variable(name).is_some())
    {
        return Ok(builder);
    }

    // The credentials are looked up once here, so that a lack of them gets a clear message before the first request.
    let chain = AwsCredentials::of_process();
    chain
        .current()
        .map_err(|e| refused(format!("there are no credentials for S3: {}", e.text())))?;
    Ok(builder.with_credentials(Arc::new(Provider(Arc::new(chain)))))
}
