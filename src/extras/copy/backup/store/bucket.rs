//! Stores a backup in Amazon S3, Google Cloud Storage or Azure Blob Storage.
//!
//! Every write is conditional: either the object must not exist yet, or it must still have the revision that the writer
//! has seen. So neither another writer nor a delayed request can overwrite newer data.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::TryStreamExt;
use kt_formats::Backoff;
use object_store::aws::Checksum;
use object_store::azure::MicrosoftAzureBuilder;
use object_store::client::HttpError;
use object_store::gcp::GoogleCloudStorageBuilder;
use object_store::path::Path;
use object_store::prefix::PrefixStore;
use object_store::{Error as StoreError, ObjectStore, ObjectStoreExt, PutMode, PutPayload, PutResult, RetryConfig};
use reqwest::Url;

use super::{Listing, MANIFEST, RUNTIME, Revision, Store, aws_profile};
use crate::error::{Error, Result, about, refused};

/// How long a request is retried. A copy to a cluster retries its writes for the same time.
const RETRY_TIMEOUT: Duration = Duration::from_secs(60);
/// Appending to an object means downloading it and uploading it again, so only small objects are appended to.
const APPEND_LIMIT_BYTES: u64 = 1 << 20;

#[derive(Clone, Copy, Debug)]
pub(super) enum Cloud {
    Amazon,
    Google,
    Azure,
}

impl Cloud {
    pub fn of(url: &str) -> Option<Self> {
        match url.split_once("://")?.0.to_ascii_lowercase().as_str() {
            "s3" | "s3a" => Some(Self::Amazon),
            "gs" => Some(Self::Google),
            "az" | "azure" | "abfs" | "abfss" => Some(Self::Azure),
            _ => None,
        }
    }

    /// The environment variables that hold the credentials, for error messages.
    fn credential_variables(self) -> &'static str {
        match self {
            Self::Amazon => "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE",
            Self::Google => "GOOGLE_APPLICATION_CREDENTIALS",
            Self::Azure => "AZURE_STORAGE_ACCOUNT_NAME and AZURE_STORAGE_ACCOUNT_KEY",
        }
    }
}

#[derive(Debug)]
pub(super) struct Bucket {
    url: String,
    cloud: Cloud,
    objects: PrefixStore<Box<dyn ObjectStore>>,
    /// A second S3 client, which sends a checksum with each upload. A bucket with Object Lock requires checksums, but
    /// some S3-compatible servers reject them, so this client is only used once the server has demanded one.
    with_checksums: Option<PrefixStore<Box<dyn ObjectStore>>>,
    /// Whether the server has demanded a checksum.
    needs_checksums: AtomicBool,
}

type StoreResult<T> = std::result::Result<T, StoreError>;

fn if_found<T>(result: StoreResult<T>) -> StoreResult<Option<T>> {
    match result {
        Err(StoreError::NotFound { .. }) => Ok(None),
        result => result.map(Some),
    }
}

/// `object_store` gives the server's error code only as a part of its text.
fn has_code(e: &StoreError, code: &str) -> bool {
    e.to_string().contains(&format!("<Code>{code}</Code>"))
}

/// `object_store` retries after a 5xx, but not an upload whose connection breaks, a response that breaks off, or S3's
/// `RequestTimeout`, which is a 400. Retrying an upload is safe, because each has a condition.
fn with_retries<T>(request: impl AsyncFn() -> StoreResult<T>) -> StoreResult<T> {
    let is_transient = |e: &StoreError| {
        let mut causes = std::iter::successors(std::error::Error::source(e), |cause| cause.source());
        has_code(e, "RequestTimeout") || causes.any(|cause| cause.is::<HttpError>())
    };

    let began = Instant::now();
    let mut backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(5));

    RUNTIME.handle().block_on(async {
        loop {
            match request().await {
                Err(e) if is_transient(&e) && began.elapsed() < RETRY_TIMEOUT => {
                    tokio::time::sleep(backoff.take_jittered()).await
                }
                result => return result,
            }
        }
    })
}

/// Returns the cloud of a backup's URL, and the path within the bucket.
fn parse_url(url: &str) -> Result<(Cloud, Path)> {
    let invalid = || {
        refused(
            "the URL of a backup is s3://BUCKET/PATH, gs://BUCKET/PATH or az://CONTAINER/PATH; the server and the \
             credentials come from the environment",
        )
    };
    let cloud = Cloud::of(url).ok_or_else(invalid)?;
    let parsed = Url::parse(url).map_err(|_| invalid())?;

    let has_other_parts = parsed.password().is_some()
        || parsed.port().is_some()
        || parsed.query().is_some()
        || parsed.fragment().is_some();
    if has_other_parts || !parsed.has_host() {
        return Err(invalid());
    }

    let prefix = Path::from_url_path(parsed.path()).map_err(about(url.as_ref()))?;
    Ok((cloud, prefix))
}

impl Bucket {
    pub fn open(url: &str) -> Result<Self> {
        let (cloud, prefix) = parse_url(url)?;

        // Installing the TLS provider only fails if the process already has one.
        let _ = kt_formats::wire::tls::ring_provider().install_default();
        let retry = RetryConfig {
            retry_timeout: RETRY_TIMEOUT,
            max_retries: usize::MAX,
            ..RetryConfig::default()
        };
        let failed = |e: StoreError| refused(format!("{url}: {e}; check {}", cloud.credential_variables()));

        let mut with_checksums: Option<Box<dyn ObjectStore>> = None;
        let objects: Box<dyn ObjectStore> = match cloud {
            Cloud::Amazon => {
                // Plain HTTP is only ever used for an endpoint that the user has configured that way.
                let builder = aws_profile::builder()?
                    .with_allow_http(true)
                    .with_url(url)
                    .with_retry(retry);
                let checksum_builder = builder.clone().with_checksum_algorithm(Checksum::SHA256);
                with_checksums = Some(Box::new(checksum_builder.build().map_err(failed)?));
                Box::new(builder.build().map_err(failed)?)
            }
            Cloud::Google => {
                let builder = GoogleCloudStorageBuilder::from_env();
                Box::new(builder.with_url(url).with_retry(retry).build().map_err(failed)?)
            }
            Cloud::Azure => {
                let builder = MicrosoftAzureBuilder::from_env().with_allow_http(true);
                Box::new(builder.with_url(url).with_retry(retry).build().map_err(failed)?)
            }
        };
        Ok(Self {
            url: url.to_owned(),
            cloud,
            with_checksums: with_checksums.map(|objects| PrefixStore::new(objects, prefix.clone())),
            needs_checksums: AtomicBool::new(false),
            objects: PrefixStore::new(objects, prefix),
        })
    }

    /// Sends a request about one file, with retries.
    fn request<T>(&self, name: &str, send: impl AsyncFn(&Path) -> StoreResult<T>) -> Result<T> {
        with_retries(async || send(&name.into()).await).map_err(|e| self.explain(name, &e))
    }

    /// Uploads without a checksum, until the server demands one.
    async fn upload(&self, path: &Path, payload: &PutPayload, mode: &PutMode) -> StoreResult<PutResult> {
        let send = async |objects: &dyn ObjectStore| objects.put_opts(path, payload.clone(), mode.clone().into()).await;
        let Some(with_checksums) = &self.with_checksums else {
            return send(&self.objects).await;
        };

        if !self.needs_checksums.load(Ordering::Relaxed) {
            match send(&self.objects).await {
                // A server that demands a checksum names the header `Content-MD5` in its error.
                Err(e) if e.to_string().to_lowercase().contains("content-md5") => {
                    self.needs_checksums.store(true, Ordering::Relaxed)
                }
                result => return result,
            }
        }
        send(with_checksums).await
    }

    /// Turns an error of `object_store` into a message of one line, with advice if access was denied.
    fn explain(&self, name: &str, e: &StoreError) -> Error {
        if has_code(e, "InvalidObjectState") || has_code(e, "BlobArchived") {
            return Error::Archived(self.path(name));
        }

        let mut why = e.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
        let causes = std::iter::successors(std::error::Error::source(e), |cause| cause.source());
        if let Some(cause) = causes.last().filter(|cause| cause.is::<std::io::Error>()) {
            why += &format!(": {cause}");
        }
        if matches!(
            e,
            StoreError::PermissionDenied { .. } | StoreError::Unauthenticated { .. }
        ) {
            why += &format!("; check your permissions, and {}", self.cloud.credential_variables());
        }
        Error::File {
            path: self.path(name),
            why,
        }
    }

    fn get(&self, name: &str) -> Result<Option<(Bytes, Revision)>> {
        self.request(name, async |path| {
            let Some(found) = if_found(self.objects.get(path).await)? else {
                return Ok(None);
            };
            let revision = Revision {
                e_tag: found.meta.e_tag.clone(),
                version: found.meta.version.clone(),
            };
            Ok(Some((found.bytes().await?, revision)))
        })
    }

    /// Replaces the object if it has the revision `before`. With `None`, the object must not exist yet.
    fn put(&self, name: &str, payload: PutPayload, before: Option<&Revision>) -> Result<Revision> {
        let path = name.into();
        let mode = before.cloned().map_or(PutMode::Create, PutMode::Update);
        let e = match with_retries(async || self.upload(&path, &payload, &mode).await) {
            Ok(done) => return Ok(done.into()),
            Err(e) => e,
        };

        // If only a response was lost, the retry conflicts with its own first attempt. So the upload has succeeded if
        // the object now has exactly this content.
        let is_conflict = matches!(e, StoreError::AlreadyExists { .. } | StoreError::Precondition { .. });
        match self.get(name) {
            Ok(Some((stored, revision))) if stored.iter().eq(payload.iter().flatten()) => Ok(revision),
            Ok(_) if is_conflict => Err(self.overtaken()),
            _ => Err(self.explain(name, &e)),
        }
    }
}

impl Store for Bucket {
    fn path(&self, name: &str) -> PathBuf {
        format!("{}/{name}", self.url).into()
    }

    fn is_empty(&self) -> Result<bool> {
        // Web consoles create a folder as an empty object, so empty objects do not count.
        let files = || {
            self.objects
                .list(None)
                .try_filter(|file| std::future::ready(file.size > 0))
        };
        Ok(self.request("", async |_| files().try_next().await)?.is_none())
    }

    fn list(&self) -> Result<Listing> {
        let files = || {
            self.objects
                .list(None)
                .map_ok(|file| (file.location.to_string(), file.size))
        };
        self.request("", async |_| files().try_collect().await)
    }

    fn size(&self, name: &str) -> Result<Option<u64>> {
        let found = self.request(name, async |path| if_found(self.objects.head(path).await))?;
        Ok(found.map(|file| file.size))
    }

    fn read(&self, name: &str, range: Range<u64>) -> Result<Bytes> {
        self.request(name, async |path| self.objects.get_range(path, range.clone()).await)
    }

    fn append(&self, name: &str, position: u64, mut chunks: Vec<Bytes>) -> Result {
        let mut before = None;
        if position > 0 {
            // An object cannot be extended, so it is uploaded again with the old content in front. If it is missing or
            // has another size, another writer has changed it.
            let found = self.get(name)?.filter(|(old, _)| old.len() as u64 == position);
            let (old, revision) = found.ok_or_else(|| self.overtaken())?;
            chunks.insert(0, old);
            before = Some(revision);
        }

        self.put(name, chunks.into_iter().collect(), before.as_ref()).map(drop)
    }

    fn append_limit(&self) -> u64 {
        APPEND_LIMIT_BYTES
    }

    /// In a bucket, every file name contains the number of its run, so no new file can overwrite this one.
    fn set_aside(&self, name: &str, _run: u32) -> Result<PathBuf> {
        Ok(self.path(name))
    }

    fn delete(&self, name: &str) -> Result {
        self.request(name, async |path| if_found(self.objects.delete(path).await))
            .map(drop)
    }

    fn manifest(&self) -> Result<Option<(Bytes, Revision)>> {
        self.get(MANIFEST)
    }

    fn replace_manifest(&self, bytes: Bytes, before: Option<&Revision>) -> Result<Revision> {
        self.put(MANIFEST, bytes.into(), before)
    }
}
