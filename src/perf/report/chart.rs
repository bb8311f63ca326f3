//! Line charts as SVG. Writing to a `String` cannot fail, so those results are dropped.

use std::fmt::Write as _;

use super::escape;

const WIDTH: f64 = 900.0;
const HEIGHT: f64 = 240.0;
const LEFT: f64 = 60.0;
const RIGHT: f64 = 30.0;
const TOP: f64 = 10.0;
const BOTTOM: f64 = 26.0;
/// How many colours the style sheet has.
const COLOURS: usize = 6;
/// A line with more points has no dots.
const MAX_DOTS: usize = 60;

#[derive(Clone, Copy, Debug)]
pub(super) struct Point {
    pub x: f64,
    pub y: f64,
}

#[derive(Debug)]
pub(super) struct Series {
    pub name: String,
    pub points: Vec<Point>,
}

/// What x is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Axis {
    Seconds,
    /// On a logarithmic scale, so that 90, 99 and 99.9 are equally far apart.
    Percentile,
    /// The points are separate measurements, so no line joins them. Their latencies differ by orders of magnitude, so y
    /// is logarithmic.
    RecordsPerSecond,
}

impl Axis {
    fn position(self, x: f64) -> f64 {
        match self {
            Self::Seconds | Self::RecordsPerSecond => x,
            Self::Percentile => -((100.0 - x).max(0.001) / 100.0).log10(),
        }
    }

    /// The values that get a label. The last is the end of the axis.
    fn ticks(self, highest: f64) -> Vec<(f64, String)> {
        let unit = match self {
            Self::Seconds => " s",
            Self::RecordsPerSecond => "/s",
            Self::Percentile => {
                let percents = [0.0, 50.0, 90.0, 99.0, 99.9, 99.99].map(|percent| (percent, format!("{percent} %")));
                return percents.into_iter().chain([(100.0, "max".to_owned())]).collect();
            }
        };

        round_values(highest)
            .into_iter()
            .map(|x| (x, axis_label(x) + unit))
            .collect()
    }
}

/// A heading, a legend and a chart. Empty if no series has points.
pub(super) fn draw(title: &str, axis: Axis, series: &[Series]) -> String {
    let points = || series.iter().flat_map(|series| &series.points);
    if points().next().is_none() {
        return String::new();
    }

    let x_ticks = axis.ticks(points().map(|point| point.x).fold(0.0, f64::max));
    let values: Vec<_> = points().map(|point| point.y).collect();
    let y_ticks = match axis {
        Axis::RecordsPerSecond => powers_of_ten(&values),
        Axis::Seconds | Axis::Percentile => round_values(values.into_iter().fold(0.0, f64::max)),
    };
    let scale = Scale {
        axis,
        x_end: x_ticks.last().map_or(1.0, |(x, _)| axis.position(*x)),
        y_start: y_ticks[0],
        y_end: y_ticks[y_ticks.len() - 1],
    };

    let mut html = format!("<h2>{title}</h2>\n<p class=\"legend\">");
    for (index, series) in series.iter().enumerate() {
        let _ = write!(
            html,
            "<span class=\"s{}\">&#9679; {}</span> ",
            index % COLOURS,
            escape(&series.name)
        );
    }

    let _ = write!(
        html,
        "</p>\n<svg viewBox=\"0 0 {WIDTH} {HEIGHT}\" role=\"img\" aria-label=\"{title}\">"
    );
    for y in y_ticks {
        scale.draw_grid_line(&mut html, y);
    }
    for (x, label) in x_ticks {
        let _ = write!(
            html,
            "<text x=\"{:.1}\" y=\"{}\" text-anchor=\"middle\">{label}</text>",
            scale.x(x),
            HEIGHT - 8.0
        );
    }

    // The first series matters most, so it is drawn on top.
    for (index, series) in series.iter().enumerate().rev() {
        scale.draw_series(&mut html, index % COLOURS, &series.points);
    }
    html + "</svg>\n"
}

/// The x axis starts at 0.
struct Scale {
    axis: Axis,
    x_end: f64,
    y_start: f64,
    y_end: f64,
}

impl Scale {
    fn x(&self, x: f64) -> f64 {
        LEFT + self.axis.position(x) / self.x_end * (WIDTH - LEFT - RIGHT)
    }

    fn y(&self, y: f64) -> f64 {
        let share = match self.axis {
            Axis::RecordsPerSecond => (y / self.y_start).max(1.0).log(self.y_end / self.y_start),
            Axis::Seconds | Axis::Percentile => y / self.y_end,
        };

        HEIGHT - BOTTOM - share * (HEIGHT - TOP - BOTTOM)
    }

    fn draw_grid_line(&self, html: &mut String, y: f64) {
        let class = if y == self.y_start { "axis" } else { "grid" };
        let at = self.y(y);

        let _ = write!(
            html,
            "<line class=\"{class}\" x1=\"{LEFT}\" x2=\"{}\" y1=\"{at:.1}\" y2=\"{at:.1}\"/>\
             <text x=\"{}\" y=\"{:.1}\" text-anchor=\"end\">{}</text>",
            WIDTH - RIGHT,
            LEFT - 8.0,
            at + 4.0,
            axis_label(y)
        );
    }

    fn draw_series(&self, html: &mut String, colour: usize, points: &[Point]) {
        let has_line = self.axis != Axis::RecordsPerSecond;
        let _ = write!(html, "<g class=\"s{colour}\">");

        if has_line {
            html.push_str("<polyline points=\"");
            for point in points {
                let _ = write!(html, "{:.1},{:.1} ", self.x(point.x), self.y(point.y));
            }
            html.push_str("\"/>");
        }

        if !has_line || points.len() <= MAX_DOTS {
            let radius = if has_line { 2.5 } else { 4.0 };
            for point in points {
                let _ = write!(
                    html,
                    "<circle cx=\"{:.1}\" cy=\"{:.1}\" r=\"{radius}\"/>",
                    self.x(point.x),
                    self.y(point.y)
                );
            }
        }
        html.push_str("</g>");
    }
}

/// At least two, with all values between the first and the last.
fn powers_of_ten(values: &[f64]) -> Vec<f64> {
    let exponents = || values.iter().map(|value| value.max(0.001).log10().floor() as i32);
    let lowest = exponents().min().unwrap_or(0);
    let highest = exponents().max().unwrap_or(0) + 1;

    (lowest..=highest).map(|exponent| 10f64.powi(exponent)).collect()
}

/// About five round values, from 0 to at least `highest`.
fn round_values(highest: f64) -> Vec<f64> {
    let rough_step = (highest / 5.0).max(0.001);
    let power = 10f64.powf(rough_step.log10().floor());
    let lead = [1.0, 2.0, 2.5, 5.0]
        .into_iter()
        .find(|lead| rough_step / power <= lead + 1e-9);
    let step = lead.unwrap_or(10.0) * power;

    let steps = (highest / step).ceil().max(1.0) as u32;
    (0..=steps).map(|index| f64::from(index) * step).collect()
}

/// `2.5`, `20k`, `1.25M`
fn axis_label(value: f64) -> String {
    let (scaled, unit) = match value {
        1e6.. => (value / 1e6, "M"),
        1e3.. => (value / 1e3, "k"),
        _ => (value, ""),
    };

    let digits = format!("{scaled:.4}");
    format!("{}{unit}", digits.trim_end_matches('0').trim_end_matches('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn axes_have_short_round_labels() {
        let labels = |highest| Vec::from_iter(round_values(highest).into_iter().map(axis_label)).join(" ");

        assert_eq!(labels(1.0), "0 0.2 0.4 0.6 0.8 1");
        assert_eq!(labels(7.0), "0 2 4 6 8");
        assert_eq!(labels(1200.0), "0 250 500 750 1k 1.25k");
        assert_eq!(labels(0.0), "0 0.001");
        assert_eq!(powers_of_ten(&[2.5, 310.0]), [1.0, 10.0, 100.0, 1000.0]);
    }
}
