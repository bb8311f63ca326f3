//! Finds and caches AWS credentials, in the same order as AWS's library for MSK (Java: `MSKCredentialProvider`).
//!
//! A [`Chain`] tries one *source* of credentials after another. The JAAS options come first: `awsProfileName`, then
//! `awsRoleArn`. The default sources follow: environment variables, web identity, the profile, the container and the
//! EC2 instance. Start reading at [`Chain::current`].
//!
//! The `reqsign` crate implements each source, and reads the environment, files and HTTP through its [`Context`].
//! reqsign's own chain is not used, because it has another order and drops the reasons why a source has failed.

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
type SourceResult = reqsign_core::Result<Option<Credential>>;

pub(super) struct Chain {
    context: Context,
    profile: Option<String>,
    role: Option<Role>,
    /// The keys to assume `role` with, instead of those of the default sources.
    role_keys: Option<Credential>,
    /// Whether the default sources are tried if the options give no credentials (`awsAddDefaultProviders`).
    uses_defaults: bool,
    /// Whether `sasl.jaas.config` has configured the chain. Only then can the user name a profile there.
    is_from_jaas: bool,
    max_retries: u32,
    max_backoff: Duration,
    cached: Mutex<Option<Cached>>,
    /// The errors of the sources that were tried before the one that has provided the current credentials.
    fallback_reasons: Mutex<String>,
}

struct Cached {
    credential: Credential,
    read_at: Instant,
}

impl Cached {
    fn is_fresh(&self) -> bool {
        let has_expiry = self.credential.expires_in.is_some();
        self.credential.is_valid() && (has_expiry || self.read_at.elapsed() < REREAD_AFTER)
    }
}

/// An IAM role, which is assumed through AWS's Security Token Service (STS).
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
    fn ok_or_record(&mut self, source: &str, found: SourceResult) -> Option<Credential> {
        let error = match found {
            Ok(credential) => return credential,
            Err(error) => error,
        };

        let causes = std::iter::successors(Some(&error as &dyn std::error::Error), |e| e.source());
        let mut details: Vec<String> = causes.map(ToString::to_string).collect();
        details.extend(error.context().iter().cloned());
        self.reasons.push(format!("{source}: {}", details.join(", ")));

        // Outside of EC2, the instance's metadata service is never reachable, so its errors cause no retry.
        self.is_retriable |= error.is_retryable() && source != EC2_INSTANCE;
        None
    }
}

const EC2_INSTANCE: &str = "EC2 instance";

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
        let role_keys = match (text("awsRoleAccessKeyId"), text("awsRoleSecretAccessKey")) {
            (Some(access_key_id), Some(secret_access_key)) => Some(Credential {
                access_key_id,
                secret_access_key,
                session_token: text("awsRoleSessionToken"),
                expires_in: None,
            }),
            _ => None,
        };

        Ok(Self {
            role: text("awsRoleArn").map(role),
            role_keys,
            uses_defaults: entry
                .option("awsAddDefaultProviders")
                .is_none_or(|value| value == "true"),
            is_from_jaas: true,
            max_retries: number("awsMaxRetries", MAX_RETRIES)?,
            max_backoff: Duration::from_millis(number("awsMaxBackOffTimeMs", MAX_BACKOFF_MS)?.into()),
            ..Self::with_defaults(context, text("awsProfileName"))
        })
    }

    /// Creates a chain that tries `profile`, if there is one, and then the default sources.
    pub fn with_defaults(context: Context, profile: Option<String>) -> Self {
        let config = match &profile {
            Some(name) => SharedConfig::new().with_profile(name),
            None => SharedConfig::new(),
        };
        let ca_bundle = context.env_var("AWS_CA_BUNDLE").or_else(|| {
            let loaded = block_on(config.load(&context)).ok()?;
            loaded.get("ca_bundle").map(str::to_owned)
        });

        Self {
            context: context.with_http_send(Http { ca_bundle }),
            profile,
            role: None,
            role_keys: None,
            uses_defaults: true,
            is_from_jaas: false,
            max_retries: MAX_RETRIES,
            max_backoff: Duration::from_millis(MAX_BACKOFF_MS.into()),
            cached: Mutex::default(),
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
        let mut cache = self.cached.lock();
        if let Some(cached) = cache.as_ref()
            && cached.is_fresh()
        {
            return Ok(cached.credential.clone());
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
        *cache = Some(Cached {
            credential: credential.clone(),
            read_at: Instant::now(),
        });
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
        failures.ok_or_record(&format!("role {}", role.arn), self.assume(role, &keys))
    }

    fn find_in_defaults(&self, failures: &mut Failures) -> Option<Credential> {
        failures
            .ok_or_record("variables", self.run_provider(EnvCredentialProvider::new()))
            .or_else(|| failures.ok_or_record("web identity", self.run_provider(self.web_identity())))
            .or_else(|| self.find_in_current_profile(failures))
            .or_else(|| failures.ok_or_record("container", self.run_provider(ECSCredentialProvider::new())))
            .or_else(|| failures.ok_or_record(EC2_INSTANCE, self.run_provider(IMDSv2CredentialProvider::new())))
    }

    fn find_in_current_profile(&self, failures: &mut Failures) -> Option<Credential> {
        match self.context.env_var("AWS_PROFILE") {
            Some(name) => self.find_in_named_profile(&name, failures),
            None => failures.ok_or_record("profile default", self.load_profile("default", MAX_PROFILES)),
        }
    }

    fn run_provider(&self, provider: impl ProvideCredential<Credential = Credential>) -> SourceResult {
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
        let found = match self.load_profile(name, MAX_PROFILES) {
            Ok(None) => Err(Error::config_invalid("it is not in AWS's files, or has no credentials")),
            other => other,
        };
        failures.ok_or_record(&format!("profile {name}"), found)
    }

    /// Gets the credentials of a profile. `profiles_left` is how many more `source_profile` links may be followed.
    fn load_profile(&self, name: &str, profiles_left: usize) -> SourceResult {
        let profile = block_on(SharedConfig::new().with_profile(name).load(&self.context))?;
        if let Some(arn) = profile.get("role_arn") {
            return self.assume_role_of_profile(&profile, arn, profiles_left);
        }
        if profile.get("sso_account_id").is_some() {
            return self.run_provider(SSOCredentialProvider::new().with_profile(name));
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
        self.run_provider(ProfileCredentialProvider::new().with_profile(name))
    }

    /// Assumes a profile's `role_arn`, with a web identity token or with the keys of the source that it names.
    fn assume_role_of_profile(&self, profile: &Profile, arn: &str, profiles_left: usize) -> SourceResult {
        let session_name = profile.get("role_session_name").unwrap_or(SESSION_NAME).to_owned();
        if let Some(file) = profile.get("web_identity_token_file") {
            let provider = self
                .web_identity()
                .with_role_arn(arn)
                .with_web_identity_token_file(file);
            return self.run_provider(provider.with_role_session_name(session_name));
        }

        let keys = match (profile.get("source_profile"), profile.get("credential_source")) {
            // A profile that names itself as the source assumes the role with its own static keys.
            (Some(source), _) if source == profile.name() => {
                self.run_provider(ProfileCredentialProvider::new().with_profile(source))
            }
            (Some(_), _) if profiles_left == 0 => Err(Error::config_invalid("its source_profile leads back to it")),
            (Some(other), _) => self.load_profile(other, profiles_left - 1),
            (_, Some("Environment")) => self.run_provider(EnvCredentialProvider::new()),
            (_, Some("EcsContainer")) => self.run_provider(ECSCredentialProvider::new()),
            (_, Some("Ec2InstanceMetadata")) => self.run_provider(IMDSv2CredentialProvider::new()),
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

    /// Asks STS for the temporary credentials of a role, in a request that is signed with `keys`.
    fn assume(&self, role: &Role, keys: &Credential) -> SourceResult {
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

        let has_custom_endpoint = ["AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"]
            .iter()
            .any(|name| self.context.env_var(name).is_some());
        // GovCloud's ordinary endpoints are already FIPS endpoints.
        if role.uses_fips && !has_custom_endpoint && !region.starts_with("us-gov-") {
            provider = provider.with_sts_endpoint(format!("https://sts-fips.{region}.amazonaws.com"));
        }
        self.run_provider(provider)
    }
}
