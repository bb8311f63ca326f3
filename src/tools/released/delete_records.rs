//! The options of `kt delete-records` that Kafka's script does not have.

use kt_frame::Opt;

kt_frame::options! {
    TOPIC = Opt::value("topic", "TOPIC").extension(),
    PARTITION = Opt::value("partition", "N,...").extension(),
    BEFORE_OFFSET = Opt::value("before-offset", "OFFSET").extension(),
    BEFORE_TIME = Opt::value("before-time", "TIME").extension(),
    DRY_RUN = Opt::flag("dry-run").extension(),
}
