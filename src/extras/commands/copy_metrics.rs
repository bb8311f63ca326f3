//! `--metrics` of `kt copy` and `kt mirror`.

use kt_copy::meter::{Gauge, Meter};
use kt_frame::{CliError, CliResult, Ui};

#[derive(Clone, Debug)]
pub struct Listener {
    host: String,
    port: u16,
}

impl Listener {
    /// # Errors
    /// It is not `[HOST:]PORT`.
    pub fn parse(text: &str) -> Result<Self, &'static str> {
        let (host, port) = text.rsplit_once(':').unwrap_or(("127.0.0.1", text));
        let port = port
            .parse()
            .ok()
            .filter(|_| !host.is_empty())
            .ok_or("expected PORT or HOST:PORT, such as 9309 or 0.0.0.0:9309")?;
        Ok(Self {
            host: host.trim_matches(['[', ']']).to_owned(),
            port,
        })
    }

    /// # Errors
    /// The address cannot be bound.
    pub async fn serve(&self, ui: &mut Ui, flows: Vec<(String, Gauge)>) -> CliResult<Meter> {
        let Self { host, port } = self;
        let meter = Meter::start(host, *port, flows)
            .await
            .map_err(|e| CliError::failed(format!("--metrics {host}:{port}: {e}")))?;
        ui.announce(|ui| ui.print_err(&format!("metrics.url=http://{}/metrics", meter.address)))?;
        Ok(meter)
    }
}
