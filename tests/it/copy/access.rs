//! Who can use a topic in the target.

use tempfile::TempDir;

use super::Sides;
use crate::support::broker::Broker;
use crate::support::user::User;

const ALLOW_EVERYONE: &str = "allow.everyone.if.no.acl.found";

/// The resource and the principal of each ACL.
fn acls(user: &User) -> String {
    user.succeed(r#"kt acls list --jq '.[] | "\(.resource_type) \(.resource_name) \(.principal)"' | LC_ALL=C sort -u"#)
}

/// Two clusters with one id, as a cluster and its rebuilt successor have. The source has a topic `t`.
fn with_one_id(dir: &TempDir, target_allows_everyone: &str) -> Sides {
    let [source, target] = [("source", "false"), ("target", target_allows_everyone)].map(|(name, allows_everyone)| {
        let path = dir.path().join(name);
        let meta = "version=1\nnode.id=1\ncluster.id=5L6g3nShT-eMCtK--X86sw\ndirectory.id=MkU3OEVBNTcwNTJENDM2Qg\n";
        std::fs::create_dir(&path).unwrap();
        std::fs::write(path.join("meta.properties"), meta).unwrap();

        let overrides = [
            (
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ),
            ("super.users", "User:ANONYMOUS"),
            (ALLOW_EVERYONE, allows_everyone),
        ];
        Broker::on(&path, &overrides).unwrap()
    });

    let from = User::of(source.bootstrap());
    let to = User::of(target.bootstrap());
    from.succeed(&format!(
        "kt topics create t && kt context add there --bootstrap-server {}",
        to.servers
    ));

    Sides {
        from,
        to,
        _brokers: vec![source, target],
    }
}

#[test]
fn a_rebuilt_cluster_with_the_same_id_gets_the_acls() {
    let dir = TempDir::new().unwrap();
    let sides = with_one_id(&dir, "false");
    sides.from.succeed(
        "kt acls add --topic t --allow-principal User:app --deny-principal User:bob --operation Read && \
         kt backup create b",
    );
    sides
        .to
        .succeed("kt acls add --topic '*' --allow-principal User:monitor --operation Describe");

    sides.from.succeed("kt backup restore b --to there");

    let acls = sides.to.succeed("kt acls list --topic t");
    assert!(acls.contains("User:app") && acls.contains("User:bob"), "{acls}");
}

#[test]
fn a_topic_without_acls_stays_closed() {
    let dir = TempDir::new().unwrap();
    let sides = with_one_id(&dir, "true");
    let user = &sides.from;
    user.succeed("echo v | kt produce t && kt backup create b");

    // A super user cannot tell this target from one that has `false`.
    user.warn("kt backup restore b --to there", "keeps topic t closed");
    user.warn("kt copy --topic t --to there --rename copy", "keeps topic copy closed");
    user.succeed("kt copy --topic t --to there --verify --with acls");
    user.succeed("kt copy --topic t --to there --rename open --accept open-topic");
    assert_eq!(
        acls(&sides.to),
        "TOPIC copy User:kt-placeholder\nTOPIC t User:kt-placeholder\n"
    );

    // The same brokers treat the copy as they treat its source.
    user.succeed(&format!("kt copy --topic t --to {} --rename u", user.servers));
    user.succeed("kt topics delete t --yes && kt backup restore b");
}

#[test]
fn a_denied_request_shows_that_the_default_is_what_lets_the_user_in() {
    let open = format!("--override {ALLOW_EVERYONE}=true --override super.users=User:nobody");
    let sides = Sides::new(&format!("--topic t {open}"), &open);

    sides.from.add_foreign_acl();
    sides
        .from
        .succeed("kt backup create b t && kt backup restore b --to there");
}

#[test]
fn a_super_user_needs_no_option_between_clusters_that_are_closed() {
    let closed = format!("--override {ALLOW_EVERYONE}=false");
    let sides = Sides::new(&format!("--topic t --topic _schemas {closed}"), &closed);
    let user = &sides.from;

    user.succeed("kt acls add --topic t --allow-principal User:app --operation Read && kt backup create b");
    user.succeed("kt backup restore b --to there");
    user.succeed(&format!("kt copy --topic t --to {} --rename u", user.servers));
}

#[test]
fn a_placeholder_that_locks_the_user_out_is_taken_back() {
    let open = format!("--override {ALLOW_EVERYONE}=true --override super.users=User:nobody");
    let sides = Sides::new("--topic t", &open);

    sides.from.fail("kt copy --topic t --to there", "--accept open-topic");

    assert_eq!(acls(&sides.to), "");
    assert_eq!(sides.to.succeed("kt topics list").trim(), "");
}

const APPLICATION: &str = "echo v | kt produce t && kt groups reset app --topic t --to-earliest --execute && \
    kt acls add --allow-principal User:app --operation Read --topic t --group '*' && \
    kt acls add --allow-principal User:app --operation Write --transactional-id app- --resource-pattern-type prefixed && \
    kt acls add --allow-principal User:other --operation Write --transactional-id other && \
    kt backup create first && kt copy --from ./first --to ./b";

#[test]
fn an_application_gets_the_acls_of_its_group_and_its_transactions() {
    let sides = Sides::new("--topic t", "");
    sides.from.succeed(APPLICATION);

    sides.from.succeed("kt backup restore b --to there");

    assert_eq!(
        acls(&sides.to),
        "GROUP * User:app\nTOPIC t User:app\nTRANSACTIONAL_ID app- User:app\n"
    );
}

#[test]
fn restored_acls_do_not_reach_the_groups_of_the_target() {
    let sides = Sides::new("--topic t", "--topic own");
    sides.from.succeed(APPLICATION);
    sides
        .to
        .succeed("kt groups reset theirs --topic own --to-earliest --execute");

    sides
        .from
        .warn("kt backup restore b --to there", "skipping the ACLs of pattern *");

    assert_eq!(
        acls(&sides.to),
        "GROUP app User:app\nTOPIC t User:app\nTRANSACTIONAL_ID app- User:app\n"
    );
}

#[test]
fn an_acl_that_was_revoked_after_its_topic_was_deleted_stays_revoked() {
    let sides = Sides::new("--topic t --topic other", "");
    let user = &sides.from;
    user.succeed(
        "kt acls add --topic t --allow-principal User:app --allow-principal User:gone --operation Read --group g && \
         kt backup create b && kt topics delete t --yes && \
         kt acls remove --topic t --allow-principal User:gone --operation Read --group g --force",
    );

    user.succeed("kt backup create b && kt backup restore b --to there");

    assert_eq!(acls(&sides.to), "GROUP g User:app\nTOPIC t User:app\n");
}

#[test]
fn a_mirror_opens_no_topic() {
    let open = format!("--override {ALLOW_EVERYONE}=true");

    let sides = Sides::new("--topic t", &format!("{open} --override super.users=User:nobody"));
    sides.to.add_foreign_acl();
    sides.configure("");
    for line in ["kt mirror mm2.properties --dry-run", "kt mirror mm2.properties"] {
        sides.from.fail(line, "--accept open-topic");
    }
    sides.to.fail("kt topics describe a.t", "a.t");
    sides
        .from
        .succeed("kt mirror mm2.properties --dry-run --accept open-topic");

    // A prefixed ACL is not synced, and this user cannot see the target's default.
    let sides = Sides::new("--topic t", &open);
    sides
        .from
        .succeed("kt acls add --topic t --resource-pattern-type prefixed --allow-principal User:app --operation Read");
    sides.configure("");

    let mut mirror = sides.from.start("kt mirror mm2.properties");
    mirror.wait_for("a->b: mirroring");
    assert_eq!(acls(&sides.to), "TOPIC a.t User:kt-placeholder\n");
}

#[test]
fn a_mirrored_allow_keeps_the_prefixed_deny_that_limits_it() {
    let sides = Sides::new("--topic t", "");
    sides.from.succeed(
        "kt acls add --topic t --allow-principal 'User:*' --operation Read && \
         kt acls add --topic t --resource-pattern-type prefixed --deny-principal User:bob && \
         kt acls add --topic t --resource-pattern-type prefixed --deny-principal User:reader --operation Write && \
         kt acls add --topic u --resource-pattern-type prefixed --deny-principal User:other",
    );
    sides.configure("");

    let mut mirror = sides.from.start("kt mirror mm2.properties");
    mirror.wait_for("a->b: mirroring");

    assert_eq!(acls(&sides.to), "TOPIC a.t User:*\nTOPIC a.t User:bob\n");
}
