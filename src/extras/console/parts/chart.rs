//! A line over time, as SVG. It breaks where nothing is known.

use std::fmt::Write;

use maud::{Html, html};

const WIDTH: f64 = 600.0;
const HEIGHT: f64 = 120.0;
const MAX_TOOLTIPS: usize = 40;

/// The smallest of 2, 5, 10, 20 and so on that is at least this.
fn round_up(value: f64) -> f64 {
    let unit = 10_f64.powf(value.max(2.0).log10().floor());
    [1.0, 2.0, 5.0]
        .map(|step| step * unit)
        .into_iter()
        .find(|top| *top >= value.max(2.0))
        .unwrap_or(unit * 10.0)
}

/// A time of day, which the page's script shows in the user's zone if they choose that.
fn clock(ms: i64) -> Html {
    let time = chrono::DateTime::from_timestamp_millis(ms).unwrap_or_default();

    html! { time.clock datetime=(time.format("%Y-%m-%dT%H:%M:%SZ")) { (time.format("%H:%M:%S")) } }
}

pub fn chart(title: &str, points: &[(i64, Option<f64>)], show: impl Fn(Option<f64>) -> Html) -> Html {
    let points = &points[points.iter().take_while(|(_, value)| value.is_none()).count()..];
    let (first, last) = (points.first().map_or(0, |p| p.0), points.last().map_or(0, |p| p.0));
    let top = round_up(points.iter().filter_map(|p| p.1).fold(0.0, f64::max));
    let x = |time_ms: i64| (time_ms - first) as f64 / (last - first).max(1) as f64 * WIDTH;
    let (mut line, mut area) = (String::new(), String::new());
    for run in points.split(|(_, value)| value.is_none()).filter(|run| run.len() > 1) {
        let place = |(time_ms, value): &(i64, Option<f64>)| {
            format!(
                "{:.1} {:.1}",
                x(*time_ms),
                HEIGHT * (1.0 - value.unwrap_or_default() / top)
            )
        };
        let path = Vec::from_iter(run.iter().map(place)).join("L");
        let (start, end) = (x(run[0].0), x(run[run.len() - 1].0));
        // Writing to a string cannot fail.
        let _ = write!(line, "M{path}").and(write!(area, "M{start:.1} {HEIGHT}L{path}L{end:.1} {HEIGHT}Z"));
    }

    let stride = points.len().div_ceil(MAX_TOOLTIPS).max(1);
    html! {
        figure.chart {
            figcaption { span { (title) } strong { (show(points.last().and_then(|p| p.1))) } }
            div.plot {
                span.top { (show(Some(top))) }
                svg viewBox={ "0 0 " (WIDTH) " " (HEIGHT) } preserveAspectRatio="none" role="img"
                    aria-label={ (title) " over time" } {
                    path.grid d={ "M0 0H" (WIDTH) "M0 " (HEIGHT / 2.0) "H" (WIDTH) "M0 " (HEIGHT) "H" (WIDTH) } {}
                    path.area d=(area) {}
                    path.line d=(line) {}
                    @for (time_ms, value) in points.iter().step_by(stride) {
                        path.probe d=(format!("M{:.1} 0V{HEIGHT}", x(*time_ms))) {
                            title { (show(*value)) " at " (super::time(Some(*time_ms))) }
                        }
                    }
                }
            }
            div.axis {
                span { @if points.is_empty() { "No data yet" } @else if line.is_empty() { "Collecting" } @else { (clock(first)) } }
                @if !line.is_empty() { span { (clock(first.midpoint(last))) } }
                span { @if !points.is_empty() { (clock(last)) } }
            }
        }
    }
}

#[test]
fn a_gap_breaks_the_line() {
    let points = [
        (0, Some(1.0)),
        (1, Some(3.0)),
        (2, None),
        (3, Some(5.0)),
        (4, Some(0.0)),
    ];
    let drawn = chart("t", &points, super::rate).into_string();
    assert!(
        drawn.contains(r#"d="M0.0 96.0L150.0 48.0M450.0 0.0L600.0 120.0""#),
        "{drawn}"
    );
    assert_eq!([0.0, 2.1, 100.0, 501.0].map(round_up), [2.0, 5.0, 100.0, 1000.0]);
}
