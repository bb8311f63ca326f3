//! Who can use a topic in the target.

use tempfile::TempDir;

use super::Sides;
use crate::support::broker::Broker;
use crate::support::user::User;

const ALLOW_EVERYONE: &str = "allow.everyone.if.no.acl.found";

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

    user.fail("kt backup restore b --to there", "--accept open-topic");
    user.fail("kt copy --topic t --to there", "--accept open-topic");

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
