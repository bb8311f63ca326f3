//! Adds the profiles of the AWS command line to what `object_store` finds in the environment.

use std::collections::HashMap;
use std::env;
use std::path::{Path, PathBuf};

use ini::Ini;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey as Key};

use crate::error::{Result, about, refused};

const LOGIN: [(&str, Key); 3] = [
    ("aws_access_key_id", Key::AccessKeyId),
    ("aws_secret_access_key", Key::SecretAccessKey),
    ("aws_session_token", Key::Token),
];
/// A profile with one of these gets its keys from elsewhere.
const INDIRECT: [&str; 4] = ["role_arn", "sso_session", "sso_start_url", "credential_process"];

type Profile = HashMap<String, String>;

fn section(path: &Path, name: &str) -> Result<Profile> {
    let text = kt_formats::text::read_settings_or_windows_1252(path).map_err(about(path))?;
    let file = Ini::load_from_str_noescape(&text).map_err(about(path))?;
    let sections = [name.to_owned(), format!("profile {name}")].map(|name| file.section(Some(name)));
    let entries = sections.into_iter().flatten().flat_map(ini::Properties::iter);
    Ok(entries
        .map(|(key, value)| (key.to_ascii_lowercase(), value.to_owned()))
        .collect())
}

fn profile(name: &str) -> Result<Profile> {
    let files = [
        (env::var_os("AWS_CONFIG_FILE"), "config"),
        (env::var_os("AWS_SHARED_CREDENTIALS_FILE"), "credentials"),
    ];
    let mut profile = Profile::new();
    for (given, usual) in files {
        let path = given
            .map(PathBuf::from)
            .or_else(|| Some(env::home_dir()?.join(".aws").join(usual)));
        if let Some(path) = path.filter(|path| path.exists()) {
            profile.extend(section(&path, name)?);
        }
    }
    Ok(profile)
}

/// The environment wins over the profile, as in the AWS command line.
pub(super) fn builder() -> Result<AmazonS3Builder> {
    let mut builder = AmazonS3Builder::from_env();
    let chosen = env::var("AWS_PROFILE").ok().filter(|name| !name.is_empty());
    let name = chosen.as_deref().unwrap_or("default");
    let profile = profile(name)?;
    let mut wanted = vec![("region", Key::Region), ("endpoint_url", Key::Endpoint)];
    if builder.get_config_value(&Key::AccessKeyId).is_none() {
        if chosen.is_some() && profile.is_empty() {
            return Err(refused(format!(
                "AWS_PROFILE: there is no profile '{name}' in the files of ~/.aws"
            )));
        }
        if let Some(key) = INDIRECT.iter().find(|key| profile.contains_key(**key)) {
            return Err(refused(format!(
                "AWS profile '{name}' has {key}, which kt cannot use; first run: eval \"$(aws configure export-credentials --format env)\""
            )));
        }
        wanted.extend(LOGIN);
    }
    for (name, key) in wanted {
        if let Some(value) = profile.get(name).filter(|_| builder.get_config_value(&key).is_none()) {
            builder = builder.with_config(key, value);
        }
    }
    let logins = [
        Key::AccessKeyId,
        Key::WebIdentityTokenFile,
        Key::ContainerCredentialsRelativeUri,
        Key::ContainerCredentialsFullUri,
    ];
    let is_no_instance = env::var("AWS_EC2_METADATA_DISABLED").is_ok_and(|value| value.eq_ignore_ascii_case("true"));
    if is_no_instance && logins.iter().all(|key| builder.get_config_value(key).is_none()) {
        return Err(refused(
            "there is no login for S3; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE",
        ));
    }
    Ok(builder)
}
