//! Finds the AWS region that the signature for Amazon MSK is made for: in a broker's host name, in the user's AWS
//! configuration, or from the EC2 instance.

use std::sync::LazyLock;

use fancy_regex::Regex;
use reqsign_aws_v4::{IMDSv2RegionProvider, SharedConfig};
use reqsign_core::Context;

/// The first pattern finds any region directly before one of AWS's own domains. The second finds a region of a known
/// form anywhere in a host name.
static PATTERNS: LazyLock<[Regex; 2]> = LazyLock::new(|| {
    [
        r"\.([a-z]{2,4}(?:-[a-z]+){1,2}-\d+)\.(?:amazonaws\.(?:com|com\.cn|eu)|api\.aws)\.?$",
        r"((?:af|ap|ca|cn|eu|eusc-de|il|me|mx|sa|us)(?:-gov|-iso[a-z]?)?-(?:central|(?:north|south)?(?:east|west)|north|south)-\d)",
    ]
    .map(|pattern| Regex::new(pattern).expect("a valid pattern"))
});

/// Returns the region in a name such as `b-1.orders.abc123.c2.kafka.eu-west-1.amazonaws.com`.
pub(super) fn in_host(host: &str) -> Option<String> {
    let host = host.trim().to_ascii_lowercase();

    for pattern in PATTERNS.iter() {
        if let Ok(Some(captures)) = pattern.captures(&host)
            && let Some(region) = captures.get(1)
        {
            return Some(region.as_str().to_owned());
        }
    }
    None
}

/// Returns the region from the environment variables, or else from the profile that AWS's tools use by default.
/// `profile`, which the user may have named for the credentials, is only the last resort.
pub(super) fn configured(context: &Context, profile: Option<&str>) -> Option<String> {
    if let Some(region) = resolve(SharedConfig::new(), context) {
        return Some(region);
    }
    resolve(SharedConfig::new().with_profile(profile?), context)
}

fn resolve(config: SharedConfig, context: &Context) -> Option<String> {
    pollster::block_on(config.resolve_region(context)).ok()?
}

/// Queries the EC2 instance's metadata service, unless `AWS_EC2_METADATA_DISABLED` is `true`.
pub(super) fn of_instance(context: &Context) -> Option<String> {
    pollster::block_on(IMDSv2RegionProvider::new().resolve_region(context)).ok()?
}
