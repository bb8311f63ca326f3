//! Charts of lag and rate over time. They include only the topics and groups that the user may look at.

use kt_common::time::short_duration;
use maud::{Html, html};

use crate::parts::{self, chart::chart};
use crate::series::{MAX_SERIES, Metric, TimeRange};
use crate::team::rights::Right;
use crate::visit::Visit;

/// A chart's title, and the test for the series that it adds up.
type Selection<'a> = (&'a str, &'a dyn Fn(&Metric) -> bool);

pub fn of_group(visit: &Visit, name: &str) -> Html {
    let is_rate = |metric: &Metric| matches!(metric, Metric::GroupRate(group) if **group == *name);
    let is_lag = |metric: &Metric| matches!(metric, Metric::GroupLag(group) if **group == *name);

    rate_and_lag(visit, ("Records consumed", &is_rate), ("Lag", &is_lag))
}

pub fn of_topic(visit: &Visit, name: &str) -> Html {
    let is_rate = |metric: &Metric| matches!(metric, Metric::TopicRate(topic) if **topic == *name);
    let is_lag = |metric: &Metric| match metric {
        Metric::TopicLag { topic, group } => **topic == *name && visit.rights.allow(Right::Look, group),
        _ => false,
    };

    let title = if visit.rights.allow_everywhere(Right::Look) {
        "Lag of its groups"
    } else {
        "Lag of your groups"
    };
    rate_and_lag(visit, ("Records written", &is_rate), (title, &is_lag))
}

/// For the overview of a user whose roles are limited by name.
pub fn of_visible_names(visit: &Visit) -> Html {
    let is_visible = |name: &str| visit.rights.allow(Right::Look, name);
    let is_rate = |metric: &Metric| matches!(metric, Metric::TopicRate(topic) if is_visible(topic));
    let is_lag = |metric: &Metric| matches!(metric, Metric::GroupLag(group) if is_visible(group));

    rate_and_lag(
        visit,
        ("Records written to your topics", &is_rate),
        ("Lag of your groups", &is_lag),
    )
}

fn rate_and_lag(visit: &Visit, (rate_title, is_rate): Selection<'_>, (lag_title, is_lag): Selection<'_>) -> Html {
    let name = |range: TimeRange| short_duration(range.ms());
    let is_requested = |range: &TimeRange| visit.params.get("range") == Some(&name(*range));
    let chosen = TimeRange::ALL
        .into_iter()
        .find(is_requested)
        .unwrap_or(TimeRange::Minutes);

    let history = visit.cluster.watch.series.read();
    html! {
        section {
            div.heading {
                h2 { "Over time" }
                nav.ranges aria-label="Time range" {
                    @for range in TimeRange::ALL {
                        a href=(visit.url_with("range", name(range))) aria-current=[(range == chosen).then_some("true")] { (name(range)) }
                    }
                }
            }
            div.charts {
                (chart(rate_title, &history.sum(chosen, is_rate), parts::rate))
                (chart(lag_title, &history.sum(chosen, is_lag), |lag| parts::number(lag.map(|lag| lag.round() as i64))))
            }
            @if history.is_truncated {
                p.hint { "The console keeps at most " (parts::amount(MAX_SERIES)) " series, so these charts may be incomplete." }
            }
        }
    }
}
