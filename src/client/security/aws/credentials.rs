//! Finds and caches AWS credentials, in the same order as AWS's library for MSK (Java: `MSKCredentialProvider`).
//!
//! The options of the login module come first: `awsProfileName`, then `awsRoleArn`. The default sources follow:
//! variables, web identity, the profile, the container and the EC2 instance. The individual providers are reqsign's.
//! Its own chain is not used, because it has another order and drops the reasons why a provider has failed.

use std::time::{Duration, Instant};

use kt_formats::Backoff;
use kt_formats::wire::jaas::JaasEntry;
use parking_lot::Mutex;
use pollster::block_on;
use reqsign_aws_v4::{
    AssumeRoleCredentialProvider, AssumeRoleWithWebIdentityCredentialProvider as WebIdentity, Credential,
    ECSCredentialProvider, EnvCredentialProvider, IMDSv2CredentialProvider, ProcessCredentialProvider, Profile,
    ProfileCredentialProvider, RequestSigner, SSOCredentialProvider, SharedConfig, StaticCredentialProvider,
};
use reqsign_core::{Context, Error, ProvideCredential, Signer, SigningCredential as _};

use crate::error::ApiError;
use crate::security::system::{Http, Shell};

/// Keys without an expiry are read again after this time, because another program may have replaced them.
const REREAD_AFTER: Duration = Duration::from_secs(60);
const FIRST_BACKOFF: Duration = Duration::from_millis(500);
const MAX_BACKOFF_MS: u32 = 5000;
const MAX_RETRIES: u32 = 3;
/// The most `source_profile` links that are followed. This ends a cycle.
const MAX_PROFILES: usize = 10;
const SESSION_NAME: &str = "aws-msk-iam-auth";

/// The result of one source. `Ok(None)` means that the source is not configured.
type Found = reqsign_core::Result<Option<Credential>>;

pub(super) struct Chain {
    context: Context,
    profile: Option<String>,
    role: Option<Role>,
    /// The keys to assume `role` with, instead of those of the default sources.
    role_keys: Option<Credential>,
    uses_defaults: bool,
    /// Whether `sasl.jaas.config` has configured the chain. Only then can the user name a profile there.
    is_from_jaas: bool,
    max_retries: u32,
    max_backoff: Duration,
    /// The cached credentials, and when they were read.
    current: Mutex<Option<(Credential, Instant)>>,
    /// The errors of the sources that were tried before the one that has provided the current credentials.
    fallback_reasons: Mutex<String>,
}

struct Role {
    arn: String,
    session_name: String,
    external_id: Option<String>,
    /// `None` for STS's global endpoint.
    region: Option<String>,
    uses_fips: bool,
}

/// The errors of the sources that have failed.
#[derive(Default)]
struct Failures {
    reasons: Vec<String>,
    is_retriable: bool,
}

impl Failures {
    /// Returns a source's credentials, or records its error.
    fn note(&mut self, source: &str, found: Found) -> Option<Credential> {
        found.unwrap_or_else(|e| {
            let causes = std::iter::successors(Some(&e as &dyn std::error::Error), |e| e.source());
            let details: Vec<_> = causes
                .map(ToString::to_string)
                .chain(e.context().iter().cloned())
                .collect();
            self.reasons.push(format!("{source}: {}", details.join(", ")));

            // Outside of EC2, the instance's metadata service is never reachable, so its errors cause no retry.
            self.is_retriable |= e.is_retryable() && source != INSTANCE;
            None
        })
    }
}

const INSTANCE: &str = "EC2 instance";

impl Chain {
    /// Reads the `aws*` options of the login module.
    pub fn new(entry: &JaasEntry, context: Context) -> Result<Self, ApiError> {
        let text = |key: &str| entry.option(key).map(str::to_owned);
        let number = |key: &str, default: u32| match entry.option(key).map(str::parse::<i32>) {
            None => Ok(default),
            Some(Ok(number)) => Ok(number.try_into().unwrap_or_default()),
            Some(Err(_)) => Err(ApiError::config(format!(
                "{key} in sasl.jaas.config must be a whole number"
            ))),
        };

        let role = |arn| Role {
            arn,
            session_name: entry.option("awsRoleSessionName").unwrap_or(SESSION_NAME).to_owned(),
            external_id: text("awsRoleExternalId"),
            region: text("awsStsRegion").filter(|region| region != "aws-global"),
            uses_fips: entry.option("awsShouldUseFips") == Some("true"),
        };
        let keys = |(access_key_id, secret_access_key)| Credential {
            access_key_id,
            secret_access_key,
            session_token: text("awsRoleSessionToken"),
            expires_in: None,
        };
        Ok(Self {
            role: text("awsRoleArn").map(role),
            role_keys: text("awsRoleAccessKeyId").zip(text("awsRoleSecretAccessKey")).map(keys),
            uses_defaults: entry
                .option("awsAddDefaultProviders")
                .is_none_or(|value| value == "true"),
            is_from_jaas: true,
            max_retries: number("awsMaxRetries", MAX_RETRIES)?,
            max_backoff: Duration::from_millis(number("awsMaxBackOffTimeMs", MAX_BACKOFF_MS)?.into()),
            ..Self::with_defaults(context, text("awsProfileName"))
        })
    }

    pub fn with_defaults(context: Context, profile: Option<String>) -> Self {
        let config = match &profile {
            Some(name) => SharedConfig::new().with_profile(name),
            None => SharedConfig::new(),
        };
        let in_profile = || Some(block_on(config.load(&context)).ok()?.get("ca_bundle")?.to_owned());
        let ca_bundle = context.env_var("AWS_CA_BUNDLE").or_else(in_profile);

        Self {
            context: context.with_http_send(Http { ca_bundle }),
            profile,
            role: None,
            role_keys: None,
            uses_defaults: true,
            is_from_jaas: false,
            max_retries: MAX_RETRIES,
            max_backoff: Duration::from_millis(MAX_BACKOFF_MS.into()),
            current: Mutex::default(),
            fallback_reasons: Mutex::default(),
        }
    }

    pub fn context(&self) -> &Context {
        &self.context
    }

    pub fn profile(&self) -> Option<&str> {
        self.profile.as_deref()
    }

    /// Returns credentials that are valid now. May block.
    pub fn current(&self) -> Result<Credential, String> {
        let mut current = self.current.lock();
        let is_fresh = |(credential, read): &&(Credential, Instant)| {
            credential.is_valid() && (credential.expires_in.is_some() || read.elapsed() < REREAD_AFTER)
        };
        if let Some((credential, _)) = current.as_ref().filter(is_fresh) {
            return Ok(credential.clone());
        }

        let mut failures = Failures::default();
        let mut found = self.with_retries(&mut failures, Self::find_in_options);
        if found.is_none() && self.uses_defaults {
            found = self.with_retries(&mut failures, Self::find_in_defaults);
        }

        let reasons: String = failures.reasons.iter().map(|reason| format!(" ({reason})")).collect();
        let credential = found.ok_or_else(|| {
            let in_jaas = if self.is_from_jaas {
                ", or awsProfileName in sasl.jaas.config"
            } else {
                ""
            };
            format!(
                "Failed to find AWS IAM Credentials{reasons}. Set AWS_PROFILE, or AWS_ACCESS_KEY_ID and \
                 AWS_SECRET_ACCESS_KEY{in_jaas}"
            )
        })?;

        *self.fallback_reasons.lock() = reasons;
        *current = Some((credential.clone(), Instant::now()));
        Ok(credential)
    }

    /// Returns a note if other sources have failed before one had credentials, because those may belong to another
    /// identity than the user has intended.
    pub fn remark(&self) -> Option<String> {
        let reasons = self.fallback_reasons.lock();
        (!reasons.is_empty()).then(|| format!("The credentials are a fallback, because others failed{reasons}"))
    }

    /// Calls `find`, and retries after retriable errors. Adds the failures of the last attempt to `collected`.
    fn with_retries(
        &self,
        collected: &mut Failures,
        find: fn(&Self, &mut Failures) -> Option<Credential>,
    ) -> Option<Credential> {
        let mut retries = 0;
        loop {
            let mut failures = Failures::default();
            let found = find(self, &mut failures);
            if found.is_some() || !failures.is_retriable || retries == self.max_retries {
                failures.reasons.retain(|reason| !collected.reasons.contains(reason));
                collected.reasons.extend(failures.reasons);
                return found;
            }

            let backoff = Backoff::new(FIRST_BACKOFF, self.max_backoff).before(retries);
            std::thread::sleep(backoff.mul_f64(rand::random()));
            retries += 1;
        }
    }

    fn find_in_options(&self, failures: &mut Failures) -> Option<Credential> {
        if let Some(name) = &self.profile
            && let Some(credential) = self.find_in_named_profile(name, failures)
        {
            return Some(credential);
        }

        let role = self.role.as_ref()?;
        let keys = self.role_keys.clone().or_else(|| self.find_in_defaults(failures))?;
        failures.note(&format!("role {}", role.arn), self.assume(role, &keys))
    }

    fn find_in_defaults(&self, failures: &mut Failures) -> Option<Credential> {
        let find_in_profile = |failures: &mut Failures| match self.context.env_var("AWS_PROFILE") {
            Some(name) => self.find_in_named_profile(&name, failures),
            None => failures.note("profile default", self.load_profile("default", MAX_PROFILES)),
        };
        (failures.note("variables", self.provide(EnvCredentialProvider::new())))
            .or_else(|| failures.note("web identity", self.provide(self.web_identity())))
            .or_else(|| find_in_profile(failures))
            .or_else(|| failures.note("container", self.provide(ECSCredentialProvider::new())))
            .or_else(|| failures.note(INSTANCE, self.provide(IMDSv2CredentialProvider::new())))
    }

    fn provide(&self, provider: impl ProvideCredential<Credential = Credential>) -> Found {
        block_on(provider.provide_credential(&self.context))
    }

    /// Uses the region's own STS, as AWS's SDKs do. Private networks often reach no other.
    fn web_identity(&self) -> WebIdentity {
        let name = self
            .context
            .env_var("AWS_ROLE_SESSION_NAME")
            .unwrap_or(SESSION_NAME.into());
        let provider = WebIdentity::new().with_role_session_name(name);
        match super::region::configured(&self.context, self.profile()) {
            Some(region) => provider.with_region(region).with_regional_sts_endpoint(),
            None => provider,
        }
    }

    /// Loads a profile that the user has named, so it is an error if the profile has no credentials.
    fn find_in_named_profile(&self, name: &str, failures: &mut Failures) -> Option<Credential> {
        let missing = || Error::config_invalid("it is not in AWS's files, or has no credentials");
        let found = self
            .load_profile(name, MAX_PROFILES)
            .and_then(|found| found.map(Some).ok_or_else(missing));
        failures.note(&format!("profile {name}"), found)
    }

    /// Gets the credentials of a profile. `profiles_left` is how many more `source_profile` links may be followed.
    fn load_profile(&self, name: &str, profiles_left: usize) -> Found {
        let profile = block_on(SharedConfig::new().with_profile(name).load(&self.context))?;
        if let Some(arn) = profile.get("role_arn") {
            return self.assume_role_of_profile(&profile, arn, profiles_left);
        }
        if profile.get("sso_account_id").is_some() {
            return self.provide(SSOCredentialProvider::new().with_profile(name));
        }
        if let Some(command) = profile.get("credential_process") {
            // `Shell` runs the profile's command whatever reqsign passes to it, so "shell" below is only a placeholder.
            let context = self.context.clone().with_command_execute(Shell(command.to_owned()));
            return block_on(
                ProcessCredentialProvider::new()
                    .with_command("shell")
                    .provide_credential(&context),
            );
        }
        self.provide(ProfileCredentialProvider::new().with_profile(name))
    }

    fn assume_role_of_profile(&self, profile: &Profile, arn: &str, profiles_left: usize) -> Found {
        let session_name = profile.get("role_session_name").unwrap_or(SESSION_NAME).to_owned();
        if let Some(file) = profile.get("web_identity_token_file") {
            let provider = self
                .web_identity()
                .with_role_arn(arn)
                .with_web_identity_token_file(file);
            return self.provide(provider.with_role_session_name(session_name));
        }

        let keys = match (profile.get("source_profile"), profile.get("credential_source")) {
            // A profile that names itself as the source assumes the role with its own static keys.
            (Some(source), _) if source == profile.name() => {
                self.provide(ProfileCredentialProvider::new().with_profile(source))
            }
            (Some(_), _) if profiles_left == 0 => Err(Error::config_invalid("its source_profile leads back to it")),
            (Some(other), _) => self.load_profile(other, profiles_left - 1),
            (_, Some("Environment")) => self.provide(EnvCredentialProvider::new()),
            (_, Some("EcsContainer")) => self.provide(ECSCredentialProvider::new()),
            (_, Some("Ec2InstanceMetadata")) => self.provide(IMDSv2CredentialProvider::new()),
            _ => Ok(None),
        };
        let keys =
            keys?.ok_or_else(|| Error::config_invalid("no source_profile or credential_source has credentials"))?;

        let role = Role {
            arn: arn.to_owned(),
            session_name,
            external_id: profile.get("external_id").map(str::to_owned),
            region: profile.region().map(str::to_owned),
            uses_fips: false,
        };
        self.assume(&role, &keys)
    }

    fn assume(&self, role: &Role, keys: &Credential) -> Found {
        let region = role.region.as_deref().unwrap_or("us-east-1");
        let mut source = StaticCredentialProvider::new(&keys.access_key_id, &keys.secret_access_key);
        if let Some(token) = &keys.session_token {
            source = source.with_session_token(token);
        }

        let signer = Signer::new(self.context.clone(), source, RequestSigner::new("sts", region));
        let mut provider = AssumeRoleCredentialProvider::new(role.arn.clone(), signer)
            .with_role_session_name(role.session_name.clone())
            .with_region(region.to_owned());
        if role.region.is_some() {
            provider = provider.with_regional_sts_endpoint();
        }
        if let Some(id) = &role.external_id {
            provider = provider.with_external_id(id.clone());
        }

        let is_redirected = ["AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"]
            .iter()
            .any(|name| self.context.env_var(name).is_some());
        // GovCloud's ordinary endpoints are already FIPS endpoints.
        if role.uses_fips && !is_redirected && !region.starts_with("us-gov-") {
            provider = provider.with_sts_endpoint(format!("https://sts-fips.{region}.amazonaws.com"));
        }
        self.provide(provider)
    }
}
