//! `kt broker --watch`: nodes, partitions and groups on the screen, as they change.

use std::fmt::Write as _;
use std::time::Duration;

use console::{Key, Term, measure_text_width, truncate_str};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

use crate::process::system::TerminalMode;
use crate::{CliResult, Ui};
use kt_broker::Cluster;
use kt_broker::control::{ClusterState, GroupState, NodeState, PartitionState};
use kt_formats::printable;

/// How often the screen is drawn.
const INTERVAL: Duration = Duration::from_millis(200);

/// At most this many groups are shown.
const MAX_GROUPS: usize = 8;

/// Switches to the terminal's alternate screen and hides the cursor.
const OPEN: &str = "\x1b[?1049h\x1b[?25l";
const CLOSE: &str = "\x1b[?25h\x1b[?1049l";

/// Shows the cluster until the user presses q or Ctrl-C, or `stop` resolves.
pub(super) async fn run(ui: &mut Ui, cluster: &Cluster, stop: impl Future<Output = ()>) -> CliResult {
    // The thread that reads the keyboard may still be waiting for a key when the process ends, with the terminal in
    // raw mode.
    let _mode = TerminalMode::keep();
    ui.write_styled(OPEN)?;
    let shown = show(ui, cluster, stop).await;
    ui.write_styled(CLOSE)?;
    ui.flush()?;
    shown
}

async fn show(ui: &mut Ui, cluster: &Cluster, stop: impl Future<Output = ()>) -> CliResult {
    let terminal = Term::stdout();
    let mut keys = keys();
    let mut stop = std::pin::pin!(stop);
    let mut first_row = 0;
    loop {
        let view = View {
            servers: cluster.bootstrap_servers(),
            state: cluster.state(),
            first_row,
        };
        let last_row = view.partitions().count().saturating_sub(1);
        let (height, width) = terminal.size();
        let frame = frame(&view.screen(height.into()), width.into(), ui.out_has_colour());
        ui.write_styled(&frame)?;
        ui.flush()?;
        let key = tokio::select! {
            () = &mut stop => return Ok(()),
            () = tokio::time::sleep(INTERVAL) => None,
            key = keys.recv() => key,
        };
        first_row = match key {
            Some(Key::Char('q') | Key::Escape) => return Ok(()),
            Some(Key::ArrowDown) => first_row + 1,
            Some(Key::ArrowUp) => first_row.saturating_sub(1),
            _ => first_row,
        };
        first_row = first_row.min(last_row);
    }
}

/// Reads the keyboard. Ctrl-C arrives as a signal. The thread ends with the process.
fn keys() -> UnboundedReceiver<Key> {
    let (sender, receiver) = unbounded_channel();
    std::thread::spawn(move || {
        while let Ok(key) = Term::stdout().read_key() {
            if sender.send(key).is_err() {
                return;
            }
        }
        // Without a keyboard, only a signal ends the view.
        std::thread::park();
    });
    receiver
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Style {
    Plain,
    Heading,
    Hint,
    Warning,
    Alarm,
}

impl Style {
    /// The parameter of the escape sequence that switches the style on.
    fn code(self, has_colour: bool) -> &'static str {
        match self {
            Self::Plain => "0",
            Self::Hint => "2",
            Self::Alarm if has_colour => "31",
            Self::Warning if has_colour => "33",
            Self::Heading | Self::Alarm | Self::Warning => "1",
        }
    }
}

struct Line {
    style: Style,
    text: String,
}

impl Line {
    fn new(style: Style, text: impl Into<String>) -> Self {
        let text = printable::line(&text.into()).into_owned();
        Self { style, text }
    }
}

/// What to send to the terminal to show `lines` from its top. Old text is overwritten, because clearing it first would
/// flicker.
fn frame(lines: &[Line], width: usize, has_colour: bool) -> String {
    let mut out = "\x1b[H".to_owned();
    for (n, line) in lines.iter().enumerate() {
        let end_of_line = if n > 0 { "\n" } else { "" };
        let text = truncate_str(&line.text, width, "");
        let _ = write!(
            out,
            "{end_of_line}\x1b[{}m{text}\x1b[0m\x1b[K",
            line.style.code(has_colour)
        );
    }
    out + "\x1b[J"
}

struct View<'a> {
    servers: &'a str,
    state: ClusterState,
    /// The first partition on the screen.
    first_row: usize,
}

impl View<'_> {
    /// The partitions of topics that are not internal.
    fn partitions(&self) -> impl Iterator<Item = &PartitionState> {
        self.state.partitions.iter().filter(|p| !p.topic.starts_with("__"))
    }

    /// Exactly `height` lines. If there are too many partitions, only some are shown.
    fn screen(&self, height: usize) -> Vec<Line> {
        let blank = || Line::new(Style::Plain, "");
        let mut above = vec![
            Line::new(Style::Plain, format!("bootstrap.servers={}", self.servers)),
            blank(),
        ];
        above.extend(table(
            ["NODE", "STATE", "LEADS", "ADDRESS"],
            self.state.nodes.iter().map(node),
        ));
        above.push(blank());

        let mut below = Vec::new();
        if !self.state.groups.is_empty() {
            let groups = self.state.groups.iter().take(MAX_GROUPS).map(group);
            below.push(blank());
            below.extend(table(["GROUP", "STATE", "MEMBERS", "LAG"], groups));
        }
        if !self.state.faults.is_empty() {
            below.extend([blank(), Line::new(Style::Heading, "FAULTS")]);
            below.extend(self.state.faults.iter().map(|fault| Line::new(Style::Plain, fault)));
        }
        let keys = "q: stop the cluster and quit   up, down: scroll   kt broker-ctl: break and repair";
        below.extend([blank(), Line::new(Style::Hint, keys)]);

        let names = [
            "PARTITION",
            "LEADER",
            "EPOCH",
            "REPLICAS",
            "IN SYNC",
            "START",
            "HIGH WATERMARK",
        ];
        let mut partitions = table(names, self.partitions().map(partition));
        partitions.drain(1..=self.first_row);
        partitions.resize_with(height.saturating_sub(above.len() + below.len()), blank);
        above.extend(partitions);
        above.extend(below);
        above.truncate(height);
        above
    }
}

fn node(node: &NodeState) -> (Style, [String; 4]) {
    let (style, state) = match (node.is_running, node.is_controller) {
        (false, _) => (Style::Alarm, "down"),
        (true, true) => (Style::Plain, "running, controller"),
        (true, false) => (Style::Plain, "running"),
    };
    let address = node.address.clone().unwrap_or_default();
    (
        style,
        [
            node.node.to_string(),
            state.to_owned(),
            node.leaders.to_string(),
            address,
        ],
    )
}

fn partition(p: &PartitionState) -> (Style, [String; 7]) {
    let ids = |ids: &[i32]| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(",");
    let style = match (p.leader, p.isr.len() < p.replicas.len()) {
        (None, _) => Style::Alarm,
        (_, true) => Style::Warning,
        _ => Style::Plain,
    };
    let cells = [
        format!("{}-{}", p.topic, p.partition),
        p.leader.map_or_else(|| "none".to_owned(), |id| id.to_string()),
        p.leader_epoch.to_string(),
        ids(&p.replicas),
        ids(&p.isr),
        number(p.log_start_offset),
        number(p.high_watermark),
    ];
    (style, cells)
}

fn group(g: &GroupState) -> (Style, [String; 4]) {
    let cells = [
        printable::line(&g.group).into_owned(),
        g.state.to_owned(),
        g.members.to_string(),
        number(g.lag),
    ];
    (Style::Plain, cells)
}

fn number(n: Option<i64>) -> String {
    n.map_or_else(|| "-".to_owned(), |n| n.to_string())
}

/// A heading and a line for each row.
fn table<const N: usize>(names: [&str; N], rows: impl Iterator<Item = (Style, [String; N])>) -> Vec<Line> {
    let rows: Vec<_> = [(Style::Heading, names.map(str::to_owned))]
        .into_iter()
        .chain(rows)
        .collect();
    let width = |column: usize| rows.iter().map(|(_, cells)| measure_text_width(&cells[column])).max();
    let widths: [usize; N] = std::array::from_fn(|column| width(column).unwrap_or(0));
    let line = |(style, cells): &(Style, [String; N])| {
        let pad = |(cell, width): (&String, usize)| {
            let spaces = width + 2 - measure_text_width(cell);
            format!("{cell}{:spaces$}", "")
        };
        let text: String = cells.iter().zip(widths).map(pad).collect();
        Line::new(*style, text.trim_end())
    };
    rows.iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_screen_shows_who_is_down_and_what_is_not_in_sync() {
        let node = |node, is_running| NodeState {
            node,
            is_running,
            is_controller: node == 2,
            leaders: 1,
            address: None,
        };
        let partition = PartitionState {
            topic: "orders".into(),
            partition: 0,
            leader: Some(2),
            leader_epoch: 7,
            replicas: vec![1, 2],
            isr: vec![2],
            log_start_offset: Some(0),
            high_watermark: Some(42),
        };
        let view = View {
            servers: "127.0.0.1:1",
            state: ClusterState {
                nodes: vec![node(1, false), node(2, true)],
                partitions: vec![partition],
                faults: vec!["cut 1 2".into()],
                ..ClusterState::default()
            },
            first_row: 0,
        };
        let screen = view.screen(14);
        assert_eq!(screen.len(), 14);
        let row = |begin: &str| -> (Style, Vec<&str>) {
            let line = screen.iter().find(|line| line.text.starts_with(begin)).unwrap();
            (line.style, line.text.split_whitespace().collect())
        };
        assert_eq!(row("1 ").1[1], "down");
        assert_eq!(row("2 ").1[1..3], ["running,", "controller"]);
        let partition = vec!["orders-0", "2", "7", "1,2", "2", "0", "42"];
        assert_eq!(row("orders-0"), (Style::Warning, partition));
        assert_eq!(row("cut").1, ["cut", "1", "2"]);
        assert!(frame(&screen, 40, true).contains("\x1b[33morders-0"));
    }
}
