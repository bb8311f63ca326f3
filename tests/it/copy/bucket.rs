//! Backups in S3, with SeaweedFS as the server, and a proxy before it that misbehaves.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::thread;
use std::time::Duration;

use parking_lot::Mutex;

use super::{KEEPING, Sides, source};
use crate::support::s3::S3;
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

const BACKUP: &str = "kt copy --to s3://backups/shop --topic t";

#[derive(Clone, Copy, PartialEq)]
enum Fault {
    None,
    Status(u16),
    Slow,
    /// The server does what it is asked, and the client gets a 503.
    LostAnswer,
    CutAnswer,
    /// With the code and the message of S3.
    Error(u16, &'static str, &'static str),
    /// Uploads need a checksum.
    ObjectLock,
}

/// Gets the first line of each request.
type Rule = Box<dyn FnMut(&str) -> Fault + Send>;

struct Server {
    rule: Arc<Mutex<Rule>>,
    _weed: S3,
}

/// Passes on one request.
fn relay(mut client: TcpStream, port: u16, rule: &Mutex<Rule>) -> io::Result<()> {
    let mut input = BufReader::new(client.try_clone()?);
    let head = Vec::from_iter(
        (&mut input)
            .lines()
            .map_while(Result::ok)
            .take_while(|line| !line.is_empty()),
    );
    let length = head
        .iter()
        .find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let (mut body, mut answer) = (vec![0; length.unwrap_or(0)], Vec::new());
    input.read_exact(&mut body)?;
    let fault = rule.lock()(head.first().ok_or(io::ErrorKind::UnexpectedEof)?);
    let lacks_checksum = head[0].starts_with("PUT") && !head.iter().any(|line| line.starts_with("x-amz-checksum-"));
    let fault = match fault {
        Fault::ObjectLock if lacks_checksum => Fault::Error(400, "InvalidRequest", "Content-MD5 is required"),
        other => other,
    };

    if !matches!(fault, Fault::Status(_) | Fault::Error(..)) {
        let mut server = TcpStream::connect(("127.0.0.1", port))?;
        write!(server, "{}\r\nconnection: close\r\n\r\n", head.join("\r\n"))?;
        server.write_all(&body)?;
        server.read_to_end(&mut answer)?;
    }
    let status = |code| format!("HTTP/1.1 {code} No\r\ncontent-length: 0\r\nconnection: close\r\n\r\n").into_bytes();
    match fault {
        Fault::None | Fault::ObjectLock => {}
        Fault::Error(status, code, message) => {
            let body = format!("<Error><Code>{code}</Code><Message>{message}</Message></Error>");
            answer = format!("HTTP/1.1 {status} No\r\nconnection: close\r\n\r\n{body}").into_bytes();
        }
        Fault::Status(code) => answer = status(code),
        Fault::LostAnswer => answer = status(503),
        Fault::Slow => thread::sleep(Duration::from_millis(300)),
        Fault::CutAnswer => answer.truncate(answer.len().saturating_sub(10)),
    }
    client.write_all(&answer)
}

impl Server {
    /// Gives the user profiles for it.
    fn start(user: &User) -> Self {
        let weed = S3::start(&user.path("weed"));
        let port = weed.port;
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let endpoint = format!("endpoint_url = http://{}", listener.local_addr().unwrap());
        let login = |name| format!("aws_access_key_id = {name}\r\naws_secret_access_key = secret\r\n");
        user.write(
            ".aws/config",
            format!("[default]\n{endpoint}\n[profile reader]\n{endpoint}\n"),
        );
        user.write(
            ".aws/credentials",
            format!("\u{feff}[default]\r\n{}[reader]\r\n{}", login("ann"), login("bob")),
        );
        let rule: Arc<Mutex<Rule>> = Arc::new(Mutex::new(Box::new(|_| Fault::None)));
        let shared = rule.clone();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let rule = shared.clone();
                thread::spawn(move || relay(client, port, &rule));
            }
        });
        Self { rule, _weed: weed }
    }

    fn misbehave(&self, rule: impl FnMut(&str) -> Fault + Send + 'static) {
        *self.rule.lock() = Box::new(rule);
    }
}

#[kt_needs::s3]
#[test]
fn a_backup_in_a_bucket_outlives_errors_and_slow_answers() {
    let sides = Sides::new(&source(), KEEPING);
    let (user, server) = (&sides.from, Server::start(&sides.from));
    user.make_history();
    user.fail(
        "kt copy --to s3://backups/other --topic t",
        "neither empty nor a backup",
    );
    user.fail(&format!("AWS_PROFILE=reader {BACKUP}"), "check your permissions");
    let mut faults = [
        Fault::LostAnswer,
        Fault::None,
        Fault::Status(500),
        Fault::Slow,
        Fault::CutAnswer,
        Fault::None,
        Fault::None,
    ]
    .into_iter()
    .cycle();
    let has_seen_zstd = Arc::new(AtomicBool::new(false));
    let seen = has_seen_zstd.clone();
    server.misbehave(move |line| {
        seen.fetch_or(line.contains(".zst "), Relaxed);
        faults.next().unwrap()
    });
    user.succeed(&format!("{BACKUP} --with groups"));
    assert!(has_seen_zstd.load(Relaxed), "a bucket gets compressed files by default");
    user.succeed("AWS_PROFILE=reader kt copy --from s3://backups/shop --to there --with groups");
    sides.assert_equal("t");
    assert_eq!(sides.to.next_keys("t"), user.next_keys("t"));

    // What cannot be read is not damaged, and what cannot be written is not listed.
    user.fill(2000..2030, "");
    let refuse = |start: &'static str| {
        server.misbehave(move |line| {
            if line.starts_with(start) {
                Fault::Status(403)
            } else {
                Fault::None
            }
        })
    };
    refuse("PUT /backups/shop/t-1/");
    user.fail(BACKUP, "\n0 records were copied");
    refuse("GET /backups/shop/t-1/");
    assert!(
        !user
            .fail("kt backup verify s3://backups/shop", "403")
            .contains("damaged")
    );
    refuse("nothing");
    assert_eq!(user.rows(BACKUP)[0]["records"], 30);
    user.succeed(&format!(
        "{BACKUP} --verify && kt backup prune s3://backups/shop --older-than 1d"
    ));
    assert_eq!(user.rows("kt backup verify s3://backups/shop")[0]["files"], 0);
}

#[kt_needs::s3]
#[test]
fn of_two_writers_the_later_takes_over() {
    let sides = Sides::new(&source(), KEEPING);
    let (user, _server) = (&sides.from, Server::start(&sides.from));
    let mut first = user.start(&format!("{BACKUP} --follow --encrypt-to {}", user.keygen("key")));
    for round in 1..=2 {
        user.fill(round * 30..round * 30 + 30, "");
        let stored = || {
            user.run("kt backup list s3://backups/shop --jq 'map(.records) | add'")
                .out()
        };
        wait_until(LIMIT, "the records are stored", || {
            stored() == format!("{}\n", round * 30)
        });
    }
    assert_eq!(
        user.rows("kt backup verify s3://backups/shop")[0]["files"],
        1,
        "a small file grows"
    );
    first.signal(libc::SIGSTOP);
    user.fill(100..130, "");
    user.succeed(BACKUP);
    first.signal(libc::SIGCONT);
    let (code, printed) = first.finish();
    assert!(code == 1 && printed.contains("so this one stops"), "{printed}");
    sides.copy("--from s3://backups/shop --identity key");
    sides.assert_equal("t");
}

#[kt_needs::s3]
#[test]
fn a_backup_continues_despite_object_lock_timeouts_and_archived_files() {
    let (user, _broker) = User::with_broker("--topic t");
    let server = Server::start(&user);

    // The keys come from a program, and the endpoint from a section of services.
    let endpoint = user.succeed("grep -m 1 endpoint_url .aws/config && rm .aws/credentials");
    user.write(
        "keys.json",
        r#"{"Version":1,"AccessKeyId":"ann","SecretAccessKey":"secret"}"#,
    );
    user.write(
        ".aws/config",
        format!(
            "[default]\ncredential_process = cat keys.json\nservices = local\n[services local]\ns3 =\n  {endpoint}"
        ),
    );

    let mut timeout = Some(Fault::Error(400, "RequestTimeout", "idle"));
    server.misbehave(move |request| match request.split(' ').next() {
        Some("GET") if request.contains(".log") => Fault::Error(403, "InvalidObjectState", "archived"),
        Some("PUT") => timeout.take().unwrap_or(Fault::ObjectLock),
        _ => Fault::None,
    });

    for _ in 0..2 {
        user.succeed(&format!("echo x | kt produce t && {BACKUP}"));
    }
    user.fail(
        "kt backup verify s3://backups/shop",
        "2 files of partition t-0 are archived",
    );
    user.fail("kt copy --from s3://backups/shop --rename restored", "restore-object");
}
