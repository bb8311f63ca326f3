//! The risky settings that an application's requests show.

use kt_broker::control::Traffic;

/// They are no findings, because the application may accept the risk or make up for it.
pub fn warnings(traffic: &Traffic) -> Vec<String> {
    let mut warnings = Vec::new();

    for (topic, acks) in &traffic.weak_acks {
        warnings.push(format!(
            "it writes {topic} with acks={acks}, so a broker that fails can take sent records with it; set acks=all"
        ));
    }

    // Idempotence needs acks=all, so that comes first.
    for topic in &traffic.topics_without_idempotence {
        if !traffic.weak_acks.contains_key(topic) {
            warnings.push(format!(
                "it writes {topic} without idempotence, so a retry can duplicate or reorder records; set enable.idempotence=true"
            ));
        }
    }

    for topic in &traffic.uncommitted_topics {
        warnings.push(format!(
            "it reads {topic} with read_uncommitted, so it gets the records of aborted transactions; set {}=read_committed",
            isolation_key(traffic)
        ));
    }
    warnings
}

fn isolation_key(traffic: &Traffic) -> &'static str {
    if traffic.share_fetches > 0 {
        "the group's share.isolation.level"
    } else {
        "isolation.level"
    }
}
