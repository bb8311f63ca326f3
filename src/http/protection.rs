//! The settings for HTTPS and logins that services share.

use std::sync::Arc;

use kt_formats::wire::tls::{ClientAuth, TlsMaterial, server_config};
use tokio_rustls::rustls::ServerConfig;

use crate::User;

const USERS: &str = "basic.auth.user.info";

#[derive(Clone, Debug, Default)]
pub struct Protection {
    pub tls: Option<Arc<ServerConfig>>,
    /// Everybody, if it is empty.
    pub users: Vec<User>,
}

impl Protection {
    pub fn has_setting(key: &str) -> bool {
        key == USERS || key == "ssl.key.password" || key.starts_with("ssl.keystore.")
    }

    /// Reads `ssl.keystore.location` with its siblings, and `basic.auth.user.info=NAME:PASSWORD,...`. Errors put `prefix`
    /// before these names, and quote no password.
    ///
    /// # Errors
    /// The key store cannot be used, or a user has no password.
    pub fn read(settings: &[(&str, &str)], prefix: &str) -> Result<Self, String> {
        let get = |name: &str| settings.iter().find(|(key, _)| *key == name).map(|(_, value)| *value);
        let mut protection = Self::default();
        for entry in get(USERS).into_iter().flat_map(|list| list.split(',')) {
            let (name, password) = entry
                .trim()
                .split_once(':')
                .ok_or_else(|| format!("{prefix}{USERS} must be NAME:PASSWORD,..."))?;
            protection.users.push(User {
                name: name.to_owned(),
                password: password.to_owned(),
            });
        }
        if settings.iter().any(|(key, _)| key.starts_with("ssl.")) {
            let identity = TlsMaterial::read(&get).map_err(|e| e.to_string())?.identity;
            let identity = identity.ok_or_else(|| format!("HTTPS needs {prefix}ssl.keystore.location"))?;
            protection.tls = Some(server_config(identity, &ClientAuth::None).map_err(|e| e.to_string())?);
        }
        Ok(protection)
    }
}
