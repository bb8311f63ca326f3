//! Looks for an ACL that stops a consumer, which from outside looks just like a poison pill: the committed offset
//! stands still while records are waiting.
//!
//! Kafka does not report which user a member is, or where the application writes its results. So a fault is a certain
//! cause ([`not_authorized`]) only if it keeps every user that the group's ACLs name from reading. Any other fault is
//! only a possible cause ([`possible_acl_faults`]).
//!
//! `users` evaluates the ACLs for each user, and `fault` has the wording of the results.
//!
//! Each stalled consumer is an `Access`: one host that reads one topic for the group. A "named reader" of a resource
//! has a Read grant for its name or a prefix of it, and not just for the wildcard `*`. A resource is "protected" if
//! using it needs a grant.

mod fault;
#[cfg(test)]
mod tests;
mod users;

use std::collections::BTreeSet;

use kt_client::admin::{AclBinding, AclOperation, AclResourceType, PatternType};

pub use self::fault::AclFault;
pub(super) use self::fault::{denial_text, grant_command, missing_text, removal_command};
pub use self::users::Authorizer;
use self::users::{ANY_HOST, Resource, User, Users};
use super::{Cause, Diagnosis, Evidence, OtherCause};
use crate::findings::{Id, Ignored};

/// The ACL faults that certainly stop the group's consumers.
pub(super) fn not_authorized(evidence: &Evidence<'_>) -> BTreeSet<Cause> {
    let mut accesses = stalled_accesses(evidence);

    // Progress in another partition shows that some member may read the topic.
    accesses.retain(|access| !advances_in_topic(evidence, access.topic.name));

    accesses.iter().filter_map(Access::cause).collect()
}

fn advances_in_topic(evidence: &Evidence<'_>, topic: &str) -> bool {
    evidence
        .unignored_partitions()
        .filter(|progress| &*progress.row.partition.topic == topic)
        .any(|progress| progress.consumed() > 0 && !progress.stands_still())
}

/// The ACL faults that may stop the application. Empty if a certain one was already found.
pub fn possible_acl_faults(evidence: &Evidence<'_>, diagnosis: &Diagnosis, ignored: &Ignored) -> Vec<OtherCause> {
    if diagnosis.has(Id::NotAuthorized) || ignored.ids.contains(&Id::NotAuthorized) {
        return Vec::new();
    }

    let mut faults: BTreeSet<AclFault> = stalled_accesses(evidence).iter().flat_map(Access::faults).collect();
    faults.retain(|fault| !fault.output_topic().is_some_and(|name| ignored.has_topic(name)));

    // Consumers that keep coming back, or committing, are allowed to use the group.
    if diagnosis.has(Id::Rebalancing) || evidence.has_standalone_consumers() {
        faults.retain(|fault| !matches!(fault, AclFault::GroupMissing { .. }));
    }

    faults.into_iter().map(OtherCause::Acl).collect()
}

/// Whether the group's consumers authenticate as this user. `None` if the ACLs leave that open.
pub(super) fn is_user_of_group(evidence: &Evidence<'_>, name: &str) -> Option<bool> {
    let authorizer = &evidence.observation.authorizer;
    let users = authorizer.users(None);
    let group = Resource::new(AclResourceType::Group, &evidence.group.name);
    let principal = format!("User:{name}");

    // A user without any ACL may be a super user.
    let user = users.all().find(|user| user.principal == principal)?;

    if let [only_reader] = users.named_readers(group)[..]
        && only_reader.principal == principal
    {
        return Some(true);
    }

    let may_use_group = user.is_granted(AclOperation::Read, group) || !authorizer.protects(group);
    if may_use_group { None } else { Some(false) }
}

/// The pairs of topic and consumer host for the partitions in which the group stands still.
fn stalled_accesses<'a>(evidence: &'a Evidence<'_>) -> Vec<Access<'a>> {
    let group = evidence.group;
    let authorizer = &evidence.observation.authorizer;
    if !authorizer.has_acls() {
        return Vec::new();
    }

    let mut topics_and_hosts = BTreeSet::new();
    for progress in evidence.partitions_standing_still() {
        let topic = &*progress.row.partition.topic;
        let members = match progress.row.member {
            Some(index) => std::slice::from_ref(&group.members[index]),
            None if progress.is_no_longer_read => continue,
            // No member is known to have the partition, so any of them may be the one that should read it.
            None => &group.members,
        };

        // Brokers report a host as `name/address`, usually without the name.
        topics_and_hosts.extend(members.iter().map(|member| (topic, member.host.rsplit('/').next())));
        if members.is_empty() {
            topics_and_hosts.insert((topic, None));
        }
    }

    let accesses = topics_and_hosts
        .into_iter()
        .map(|(topic, host)| Access::new(authorizer, &group.name, topic, host));
    accesses.collect()
}

/// A consumer on one host that reads one topic.
struct Access<'a> {
    authorizer: &'a Authorizer,
    group: Resource<'a>,
    topic: Resource<'a>,
    /// `None` if the group has no members.
    host: Option<&'a str>,
}

impl<'a> Access<'a> {
    fn new(authorizer: &'a Authorizer, group: &'a str, topic: &'a str, host: Option<&'a str>) -> Self {
        Self {
            authorizer,
            group: Resource::new(AclResourceType::Group, group),
            topic: Resource::new(AclResourceType::Topic, topic),
            host,
        }
    }

    fn group_has_members(&self) -> bool {
        self.host.is_some()
    }

    /// Returns the cause of the first user that the group's ACLs name, but only if all of these users are certainly
    /// kept from reading.
    fn cause(&self) -> Option<Cause> {
        let users = self.authorizer.users(self.host);
        let named = users.named_readers(self.group);

        let mut first_cause = None;
        for user in named {
            let cause = self.certain_cause(user)?;
            first_cause = first_cause.or(Some(cause));
        }
        first_cause
    }

    /// Why this user is certainly kept from reading. `None` if the user may be able to read.
    fn certain_cause(&self, user: User<'_>) -> Option<Cause> {
        match self.read_fault(user)? {
            // Without members, a rule for one host may be meant for another application.
            AclFault::ReadDenied(acl) if self.group_has_members() || acl.entry.host == ANY_HOST => {
                Some(Cause::AclDenied { acl })
            }
            AclFault::ReadMissing { principal, topic, host } if self.authorizer.protects(self.topic) => {
                Some(Cause::AclMissing { principal, topic, host })
            }
            _ => None,
        }
    }

    /// Every fault that could stop this consumer, whichever user it is.
    fn faults(&self) -> Vec<AclFault> {
        let users = self.authorizer.users(self.host);
        let mut faults = self.faults_of_likely_users(&users);
        faults.extend(self.denials_of_possible_users(&users));

        // `everyone` stands for a user that no ACL names, to whom only the rules for `User:*` apply.
        faults.extend(self.read_denial(users.everyone()));
        faults.extend(self.fault_of_unnamed_user(&users));
        faults
    }

    /// The deny rules and the missing grants of the users that the consumers most likely are.
    fn faults_of_likely_users(&self, users: &Users<'_>) -> Vec<AclFault> {
        let mut faults = Vec::new();

        for user in self.likely_users(users) {
            faults.extend(self.read_fault(user));
            faults.extend(user.write_denials().cloned().map(AclFault::WriteDenied));

            // A consumer may be allowed to create its input topic.
            let outputs = user.grants_without_write().filter(|acl| !self.is_input(acl));
            faults.extend(outputs.map(AclFault::write_missing));
        }
        faults
    }

    /// Any user who may use the group could be the consumer. But tools and other teams are often allowed to use every
    /// group, so for these users only a deny rule is suspicious, and a missing grant is not.
    fn denials_of_possible_users(&self, users: &Users<'_>) -> Vec<AclFault> {
        let mut faults = Vec::new();

        let is_unprotected = !self.authorizer.protects(self.group);
        for user in users.all().filter(|user| is_unprotected || user.may_read(self.group)) {
            faults.extend(user.read_denial(self.topic).cloned().map(AclFault::ReadDenied));

            // A processor may read the topic and has a Write grant. A user that is meant only to read has no results
            // to write, so its denied Write counts only if the group is unprotected.
            let is_processor = self.read_fault(user).is_none() && user.is_producer();
            if is_unprotected || is_processor {
                faults.extend(user.write_denials().cloned().map(AclFault::WriteDenied));
            }
        }
        faults
    }

    /// The users that the consumers most likely are: those who may read the group, or, if the group is open to
    /// everyone, those who may read the topic.
    fn likely_users<'u>(&self, users: &'u Users<'_>) -> Vec<User<'u>> {
        let is_open_to_all = users.everyone().may_read(self.group);

        if is_open_to_all && users.named_readers(self.group).is_empty() {
            users.readers(self.topic)
        } else {
            users.readers(self.group)
        }
    }

    fn is_input(&self, acl: &AclBinding) -> bool {
        acl.pattern.pattern_type == PatternType::Literal && self.topic.is_covered_by(acl)
    }

    fn read_denial(&self, user: User<'_>) -> Option<AclFault> {
        let acl = user.read_denial(self.topic).or(user.read_denial(self.group))?;

        Some(AclFault::ReadDenied(acl.clone()))
    }

    /// Why a user cannot consume: a deny rule on the topic or the group, or no grant on the topic.
    fn read_fault(&self, user: User<'_>) -> Option<AclFault> {
        let denial = self.read_denial(user);
        if denial.is_some() || user.is_granted(AclOperation::Read, self.topic) {
            return denial;
        }

        let is_limited_to_hosts = user.on_any_host().is_granted(AclOperation::Read, self.topic);
        Some(AclFault::ReadMissing {
            principal: user.principal.to_owned(),
            topic: self.topic.name.to_owned(),
            host: if is_limited_to_hosts {
                self.host.map(str::to_owned)
            } else {
                None
            },
        })
    }

    /// Looks for a fault when no ACL on the group names a user, so that the consumers' user is unknown.
    fn fault_of_unnamed_user(&self, users: &Users<'_>) -> Option<AclFault> {
        if !users.named_readers(self.group).is_empty() {
            return None;
        }

        let everyone = users.everyone();
        let readers = users.readers(self.topic);
        let topic = self.topic.name.to_owned();

        // No particular user has Read on the topic either, so the consumers depend on what everyone may do.
        if readers.is_empty() && everyone.may_read(self.group) {
            return self.read_fault(everyone);
        }

        // A super user needs no ACL on the group, so a missing ACL is reported only if no member has joined.
        let may_any_join = readers.iter().any(|user| user.may_read(self.group));
        let is_acl_expected = !readers.is_empty() || self.authorizer.protects(self.group);
        if !self.group_has_members() && is_acl_expected && !may_any_join {
            let group = self.group.name.to_owned();
            return Some(AclFault::GroupMissing { topic, group });
        }

        if self.authorizer.protects(self.group) {
            return None;
        }

        // The group has no ACL, so its consumers may rely on `allow.everyone.if.no.acl.found`. That stops working for a
        // topic as soon as the topic gets any ACL.
        let is_topic_closed =
            self.authorizer.protects(self.topic) && !everyone.is_granted(AclOperation::Read, self.topic);
        is_topic_closed.then_some(AclFault::NoLongerOpen { topic })
    }
}
