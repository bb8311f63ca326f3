//! `kafka-topics.sh` (Kafka: `org.apache.kafka.tools.TopicCommand`): manages topics.

mod log_config;
mod options;
mod request;

use kt_client::net::metadata::Named;
use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::{Access, Session, Target};
use kt_frame::{CliResult, Tool, Ui, runs};

use self::options::opt;
use crate::topics;

pub static TOOL: Tool = Tool {
    script: "kafka-topics",
    names: &["topics"],
    about: "This tool helps to create, delete, describe, or change a topic.",
    opts: opt::TABLE,
    about_without_args: Some("Create, delete, describe, or change a topic."),
    run: runs!(run),
    summary: "List, describe, create, alter and delete topics",
    purpose: Purpose::Topics,
    verbs: &[opt::LIST, opt::DESCRIBE, opt::CREATE, opt::ALTER, opt::DELETE],
    ..Tool::DEFAULT
};

const CLASS: &str = "org.apache.kafka.tools.TopicCommand";

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let options = &line.options;
    let action = options::check(ui, options)?;

    let lists_all_topics = !action.is_change() && !options.has(opt::TOPIC);
    let session = &if lists_all_topics {
        session.clone()
    } else {
        session.reading_once(Named::topics(options.values(opt::TOPIC)).with_configs_if(options.has(opt::DESCRIBE)))
    };

    let target = Target::open(ui, session, options, Access::change_if(action.is_change()))?;
    let admin = topics::connect(ui, &target, lists_all_topics).await?;

    // Kafka reads the values only once it has a client, and reports a bad one like a failed request.
    let end = async {
        let request = request::read(ui, action, options)?;
        if let topics::Request::Create(create) = &request {
            log_config::check(&admin, create).await?;
        }
        topics::run(ui, session, &target, &admin, request).await
    }
    .await;

    ui.end_with_exception(end, "topic", CLASS)
}
