//! The partitions, offsets and times that a query's conditions leave. DataFusion still checks each row, so these may be
//! too wide, but never too narrow.

use datafusion::arrow::datatypes::{DataType, TimeUnit};
use datafusion::common::ScalarValue;
use datafusion::logical_expr::{BinaryExpr, Expr, Operator};
use kt_records::Span;

use super::TopicTable;
use super::layout::Source;

/// From the first to the last, inclusive.
type Range = (i64, i64);
const ANY: Range = (i64::MIN, i64::MAX);

/// Alternatives, each with its partitions, offsets and milliseconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bounds(Option<Vec<[Range; 3]>>);

/// Beyond this, conditions are left to DataFusion.
const MAX_ALTERNATIVES: usize = 1000;
const PARTITION: usize = 0;
const OFFSET: usize = 1;
const TIME: usize = 2;

fn hull(ranges: impl Iterator<Item = Range>) -> Option<Range> {
    ranges.reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))
}

fn contains((first, last): Range, number: i64) -> bool {
    (first..=last).contains(&number)
}

impl Bounds {
    pub const ALL: Self = Self(None);

    pub fn of(table: &TopicTable, filters: &[Expr]) -> Self {
        filters
            .iter()
            .map(|filter| Self::of_one(table, filter))
            .fold(Self::ALL, Self::and)
    }

    fn of_one(table: &TopicTable, filter: &Expr) -> Self {
        match filter {
            Expr::BinaryExpr(BinaryExpr {
                left,
                op: Operator::And,
                right,
            }) => Self::of_one(table, left).and(Self::of_one(table, right)),
            Expr::BinaryExpr(BinaryExpr {
                left,
                op: Operator::Or,
                right,
            }) => Self::of_one(table, left).or(Self::of_one(table, right)),
            Expr::BinaryExpr(BinaryExpr { left, op, right }) => {
                let swapped = || Self::compare(table, right, op.swap()?, left);
                Self::compare(table, left, *op, right)
                    .or_else(swapped)
                    .unwrap_or(Self::ALL)
            }
            Expr::InList(list) if !list.negated => {
                let each = list
                    .list
                    .iter()
                    .map(|item| Self::compare(table, &list.expr, Operator::Eq, item).unwrap_or(Self::ALL));
                each.reduce(Self::or).unwrap_or(Self::ALL)
            }
            _ => Self::ALL,
        }
    }

    fn compare(table: &TopicTable, column: &Expr, op: Operator, value: &Expr) -> Option<Self> {
        let (axis, (floor, ceiling)) = (axis(table, column)?, number(value.as_literal()?)?);
        let mut ranges = [ANY; 3];
        ranges[axis] = match op {
            Operator::Eq => (floor, ceiling),
            Operator::Gt => (floor.saturating_add(1), i64::MAX),
            Operator::GtEq => (floor, i64::MAX),
            Operator::Lt => (i64::MIN, ceiling.saturating_sub(1)),
            Operator::LtEq => (i64::MIN, ceiling),
            _ => return None,
        };
        Some(Self(Some(vec![ranges])))
    }

    fn and(self, other: Self) -> Self {
        let (Some(ours), Some(theirs)) = (&self.0, &other.0) else {
            return Self(self.0.or(other.0));
        };
        if ours.len() * theirs.len() > MAX_ALTERNATIVES {
            return self;
        }
        let both = |a: &[Range; 3], b: &[Range; 3]| std::array::from_fn(|n| (a[n].0.max(b[n].0), a[n].1.min(b[n].1)));
        let all = ours.iter().flat_map(|a| theirs.iter().map(move |b| both(a, b)));
        Self(Some(
            all.filter(|ranges: &[Range; 3]| ranges.iter().all(|(first, last)| first <= last))
                .collect(),
        ))
    }

    fn or(self, other: Self) -> Self {
        Self(
            self.0
                .zip(other.0)
                .map(|(a, b)| [a, b].concat())
                .filter(|all| all.len() <= MAX_ALTERNATIVES),
        )
    }

    fn alternatives(&self) -> impl Iterator<Item = &[Range; 3]> {
        self.0.as_deref().unwrap_or(&[[ANY; 3]]).iter()
    }

    pub fn has_partition(&self, partition: i32) -> bool {
        self.alternatives()
            .any(|ranges| contains(ranges[PARTITION], partition.into()))
    }

    #[inline]
    pub fn has_time(&self, ms: Option<i64>) -> bool {
        self.0.is_none()
            || self
                .alternatives()
                .any(|ranges| contains(ranges[TIME], ms.unwrap_or(-1)))
    }

    /// Producers set timestamps in any order, so only the earliest time tells an offset.
    pub fn earliest_ms(&self) -> Option<i64> {
        hull(self.alternatives().map(|ranges| ranges[TIME]))
            .map(|(first, _)| first)
            .filter(|ms| *ms > 0)
    }

    /// Narrows a span that has an end.
    pub fn narrow(&self, span: &mut Span) {
        let own = self
            .alternatives()
            .filter(|ranges| contains(ranges[PARTITION], span.partition.partition.into()));
        let (first, last) = hull(own.map(|ranges| ranges[OFFSET])).unwrap_or((0, -1));
        span.start = span.start.max(first);
        span.end = span.end.map(|end| end.min(last.saturating_add(1)).max(span.start));
    }
}

fn axis(table: &TopicTable, expr: &Expr) -> Option<usize> {
    match expr {
        Expr::Column(column) => match table.columns.iter().find(|(name, _)| *name == column.name)?.1 {
            Source::Partition => Some(PARTITION),
            Source::Offset => Some(OFFSET),
            Source::Timestamp => Some(TIME),
            Source::RowTime if table.layout.time_field.is_none() => Some(TIME),
            _ => None,
        },
        // Only casts that keep each value.
        Expr::Cast(cast) => match (axis(table, &cast.expr)?, cast.field.data_type()) {
            (TIME, DataType::Timestamp(unit, _)) if *unit != TimeUnit::Second => Some(TIME),
            (axis @ (PARTITION | OFFSET), DataType::Int64) => Some(axis),
            _ => None,
        },
        _ => None,
    }
}

/// The whole numbers or milliseconds below and above a value.
fn number(value: &ScalarValue) -> Option<(i64, i64)> {
    let (units, per_ms) = match *value {
        ScalarValue::Int32(number) => (number?.into(), 1),
        ScalarValue::Int64(number) | ScalarValue::TimestampMillisecond(number, _) => (number?, 1),
        ScalarValue::TimestampMicrosecond(number, _) => (number?, 1000),
        ScalarValue::TimestampNanosecond(number, _) => (number?, 1_000_000),
        _ => return None,
    };
    let floor = units.div_euclid(per_ms);
    Some((floor, floor + i64::from(units % per_ms != 0)))
}
