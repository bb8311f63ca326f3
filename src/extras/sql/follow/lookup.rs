//! Joins each row of a stream with a table in memory: the last values of a topic's keys, or a file.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use datafusion::arrow::array::{Array, ArrayRef, AsArray, BooleanArray, UInt32Array};
use datafusion::arrow::compute::take;
use datafusion::arrow::datatypes::DataType;
use datafusion::arrow::row::{RowConverter, SortField};
use datafusion::common::tree_node::TreeNode;
use datafusion::logical_expr::{ExprSchemable, Join, JoinType, LogicalPlan};
use datafusion::physical_plan::execute_stream;
use futures_util::TryStreamExt;
use kt_client::net::metadata::is_other_topic;
use kt_common::harm::{Consent, Harm, HarmId};

use super::feed::{Fed, Feed};
use super::feeders::Feeder;
use super::pipeline::{Flow, Formula, Pipeline, compile, evaluate, take_all};
use super::{Following, bad_rows, source, topic_of};
use crate::error::{Error, Result, refuse};
use crate::rows::batch;

/// What the maps take for each row, beyond its bytes.
pub const ROW_OVERHEAD: usize = 160;

type Bytes = Arc<[u8]>;

pub struct Lookup {
    /// Those of the stream.
    keys: Vec<Formula>,
    /// The rest of `ON`, if it has more than equalities.
    condition: Vec<Formula>,
    is_left: bool,
    table: Table,
    /// For a topic. The feed starts when it is first needed.
    changes: Option<(Pipeline, Option<Feed>)>,
    /// The jobs that fill the tables of the query.
    feeders: Vec<Arc<Feeder>>,
    consent: Consent,
}

struct Table {
    keys: Vec<Formula>,
    key_format: RowConverter,
    /// Of the columns, and one more, so that there is always one.
    row_format: RowConverter,
    /// By the key of the join, and that of the record.
    rows: BTreeMap<(Bytes, Bytes), Box<[u8]>>,
    join_keys: HashMap<Bytes, Bytes>,
    bytes: usize,
    max_bytes: usize,
}

/// Rows of a table, with the key of the join for each.
struct Keyed {
    flow: Flow,
    keys: Vec<Option<Bytes>>,
}

pub fn converter(types: impl Iterator<Item = DataType>) -> Result<RowConverter> {
    Ok(RowConverter::new(types.map(SortField::new).collect())?)
}

impl Table {
    /// A null equals nothing.
    fn keys(&self, columns: &[ArrayRef]) -> Result<Vec<Option<Bytes>>> {
        let (rows, nulls) = (
            self.key_format.convert_columns(columns)?,
            Vec::from_iter(columns.iter().filter_map(|column| column.logical_nulls())),
        );
        Ok(rows
            .iter()
            .enumerate()
            .map(|(n, row)| nulls.iter().all(|nulls| nulls.is_valid(n)).then(|| row.data().into()))
            .collect())
    }

    fn keyed(&self, flow: Flow) -> Result<Keyed> {
        let keys = self.keys(&evaluate(&self.keys, &flow.rows)?)?;
        Ok(Keyed { flow, keys })
    }

    fn clear(&mut self) {
        self.rows.clear();
        self.join_keys.clear();
        self.bytes = 0;
    }

    fn remove(&mut self, id: &[u8]) {
        if let Some((id, key)) = self.join_keys.remove_entry(id) {
            self.bytes -= id.len() + key.len() + ROW_OVERHEAD;
            self.bytes -= self.rows.remove(&(key, id)).map_or(0, |row| row.len());
        }
    }

    /// Replaces the row of each record. `ids` are their keys, with whether they have a row at all.
    fn update<'i>(&mut self, ids: impl Iterator<Item = (Option<&'i [u8]>, bool)>, keyed: Keyed) -> Result {
        let Keyed { flow, keys } = keyed;
        let mark: ArrayRef = Arc::new(BooleanArray::new_null(flow.rows.num_rows()));
        let rows = self
            .row_format
            .convert_columns(&[flow.rows.columns(), &[mark]].concat())?;
        let mut new = flow.origins.values().iter().zip(keys.into_iter().zip(&rows)).peekable();
        for (place, (id, is_there)) in (0..).zip(ids) {
            let own = new.next_if(|(origin, _)| **origin == place).filter(|_| is_there);
            let Some(id) = id else { continue };
            self.remove(id);
            if let Some((_, (Some(key), row))) = own {
                self.bytes += id.len() + key.len() + row.data().len() + ROW_OVERHEAD;
                let id = Bytes::from(id);
                self.rows.insert((key.clone(), id.clone()), row.data().into());
                self.join_keys.insert(id, key);
            }
        }
        match self.bytes > self.max_bytes {
            true => Err(Error::for_flink(
                "the table of a join needs more than --memory; raise that, or if no machine has enough",
            )),
            false => Ok(()),
        }
    }
}

impl Lookup {
    pub async fn new(of: &Following, join: &Join) -> Result<Self> {
        if !matches!(join.join_type, JoinType::Inner | JoinType::Left) || join.on.is_empty() {
            refuse!("a stream looks rows up with JOIN or LEFT JOIN, and an equality after ON");
        }
        let (left, right) = (join.left.schema(), join.right.schema());
        let key_types = join
            .on
            .iter()
            .map(|(_, key)| key.get_type(right))
            .collect::<datafusion::error::Result<Vec<_>>>()?;
        let mut table = Table {
            keys: compile(of, join.on.iter().map(|(_, key)| key), right)?,
            key_format: converter(key_types.into_iter())?,
            row_format: converter(
                right
                    .fields()
                    .iter()
                    .map(|field| field.data_type().clone())
                    .chain([DataType::Boolean]),
            )?,
            rows: BTreeMap::new(),
            join_keys: HashMap::new(),
            bytes: 0,
            max_bytes: of.memory_bytes,
        };
        let has_topic = join
            .right
            .exists(|node| Ok(matches!(node, LogicalPlan::TableScan(scan) if topic_of(scan).is_some())))?;
        let changes = match source(&join.right) {
            _ if !has_topic => None,
            Ok(topic) if topic.layout.is_table => Some((Pipeline::new(of, &join.right).await?, None)),
            _ => {
                return Err(Error::for_flink(
                    "to look rows up, join latest(topic) or a table; kt does not join two streams",
                ));
            }
        };
        match &changes {
            Some((pipeline, _)) if !pipeline.has_only_row_steps() => {
                refuse!("the table of a join can only be filtered and reshaped")
            }
            Some(_) => {}
            None => {
                let mut batches =
                    execute_stream(of.state.create_physical_plan(&join.right).await?, of.state.task_ctx())?;
                let mut numbers = (0_u64..).map(u64::to_be_bytes);
                while let Some(rows) = batches.try_next().await? {
                    let ids = Vec::from_iter(numbers.by_ref().take(rows.num_rows()));
                    let keyed = table.keyed(Flow::new(rows))?;
                    table.update(ids.iter().map(|id| (Some(&id[..]), true)), keyed)?;
                }
            }
        }
        Ok(Self {
            keys: compile(of, join.on.iter().map(|(key, _)| key), left)?,
            condition: compile(of, &join.filter, &left.join(right)?)?,
            is_left: join.join_type == JoinType::Left,
            table,
            changes,
            feeders: of.feeders.clone(),
            consent: of.consent.clone(),
        })
    }

    /// Brings the table up to the end that its topic has now.
    pub async fn catch_up(&mut self) -> Result {
        while !self.read_to_end().await? {}
        Ok(())
    }

    /// Returns false if the topic has turned out to be another, whose end has to be looked up again.
    async fn read_to_end(&mut self) -> Result<bool> {
        let Some((pipeline, feed)) = &mut self.changes else {
            return Ok(true);
        };
        let (run, topic) = (pipeline.decoding.run.clone(), &pipeline.decoding.layout.topic);
        let (partitions, spans) = pipeline.decoding.cluster.extents(&run, topic, None, |_| true).await?;
        for feeder in self.feeders.iter().filter(|feeder| feeder.target == *topic) {
            feeder.check_target(partitions.topic_id())?;
        }

        let feed = match feed {
            Some(feed) => feed,
            None => feed.insert(Feed::new(&run, &partitions, spans.clone(), false)?),
        };
        if feed.topic_id != partitions.topic_id() || !spans.iter().all(|span| feed.knows(span)) {
            feed.refresh().await?;
        }
        let mut fed = feed.try_next()?;
        loop {
            match fed {
                Some(Fed::Chunks(chunks)) => {
                    for chunk in chunks {
                        for (mut carried, flow) in pipeline.read(&chunk)? {
                            let keyed = bad_rows::of_records(&run, &mut carried, &flow, |_, flow| {
                                self.table.keyed(pipeline.rows(flow)?)
                            })?;

                            let is_there = carried.tombstones.values().iter().map(|is_gone| !is_gone);
                            let ids = carried.keys.as_binary::<i32>().iter();
                            self.table.update(ids.zip(is_there), keyed)?;
                        }
                    }
                }
                Some(Fed::Recreated(change)) => {
                    self.consent.permit(Harm::new(
                        HarmId::UNFILLED_TABLE,
                        format!("{change}, and the join would find no rows in it until it is filled again"),
                        "fill the table, and then run the statement again",
                    ))?;
                    self.table.clear();
                    return Ok(false);
                }
                Some(Fed::End) | None => {}
            }
            let is_same = !is_other_topic(feed.topic_id, partitions.topic_id());
            if is_same && spans.iter().all(|span| feed.has_reached(span)) {
                return Ok(true);
            }
            fed = Some(feed.next().await?);
        }
    }

    pub fn join(&self, flow: &Flow) -> Result<Flow> {
        let (mut places, mut found, format) = (Vec::new(), Vec::new(), &self.table.row_format);
        let parser = format.parser();
        for (place, key) in (0_u32..).zip(self.table.keys(&evaluate(&self.keys, &flow.rows)?)?) {
            let Some(key) = key else { continue };
            for (_, row) in self
                .table
                .rows
                .range((key.clone(), Bytes::default())..)
                .take_while(|((own, _), _)| *own == key)
            {
                places.push(place);
                found.push(parser.parse(row));
            }
        }
        let mut right = format.convert_rows(found)?;
        right.pop();
        let pair = |left: &UInt32Array, right: Vec<ArrayRef>| {
            batch([take_all(flow.rows.columns(), left)?, right].concat(), left.len())
        };

        let mut matches = Vec::from_iter(places.iter().copied().zip((0_u32..).map(Some)));
        if !self.condition.is_empty() {
            let holds = evaluate(&self.condition, &pair(&places.into(), right.clone())?)?.remove(0);
            let mut holds = holds.as_boolean_opt().into_iter().flatten();
            matches.retain(|_| holds.next() == Some(Some(true)));
        }
        if self.is_left {
            let is_alone = |place: &u32| matches.binary_search_by_key(place, |(own, _)| *own).is_err();
            let alone = Vec::from_iter((0..).take(flow.rows.num_rows()).filter(is_alone));
            matches.extend(alone.into_iter().map(|place| (place, None)));
            matches.sort_unstable();
        }
        let (left, others): (Vec<u32>, Vec<Option<u32>>) = matches.into_iter().unzip();
        let left = UInt32Array::from(left);
        Ok(Flow {
            rows: pair(&left, take_all(&right, &others.into())?)?,
            origins: take(&flow.origins, &left, None)?.as_primitive().clone(),
        })
    }
}
