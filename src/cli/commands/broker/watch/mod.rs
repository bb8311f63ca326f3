//! `kt broker --watch`: nodes, partitions and groups on the screen, as they change.

mod view;

use std::io::{self, Write};
use std::mem::ManuallyDrop;
use std::time::Duration;

use kt_broker::Cluster;
use ratatui::backend::CrosstermBackend;
use ratatui::crossterm::event::{self, KeyCode, KeyEvent, KeyModifiers};
use ratatui::crossterm::terminal::{self, EnterAlternateScreen, LeaveAlternateScreen};
use ratatui::crossterm::{cursor, execute};
use ratatui::layout::Rect;
use ratatui::{Terminal, TerminalOptions, Viewport};

use super::log;
use crate::process::system;
use crate::{CliResult, Ui};
use view::View;

/// How often the screen is drawn.
const INTERVAL: Duration = Duration::from_millis(200);

/// Shows the cluster until the user presses q or Ctrl-C, or `stop` resolves.
pub(super) async fn run(ui: &mut Ui, cluster: &Cluster, stop: impl Future<Output = ()>) -> CliResult {
    let mut view = View {
        servers: cluster.bootstrap_servers(),
        state: cluster.state(),
        first_row: 0,
        has_colour: ui.out_has_colour(),
    };
    // The log would garble the screen.
    let _pause = log::Pause::begin();
    ui.allow_styles();
    let mut screen = Screen::open(ui.out())?;
    let mut stop = std::pin::pin!(stop);
    loop {
        screen.terminal.draw(|frame| frame.render_widget(&view, frame.area()))?;
        let key = tokio::select! {
            () = &mut stop => return Ok(()),
            key = next_key(screen.has_keyboard) => key,
        };
        view.state = cluster.state();
        let rows = match key.map(|key| (key.code, key.modifiers)) {
            Some((KeyCode::Char('q') | KeyCode::Esc, _) | (KeyCode::Char('c'), KeyModifiers::CONTROL)) => return Ok(()),
            Some((KeyCode::Down, _)) => 1,
            Some((KeyCode::Up, _)) => -1,
            _ => 0,
        };
        view.scroll(rows);
    }
}

/// Waits for a key until it is time to draw again.
async fn next_key(has_keyboard: bool) -> Option<KeyEvent> {
    let read = || match event::poll(INTERVAL)? {
        true => event::read().map(|event| event.as_key_press_event()),
        false => Ok(None),
    };
    if has_keyboard && let Ok(Ok(key)) = tokio::task::spawn_blocking(read).await {
        return key;
    }
    // Without a keyboard, only a signal ends the view.
    tokio::time::sleep(INTERVAL).await;
    None
}

/// The terminal's alternate screen. Dropping it restores the terminal.
struct Screen<W: Write> {
    /// Its own `drop` panics if the terminal is gone.
    terminal: ManuallyDrop<Terminal<CrosstermBackend<W>>>,
    has_keyboard: bool,
}

impl<W: Write> Screen<W> {
    fn open(out: W) -> io::Result<Self> {
        let viewport = match system::terminal_size() {
            Some((1.., 1..)) => Viewport::Fullscreen,
            // Terminals of unknown size report 0.
            _ => Viewport::Fixed(Rect::new(0, 0, 80, 24)),
        };
        let terminal = Terminal::with_options(CrosstermBackend::new(out), TerminalOptions { viewport })?;
        let mut screen = Self {
            terminal: ManuallyDrop::new(terminal),
            has_keyboard: terminal::enable_raw_mode().is_ok(),
        };
        execute!(
            screen.terminal.backend_mut(),
            EnterAlternateScreen,
            terminal::Clear(terminal::ClearType::All)
        )?;
        Ok(screen)
    }
}

impl<W: Write> Drop for Screen<W> {
    fn drop(&mut self) {
        // If these fail, the terminal is gone.
        let _ = execute!(self.terminal.backend_mut(), cursor::Show, LeaveAlternateScreen);
        let _ = terminal::disable_raw_mode();
    }
}
