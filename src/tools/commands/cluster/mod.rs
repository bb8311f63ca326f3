//! `kt cluster`. Its other verbs are those of `kafka-cluster.sh`.

mod describe;
mod diff;

use kt_frame::args::tool::Purpose;
use kt_frame::definition::Noun;

pub(crate) static NOUN: Noun = Noun {
    name: "cluster",
    about: "Describe and compare clusters, show their endpoints, and unregister nodes",
    purpose: Purpose::Cluster,
    aliases: &["clusters"],
    verbs: &[&describe::COMMAND, &diff::COMMAND],
};
