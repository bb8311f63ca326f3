//! SeaweedFS as an S3 server, with the bucket `backups`.

use std::path::Path;
use std::process::Command;

use super::http::ask_with;
use super::running::Running;
use super::user::LIMIT;
use super::{free_ports, wait_until};

const USERS: &str = r#"{"identities": [
    {"name": "ann", "credentials": [{"accessKey": "ann", "secretKey": "secret"}], "actions": ["Admin"]},
    {"name": "bob", "credentials": [{"accessKey": "bob", "secretKey": "secret"}], "actions": ["Read", "List"]}
]}"#;

pub struct S3 {
    pub port: u16,
    _weed: Running,
}

impl S3 {
    pub fn start(dir: &Path) -> Self {
        let (ports, mut command) = (free_ports(8), Command::new("weed"));
        std::fs::create_dir_all(dir)
            .and_then(|()| std::fs::write(dir.join("users.json"), USERS))
            .expect("a file");
        command.current_dir(dir).args(
            "server -dir=. -ip=127.0.0.1 -s3 -s3.config=users.json -s3.port.iceberg=0 -master.peers=none -master.telemetry=false \
             -master.volumeSizeLimitMB=1024 -volume.max=50 -filer.localSocket=filer.sock -s3.localSocket=s3.sock"
                .split(' '),
        );
        for (part, ports) in ["s3", "filer", "master", "volume"].iter().zip(ports.chunks(2)) {
            command.args([
                format!("-{part}.port={}", ports[0]),
                format!("-{part}.port.grpc={}", ports[1]),
            ]);
        }
        let weed = Running::start(&mut command, "");
        let status = |port: u16, request| {
            ask_with(&format!("127.0.0.1:{port}"), request, "", "1")
                .map(|answer| answer.status)
                .ok()
        };
        wait_until(LIMIT, "the bucket takes a file", || {
            status(ports[2], "PUT /buckets/backups/other/file") == Some(201)
        });
        wait_until(LIMIT, "S3 answers", || status(ports[0], "GET /").is_some());
        Self {
            port: ports[0],
            _weed: weed,
        }
    }
}
