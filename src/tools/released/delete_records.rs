//! The options of `kt delete-records` that Kafka's script does not have.

use crate::Opt;

crate::options! {
    TOPIC = Opt::value("topic", "TOPIC").extension(),
    PARTITION = Opt::value("partition", "N,...").extension(),
    BEFORE_OFFSET = Opt::value("before-offset", "OFFSET").extension(),
    BEFORE_TIME = Opt::value("before-time", "TIME").extension(),
    DRY_RUN = Opt::flag("dry-run").extension(),
}
