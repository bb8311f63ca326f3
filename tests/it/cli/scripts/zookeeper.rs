//! The lessons of courses, in a directory like Kafka's download. Only ports and directories differ.

use std::io::{Read, Write};
use std::net::TcpStream;

use crate::support::running::Running;
use crate::support::user::{LIMIT, User};
use crate::support::{free_ports, wait_until};

struct Course {
    user: User,
    /// The controller's, and then those of brokers 1 to 3.
    ports: Vec<u16>,
}

impl Course {
    fn new() -> Self {
        let ports = free_ports(4);
        let user = User::of(&format!("127.0.0.1:{}", ports[1]));

        user.succeed("kt install-links --kafka-home .");
        user.succeed(&format!(
            "sed -i.old 's/2181/{}/; s|/tmp/||' config/*.properties",
            ports[0]
        ));
        Self { user, ports }
    }

    fn start_controller(&self) -> Running {
        let mut controller = self
            .user
            .start("exec bin/zookeeper-server-start.sh config/zookeeper.properties");
        controller.wait_for("binding to port");
        controller
    }

    fn write_config(&self, id: usize, more: &str) {
        let common = self.user.succeed("cat config/server.properties");
        let listener = format!("PLAINTEXT://127.0.0.1:{}", self.ports[id]);
        self.user.write(
            &format!("{id}.properties"),
            format!("{common}broker.id={id}\nlisteners={listener}\nlog.dirs=logs-{id}\n{more}"),
        );
    }

    fn start_broker(&self, id: usize, more: &str) -> Running {
        self.write_config(id, more);

        let mut broker = self
            .user
            .start(&format!("exec bin/kafka-server-start.sh {id}.properties"));
        broker.wait_for("Kafka Server started");
        broker
    }
}

fn stop(mut server: Running) {
    server.signal(libc::SIGTERM);
    server.finish();
}

#[test]
fn three_brokers_survive_a_killed_leader_and_a_restarted_controller() {
    let course = Course::new();
    let user = &course.user;
    let controller = course.start_controller();
    let brokers = [3, 2, 1].map(|id| course.start_broker(id, ""));

    user.succeed(
        "kt topics create t -r 3 && seq 3 | kt produce t && kt groups reset g --topic t --to-earliest --execute",
    );
    assert_eq!(user.rows("kt topics describe t")[0]["leader"], 2);
    assert_eq!(
        user.succeed("kt topics describe __consumer_offsets --jq '.[0].replicas | length'"),
        "3\n"
    );

    stop(controller);
    let _controller = course.start_controller();

    brokers[1].signal(libc::SIGKILL);
    user.succeed("echo 4 | kt produce t");
    assert_eq!(user.succeed("kt consume t"), "1\n2\n3\n4\n");
}

#[test]
fn the_controller_enforces_the_settings_of_its_brokers() {
    let course = Course::new();
    let user = &course.user;
    let _controller = course.start_controller();

    let broker = course.start_broker(1, "num.partitions=4\ndelete.topic.enable=false");
    user.succeed("kt topics create t");
    assert_eq!(user.rows("kt topics describe t").len(), 4);
    user.fail("kt topics delete t", "disabled");
    stop(broker);

    let _broker = course.start_broker(1, "authorizer.class.name=kafka.security.authorizer.AclAuthorizer");
    user.fail("kt topics create other", "uthoriz");
}

#[test]
fn a_single_node_keeps_its_data_when_a_controller_appears() {
    for is_formatted in [false, true] {
        let course = Course::new();
        let user = &course.user;
        if is_formatted {
            course.write_config(1, "");
            user.succeed(
                "bin/kafka-storage.sh format --standalone -t $(bin/kafka-storage.sh random-uuid) -c 1.properties",
            );
        }

        let broker = course.start_broker(1, "zookeeper.connection.timeout.ms=1\n");
        user.succeed("kt topics create t && echo kept | kt produce t");
        stop(broker);

        let _controller = course.start_controller();
        let _broker = course.start_broker(1, "");
        assert_eq!(user.succeed("kt consume t"), "kept\n");
    }
}

#[test]
fn a_broker_waits_for_the_controller_as_long_as_its_file_says() {
    let course = Course::new();
    course.write_config(1, "");

    let mut broker = course.user.start("exec bin/kafka-server-start.sh 1.properties");
    broker.wait_for("waiting for zookeeper-server-start.sh");
    let _controller = course.start_controller();
    broker.wait_for("joining the KRaft controller");
}

#[test]
fn the_edits_of_a_lesson_for_kafka_4_work() {
    let [clients, controller] = free_ports(2)[..] else {
        unreachable!()
    };
    let listeners =
        format!("listeners=PLAINTEXT://127.0.0.1:{clients},CONTROLLER://127.0.0.1:{controller}\nlog.dirs=data\n");
    let voter = |id: u8| format!("controller.quorum.voters={id}@127.0.0.1:{controller}\n");

    for (layout, edits, format, id) in [
        ("", String::new(), "--standalone", 0),
        ("", voter(1), "", 1),
        (
            "",
            format!("process.roles=broker,controller\nnode.id=2\n{}", voter(2)),
            "",
            2,
        ),
        ("--as-version 4.0", format!("advertised.{listeners}"), "--standalone", 1),
    ] {
        let user = User::of(&format!("127.0.0.1:{clients}"));
        user.write("edits", format!("{listeners}{edits}"));
        user.succeed(&format!(
            "kt install-links --kafka-home . {layout} && cat edits >> config/server.properties"
        ));
        user.succeed(&format!(
            "bin/kafka-storage.sh format {format} -t $(bin/kafka-storage.sh random-uuid) -c config/server.properties"
        ));

        let mut broker = user.start("exec bin/kafka-server-start.sh config/server.properties");
        broker.wait_for("Kafka Server started");
        assert_eq!(user.rows("kt brokers list")[0]["id"], id, "{edits}");
        assert_eq!(user.path("config/kraft").exists(), layout.is_empty());
        stop(broker);
    }
}

#[test]
fn a_broker_refuses_a_controller_that_has_lost_its_data() {
    let course = Course::new();
    let controller = course.start_controller();
    stop(course.start_broker(1, "broker.id=-1"));
    stop(controller);

    course
        .user
        .succeed("grep node.id=1001 logs-1/meta.properties && rm -r zookeeper");
    let _controller = course.start_controller();
    course
        .user
        .fail("kt server-start 1.properties", "restore the controller's dataDir");
}

#[test]
fn health_checks_and_a_new_advertised_address_work() {
    let course = Course::new();
    let _controller = course.start_controller();

    let mut check = TcpStream::connect(("127.0.0.1", course.ports[0])).unwrap();
    let mut response = String::new();
    check.write_all(b"ruok\n").unwrap();
    check.read_to_string(&mut response).unwrap();
    assert_eq!(response, "imok");

    let mut broker = course.start_broker(1, "");
    let alter = "kt configs alter --broker 1 --add-config advertised.listeners";
    course.user.fail(&format!("{alter}=nonsense"), "NAME://HOST:PORT");
    course
        .user
        .succeed(&format!("{alter}=PLAINTEXT://localhost:{}", course.ports[1]));

    broker.wait_for("Checking need to trigger auto leader balancing");
    assert_eq!(course.user.rows("kt brokers list")[0]["host"], "localhost");
}

#[test]
fn the_file_connectors_of_the_quick_start_copy_lines() {
    let course = Course::new();
    let user = &course.user;
    let _controller = course.start_controller();
    let _broker = course.start_broker(1, "");

    let worker = "config/connect-standalone.properties";
    user.succeed(&format!("sed -i.old 's/9092/{}/; s/8083/0/' {worker}", course.ports[1]));
    user.succeed(&format!(
        "echo plugin.path=libs/connect-file.jar >> {worker} && kt install-links --kafka-home . --force"
    ));
    user.write("test.txt", "one\ntwo\n");

    let _worker = user.start(&format!(
        "exec bin/connect-standalone.sh {worker} config/connect-file-s*.properties"
    ));
    wait_until(LIMIT, "the lines are copied", || {
        user.run("cat test.sink.txt").out() == "one\ntwo\n"
    });
}

#[test]
fn scripts_find_the_brokers_through_the_stand_in() {
    let course = Course::new();
    let user = &course.user;
    let address = format!("127.0.0.1:{}", course.ports[0]);
    user.fail(&format!("cub zk-ready {address} 1"), "cannot connect to ZooKeeper");

    let _controller = course.start_controller();
    user.succeed(&format!("cub zk-ready {address} 20"));

    user.fail(
        &format!("kt topics --zookeeper {address} --list --wait 1s"),
        "no broker",
    );
    let _brokers = [1, 2].map(|id| course.start_broker(id, ""));

    user.succeed(&format!("cub kafka-ready -z {address} 2 20"));
    user.succeed(&format!("kafka-topics.sh --zookeeper {address} --create --topic t"));
    assert_eq!(user.succeed("kt topics list"), "t\n");

    let list = |path| user.succeed(&format!("zookeeper-shell.sh {address} ls {path} | tail -1"));
    assert_eq!(list("/brokers/ids"), "[1, 2]\n");
    assert!(list("/").contains("brokers"));

    user.succeed(&format!("kafka-preferred-replica-election.sh --zookeeper {address}"));

    let both = "--add-config 'SCRAM-SHA-256=[password=p],producer_byte_rate=1000'";
    user.succeed(&format!(
        "kafka-configs.sh --zookeeper {address} --alter --user a {both}"
    ));
    let described = user.succeed(&format!("kafka-configs.sh --zookeeper {address} --describe --user a"));
    assert!(described.contains("producer_byte_rate=1000") && described.contains("SCRAM-SHA-256"));

    // The default cluster is up, and must not be taken instead.
    user.fail(
        &format!("kt topics --zookeeper {address}/other --delete --topic t --wait 1s"),
        "/other",
    );
    assert_eq!(user.succeed("kt topics list"), "t\n");
}

#[test]
fn a_broker_that_needs_replicas_does_not_start_alone() {
    let course = Course::new();
    course.write_config(1, "zookeeper.connection.timeout.ms=1\ndefault.replication.factor=2\n");

    course
        .user
        .fail("bin/kafka-server-start.sh 1.properties >&2", "needs several brokers");
}

#[test]
fn the_script_waits_for_a_first_broker_and_guards_internal_topics() {
    let course = Course::new();
    let user = &course.user;
    let topics = format!("bin/kafka-topics.sh --zookeeper 127.0.0.1:{}", course.ports[0]);
    let _controller = course.start_controller();

    let mut creation = user.start(&format!(
        "{topics} --create --topic t --partitions 1 --replication-factor 1"
    ));
    let _broker = course.start_broker(1, "");
    let (code, output) = creation.finish();
    assert_eq!(code, 0, "{output}");

    user.succeed("kt groups reset g --topic t --to-earliest --execute");
    user.fail(&format!("{topics} --delete --topic '.*'"), "is a kafka internal topic");
    user.fail(
        &format!("{topics} --alter --topic __consumer_offsets --partitions 99"),
        "cannot be changed",
    );
    assert_eq!(user.succeed("kt topics list"), "__consumer_offsets\nt\n");
}
