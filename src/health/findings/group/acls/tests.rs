use kt_client::admin::{AccessControlEntry, AclPermission, ResourcePattern};

use super::*;

const APP: &str = "allow app read group g, allow app read topic t";
const TOOL: &str = "allow tool read group *, allow tool read topic *";

/// Each is `PERMISSION USER[@HOST] OPERATION TYPE NAME`. A prefix ends with `+`.
fn parse(acls: &[&str]) -> Authorizer {
    Authorizer::new(acls.iter().flat_map(|some| some.split(", ")).map(parse_one).collect())
}

fn parse_one(acl: &str) -> AclBinding {
    fn named<T: Copy + ToString>(all: &[T], name: &str) -> T {
        *all.iter()
            .find(|one| one.to_string().eq_ignore_ascii_case(name))
            .unwrap()
    }

    let words: Vec<&str> = acl.split(' ').collect();
    let (user, host) = words[1].split_once('@').unwrap_or((words[1], "*"));
    let (name, pattern_type) = match words[4].strip_suffix('+') {
        Some(prefix) => (prefix, PatternType::Prefixed),
        None => (words[4], PatternType::Literal),
    };

    AclBinding {
        pattern: ResourcePattern {
            resource_type: named(AclResourceType::ALL, words[3]),
            name: name.to_owned(),
            pattern_type,
        },
        entry: AccessControlEntry {
            principal: format!("User:{user}"),
            host: host.to_owned(),
            operation: named(AclOperation::ALL, words[2]),
            permission: named(AclPermission::ALL, words[0]),
        },
    }
}

#[test]
fn ordinary_acls_are_not_suspected() {
    for lines in [
        &[APP, TOOL][..],
        &["allow app all group g+, allow app all topic t+"],
        &["allow * read group *, allow app read topic t, allow other read topic u"],
        &[
            APP,
            "allow app write topic out, allow app create topic out, allow app describe topic o+",
        ],
        &[APP, "allow app describe topic *, allow app describe topic t"],
        &[APP, "allow app create topic t"],
        &[APP, "allow other read group *, allow other read topic u"],
        &[APP, "deny other all topic *, deny app@elsewhere all topic *"],
        &[APP, TOOL, "deny tool read group g, deny tool read topic t"],
        &[APP, TOOL, "deny tool write topic *"],
        // The consumer is a super user.
        &["allow tool describe group *, allow tool read topic *"],
        &["allow other read topic u"],
    ] {
        let acls = parse(lines);
        let access = Access::new(&acls, "g", "t", Some("h"));

        assert_eq!(access.cause(), None, "{lines:?}");
        assert_eq!(access.faults(), [], "{lines:?}");
    }
}

#[test]
fn an_acl_that_stops_all_named_users_is_a_finding() {
    for (lines, expected) in [
        (
            &[APP, TOOL, "deny app read topic t"][..],
            "User:app Read on the topic t",
        ),
        (
            &[APP, "deny app@h describe group g+"],
            "Describe on the group prefix g from h",
        ),
        (&[APP, "deny * all topic *"], "User:* All on every topic"),
        (&[TOOL, "allow app read group g"], "not on the topic t."),
        (
            &["allow app read group g, allow app@elsewhere read topic t"],
            "not on the topic t from h",
        ),
    ] {
        let acls = parse(lines);
        let cause = Access::new(&acls, "g", "t", Some("h")).cause().expect(expected);

        assert!(cause.to_string().contains(expected), "{cause}");
    }
}

#[test]
fn any_other_fault_is_a_possible_cause() {
    for (lines, expected) in [
        (&[APP, TOOL, "deny tool read topic t"][..], "denies User:tool Read"),
        (&[APP, "allow other read group g"], "User:other has Read on the group"),
        (&["allow app read group g"], "not on the topic t"),
        (
            &["allow * read group *, allow other write topic t"],
            "not on the topic t",
        ),
        (&["allow other write topic t"], "allow.everyone.if.no.acl.found"),
        (&["deny app read topic t"], "denies User:app Read"),
        (&["deny app write topic out"], "Write on the topic out"),
        (&[APP, "deny app write topic out"], "Write on the topic out"),
        (
            &[APP, "deny * all transactional_id pay+"],
            "the transactional id prefix pay",
        ),
        (
            &[APP, TOOL, "allow tool write topic *, deny tool write topic out"],
            "denies User:tool Write",
        ),
        (
            &[APP, "allow app read topic g-+, allow app create topic g-+"],
            "ACLs on the topic prefix g-",
        ),
        (&[APP, "allow app create topic out"], "ACLs on the topic out"),
        (&[APP, "allow app@elsewhere write topic out"], "ACLs on the topic out"),
    ] {
        let acls = parse(lines);
        let access = Access::new(&acls, "g", "t", Some("h"));
        let fault = access.faults().into_iter().min().expect(expected);

        assert_eq!(access.cause(), None, "{lines:?}");
        assert!(fault.to_string().contains(expected), "{lines:?}: {fault}");
    }
}

#[test]
fn a_resource_without_acls_is_closed_where_the_brokers_deny_by_default() {
    let closed = |line| {
        let mut authorizer = parse(&[line]);
        authorizer.denies_by_default = true;
        authorizer
    };

    let without_topic = closed("allow app read group g");
    let cause = Access::new(&without_topic, "g", "t", Some("h")).cause();
    assert!(matches!(cause, Some(Cause::AclMissing { .. })));

    // Members must be super users. Without members, the application may have lost all its ACLs.
    let unrelated = closed("deny other write topic *");
    assert_eq!(Access::new(&unrelated, "g", "t", Some("h")).faults(), []);

    let faults = Access::new(&unrelated, "g", "t", None).faults();
    assert!(matches!(faults[..], [AclFault::GroupMissing { .. }]));
}
