//! Screens that are drawn again and again, with ratatui.

use std::io::{self, Write};
use std::mem::ManuallyDrop;
use std::time::Duration;

use ratatui::backend::CrosstermBackend;
use ratatui::crossterm::event::{self, KeyCode, KeyModifiers};
use ratatui::crossterm::terminal::{self, EnterAlternateScreen, LeaveAlternateScreen};
use ratatui::crossterm::{cursor, execute};
use ratatui::layout::Rect;
use ratatui::widgets::Widget;
use ratatui::{Terminal, TerminalOptions, Viewport};

use super::Ui;
use crate::process::system;

/// How often a screen is drawn.
const INTERVAL: Duration = Duration::from_millis(200);

/// What the user wants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key {
    /// q, Escape or Ctrl-C
    Quit,
    /// By this many rows. 0 if no key was pressed.
    Scroll(isize),
}

/// The terminal's alternate screen. Dropping it restores the terminal.
pub struct Live<'a> {
    /// Its own `drop` panics if the terminal is gone.
    terminal: ManuallyDrop<Terminal<CrosstermBackend<&'a mut (dyn Write + Send)>>>,
    has_keyboard: bool,
}

impl std::fmt::Debug for Live<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Live").finish_non_exhaustive()
    }
}

impl<'a> Live<'a> {
    /// Takes over stdout. Widgets must escape users' text.
    ///
    /// # Errors
    /// The terminal is gone.
    pub fn open(ui: &'a mut Ui) -> io::Result<Self> {
        ui.allow_styles();
        let viewport = match system::terminal_size() {
            Some((1.., 1..)) => Viewport::Fullscreen,
            // Terminals of unknown size report 0.
            _ => Viewport::Fixed(Rect::new(0, 0, 80, 24)),
        };
        let terminal = Terminal::with_options(CrosstermBackend::new(ui.out()), TerminalOptions { viewport })?;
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

    /// # Errors
    /// The terminal is gone.
    pub fn draw(&mut self, view: impl Widget) -> io::Result<()> {
        self.terminal
            .draw(|frame| frame.render_widget(view, frame.area()))
            .map(drop)
    }

    /// Forgets what is on the screen, because lines on stderr may have garbled it.
    ///
    /// # Errors
    /// The terminal is gone.
    pub fn clear(&mut self) -> io::Result<()> {
        self.terminal.swap_buffers();
        execute!(self.terminal.backend_mut(), terminal::Clear(terminal::ClearType::All))
    }

    /// Waits for a key until it is time to draw again.
    pub fn next_key(&self) -> impl Future<Output = Key> + use<> {
        let has_keyboard = self.has_keyboard;
        let read = || match event::poll(INTERVAL)? {
            true => event::read().map(|event| event.as_key_press_event()),
            false => Ok(None),
        };
        async move {
            if has_keyboard && let Ok(Ok(key)) = tokio::task::spawn_blocking(read).await {
                return match key.map(|key| (key.code, key.modifiers)) {
                    Some((KeyCode::Char('q') | KeyCode::Esc, _) | (KeyCode::Char('c'), KeyModifiers::CONTROL)) => {
                        Key::Quit
                    }
                    Some((KeyCode::Down, _)) => Key::Scroll(1),
                    Some((KeyCode::Up, _)) => Key::Scroll(-1),
                    _ => Key::Scroll(0),
                };
            }
            // Without a keyboard, only a signal ends the view.
            tokio::time::sleep(INTERVAL).await;
            Key::Scroll(0)
        }
    }
}

impl Drop for Live<'_> {
    fn drop(&mut self) {
        // If these fail, the terminal is gone.
        let _ = execute!(self.terminal.backend_mut(), cursor::Show, LeaveAlternateScreen);
        let _ = terminal::disable_raw_mode();
    }
}

/// A screen that shows the results of rounds of questions to a cluster.
pub trait Rounds {
    type Round;

    fn add(&mut self, round: Self::Round);

    fn view(&self, first_row: usize) -> impl Widget;

    /// How far it can scroll.
    fn rows(&self) -> usize;
}

/// Asks again and again, and shows the answers, until the user quits or a signal arrives. Keys work during a round.
///
/// # Errors
/// The terminal is gone.
pub async fn watch<R: Rounds>(
    ui: &mut Ui,
    mut screen: R,
    interval: Duration,
    mut ask: impl AsyncFnMut() -> R::Round,
) -> crate::CliResult {
    let mut stop = crate::process::shutdown::ShutdownSignal::listen()?;
    let mut live = Live::open(ui)?;
    let (mut first_row, mut pause) = (0_usize, Duration::ZERO);
    let mut key = Box::pin(live.next_key());
    loop {
        let mut round = std::pin::pin!(async {
            tokio::time::sleep(std::mem::replace(&mut pause, interval)).await;
            ask().await
        });
        let round = loop {
            live.draw(screen.view(first_row))?;
            let pressed = tokio::select! {
                end = stop.requested() => return Err(end),
                round = &mut round => break round,
                pressed = &mut key => pressed,
            };
            let Key::Scroll(rows) = pressed else { return Ok(()) };
            first_row = first_row
                .saturating_add_signed(rows)
                .min(screen.rows().saturating_sub(1));
            key = Box::pin(live.next_key());
        };
        screen.add(round);
        live.clear()?;
    }
}
