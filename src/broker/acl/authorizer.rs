//! Decides whether a request is allowed (Kafka: `StandardAuthorizerData`). Super users may do everything. For others, a
//! single DENY is enough to deny, and an ALLOW is needed to allow. If the resource has no ACLs at all,
//! `allow.everyone.if.no.acl.found` decides.

use std::collections::HashSet;
use std::net::IpAddr;

use super::binding::{Acl, WILDCARD, WILDCARD_PRINCIPAL, acl_resource, operation, pattern_type, permission};
use super::hosts::Host;
use super::image::AclsImage;
use super::operation::Operation;
use crate::config::releases::KAFKA_4_4;
use crate::config::{BrokerConfig, ConfigError, key};

/// The only supported authorizer.
pub const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// The authorization settings.
#[derive(Debug, Clone, Default)]
pub struct Authorizer {
    super_users: HashSet<String>,
    allow_if_no_acl: bool,
    /// Whether the host of an ACL can be a range of addresses.
    knows_ranges: bool,
}

/// The origin of a request.
#[derive(Debug, Clone, Copy)]
pub struct Requester<'a> {
    /// `TYPE:NAME`.
    pub principal: &'a str,
    pub host: IpAddr,
}

impl Authorizer {
    /// Creates the configured authorizer. Returns `None` if there is none, which allows everything.
    ///
    /// # Errors
    /// `authorizer.class.name` is not Kafka's standard authorizer, or a super user is not a valid principal.
    pub fn new(config: &BrokerConfig) -> Result<Option<Self>, ConfigError> {
        match config.str(key!("authorizer.class.name")).unwrap_or_default().trim() {
            "" => return Ok(None),
            STANDARD_AUTHORIZER => {}
            other => {
                return Err(ConfigError(format!(
                    "authorizer.class.name={other} is not supported, only {STANDARD_AUTHORIZER}"
                )));
            }
        }
        let text = |key: &str| config.static_props().get(key).map(|v| v.trim()).unwrap_or_default();
        let mut super_users = HashSet::new();
        for user in text("super.users").split(';').map(str::trim).filter(|u| !u.is_empty()) {
            if !user.contains(':') {
                return Err(ConfigError(format!(
                    "expected a string in format principalType:principalName but got {user}"
                )));
            }
            super_users.insert(user.to_owned());
        }
        Ok(Some(Self {
            super_users,
            knows_ranges: config.is_since(KAFKA_4_4),
            allow_if_no_acl: text("allow.everyone.if.no.acl.found").eq_ignore_ascii_case("true"),
        }))
    }

    /// Whether the requester may perform an operation on a resource.
    pub fn is_allowed(
        &self,
        acls: &AclsImage,
        requester: Requester<'_>,
        op: Operation,
        (resource_type, name): (i8, &str),
    ) -> bool {
        if self.super_users.contains(requester.principal) {
            return true;
        }
        let host = Host::new(requester.host, self.knows_ranges);
        let (mut has_acls, mut is_allowed) = (false, false);
        for acl in acls.matching(resource_type, name) {
            has_acls = true;
            match verdict(acl, requester.principal, &host, op as i8) {
                Some(permission::DENY) => return false,
                Some(_) => is_allowed = true,
                None => {}
            }
        }
        if has_acls { is_allowed } else { self.allow_if_no_acl }
    }

    /// Whether the requester may perform an operation on any resource of a type (KIP-679).
    pub fn is_allowed_on_any(
        &self,
        acls: &AclsImage,
        requester: Requester<'_>,
        op: Operation,
        resource_type: i8,
    ) -> bool {
        // A made-up name, which stands for all names without specific ACLs.
        if self.is_allowed(acls, requester, op, (resource_type, "hardcode")) {
            return true;
        }
        let host = Host::new(requester.host, self.knows_ranges);
        let matches = |acl: &&Acl| {
            applies(acl, requester.principal, &host) && (acl.operation == op as i8 || acl.operation == operation::ALL)
        };
        let (denied, allowed): (Vec<&Acl>, Vec<&Acl>) = acls
            .of_type(resource_type)
            .filter(matches)
            .partition(|acl| acl.permission == permission::DENY);
        let covers = |denied: &Acl, name: &str, is_prefix: bool| match denied.pattern_type {
            pattern_type::PREFIXED => name.starts_with(&denied.resource_name),
            _ => denied.resource_name == WILDCARD || (!is_prefix && denied.resource_name == name),
        };
        allowed.iter().any(|acl| {
            let is_prefix = acl.pattern_type == pattern_type::PREFIXED;
            !denied.iter().any(|d| covers(d, &acl.resource_name, is_prefix))
        })
    }
}

fn applies(acl: &Acl, principal: &str, host: &Host) -> bool {
    (acl.principal == principal || acl.principal == WILDCARD_PRINCIPAL)
        && (acl.host == WILDCARD || host.matches(&acl.host))
}

/// Returns the permission of an ACL that matches the resource, if it applies to the principal, host and operation.
fn verdict(acl: &Acl, principal: &str, host: &Host, op: i8) -> Option<i8> {
    const DESCRIBE: i8 = Operation::Describe as i8;
    const DESCRIBE_CONFIGS: i8 = Operation::DescribeConfigs as i8;
    const IMPLY_DESCRIBE: [i8; 5] = [
        DESCRIBE,
        Operation::Read as i8,
        Operation::Write as i8,
        Operation::Delete as i8,
        Operation::Alter as i8,
    ];
    const IMPLY_DESCRIBE_CONFIGS: [i8; 2] = [DESCRIBE_CONFIGS, Operation::AlterConfigs as i8];
    let is_for_op = match op {
        _ if acl.operation == operation::ALL => true,
        // Allowing READ also allows DESCRIBE, but denying READ does not deny DESCRIBE.
        DESCRIBE if acl.permission == permission::ALLOW => IMPLY_DESCRIBE.contains(&acl.operation),
        DESCRIBE_CONFIGS if acl.permission == permission::ALLOW => IMPLY_DESCRIBE_CONFIGS.contains(&acl.operation),
        op => acl.operation == op,
    };
    (is_for_op && applies(acl, principal, host)).then_some(acl.permission)
}

/// The name of a resource type in Kafka's messages. Undefined types are `UNKNOWN`.
pub fn resource_type_name(code: i8) -> &'static str {
    match code {
        acl_resource::ANY => "ANY",
        acl_resource::TOPIC => "TOPIC",
        acl_resource::GROUP => "GROUP",
        acl_resource::CLUSTER => "CLUSTER",
        acl_resource::TRANSACTIONAL_ID => "TRANSACTIONAL_ID",
        acl_resource::DELEGATION_TOKEN => "DELEGATION_TOKEN",
        acl_resource::USER => "USER",
        _ => "UNKNOWN",
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::config::Props;

    fn authorizer(extra: &[(&str, &str)]) -> Authorizer {
        let mut props = Props::from([("authorizer.class.name".to_owned(), STANDARD_AUTHORIZER.to_owned())]);
        props.extend(extra.iter().map(|(k, v)| (k.to_string(), v.to_string())));
        Authorizer::new(&BrokerConfig::new(props).unwrap()).unwrap().unwrap()
    }

    /// `ALLOW User:a READ TOPIC LITERAL name [host]`
    fn acls(lines: &[&str]) -> AclsImage {
        let mut image = AclsImage::default();
        for (at, line) in lines.iter().enumerate() {
            let words: Vec<&str> = line.split(' ').collect();
            let acl = Acl {
                permission: if words[0] == "DENY" {
                    permission::DENY
                } else {
                    permission::ALLOW
                },
                principal: words[1].to_owned(),
                operation: match words[2] {
                    "ALL" => operation::ALL,
                    "READ" => Operation::Read as i8,
                    "WRITE" => Operation::Write as i8,
                    "ALTER_CONFIGS" => Operation::AlterConfigs as i8,
                    other => panic!("{other}"),
                },
                resource_type: if words[3] == "TOPIC" {
                    acl_resource::TOPIC
                } else {
                    acl_resource::CLUSTER
                },
                pattern_type: if words[4] == "LITERAL" {
                    pattern_type::LITERAL
                } else {
                    pattern_type::PREFIXED
                },
                resource_name: words[5].to_owned(),
                host: words.get(6).unwrap_or(&"*").to_string(),
            };
            image.add(Uuid::from_u128(at as u128), acl);
        }
        image
    }

    fn may(image: &AclsImage, principal: &str, op: Operation, topic: &str) -> bool {
        let requester = Requester {
            principal,
            host: [127, 0, 0, 1].into(),
        };
        authorizer(&[]).is_allowed(image, requester, op, (acl_resource::TOPIC, topic))
    }

    #[test]
    fn one_deny_outweighs_every_allow() {
        let image = acls(&[
            "ALLOW User:a ALL TOPIC LITERAL *",
            "ALLOW User:a READ TOPIC LITERAL secret",
            "DENY User:* READ TOPIC PREFIXED sec",
        ]);
        assert!(may(&image, "User:a", Operation::Read, "open"));
        assert!(!may(&image, "User:a", Operation::Read, "secret"));
        assert!(may(&image, "User:a", Operation::Write, "secret"));
        assert!(
            may(&image, "User:a", Operation::Describe, "secret"),
            "denying READ does not deny DESCRIBE"
        );
        assert!(!may(&image, "User:b", Operation::Write, "open"));
    }

    #[test]
    fn some_operations_imply_others() {
        let image = acls(&[
            "ALLOW User:a READ TOPIC LITERAL t",
            "ALLOW User:b ALTER_CONFIGS TOPIC LITERAL t",
        ]);
        assert!(may(&image, "User:a", Operation::Describe, "t"));
        assert!(!may(&image, "User:a", Operation::DescribeConfigs, "t"));
        assert!(may(&image, "User:b", Operation::DescribeConfigs, "t"));
        assert!(!may(&image, "User:b", Operation::Describe, "t"));
        let denied = acls(&["ALLOW User:a READ TOPIC LITERAL t", "DENY User:a WRITE TOPIC LITERAL t"]);
        assert!(may(&denied, "User:a", Operation::Describe, "t"));
    }

    #[test]
    fn acls_apply_to_their_host_and_principal() {
        let image = acls(&[
            "ALLOW User:* READ TOPIC LITERAL t 127.0.0.1",
            "ALLOW User:a WRITE TOPIC LITERAL t 10.0.0.1",
        ]);
        assert!(may(&image, "User:whoever", Operation::Read, "t"));
        assert!(!may(&image, "User:a", Operation::Write, "t"));
        let requester = Requester {
            principal: "User:a",
            host: [10, 0, 0, 1].into(),
        };
        assert!(authorizer(&[]).is_allowed(&image, requester, Operation::Write, (acl_resource::TOPIC, "t")));
    }

    #[test]
    fn the_configuration_decides_for_resources_without_acls() {
        let requester = |principal| Requester {
            principal,
            host: [127, 0, 0, 1].into(),
        };
        let image = acls(&["ALLOW User:a READ TOPIC LITERAL t"]);
        let open = authorizer(&[
            ("allow.everyone.if.no.acl.found", "true"),
            ("super.users", "User:root; User:CN=x,O=y"),
        ]);
        let may = |principal, topic| {
            open.is_allowed(
                &image,
                requester(principal),
                Operation::Read,
                (acl_resource::TOPIC, topic),
            )
        };
        assert!(may("User:b", "other"));
        assert!(!may("User:b", "t"), "the topic has an ACL, but not for this user");
        assert!(may("User:root", "t") && may("User:CN=x,O=y", "t"));
    }

    #[test]
    fn access_to_any_topic_needs_an_allow_that_no_deny_covers() {
        let somewhere = |lines: &[&str], principal| {
            let requester = Requester {
                principal,
                host: [127, 0, 0, 1].into(),
            };
            authorizer(&[]).is_allowed_on_any(&acls(lines), requester, Operation::Write, acl_resource::TOPIC)
        };
        assert!(somewhere(&["ALLOW User:a WRITE TOPIC LITERAL t"], "User:a"));
        assert!(!somewhere(&["ALLOW User:a WRITE TOPIC LITERAL t"], "User:b"));
        assert!(!somewhere(&["ALLOW User:a READ TOPIC LITERAL t"], "User:a"));
        let denied = [
            "ALLOW User:a WRITE TOPIC LITERAL team-t",
            "DENY User:a ALL TOPIC PREFIXED team",
        ];
        assert!(!somewhere(&denied, "User:a"));
        let partly_denied = [
            "ALLOW User:a WRITE TOPIC PREFIXED te",
            "DENY User:a ALL TOPIC PREFIXED team",
        ];
        assert!(somewhere(&partly_denied, "User:a"));
        assert!(!somewhere(
            &[
                "ALLOW User:a WRITE TOPIC PREFIXED te",
                "DENY User:a WRITE TOPIC LITERAL *"
            ],
            "User:a"
        ));
    }

    #[test]
    fn only_the_standard_authorizer_is_supported() {
        let config = |class: &str| {
            BrokerConfig::new(Props::from([("authorizer.class.name".to_owned(), class.to_owned())])).unwrap()
        };
        assert!(Authorizer::new(&config("")).unwrap().is_none());
        assert!(Authorizer::new(&config("com.example.Mine")).is_err());
    }
}
