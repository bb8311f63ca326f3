//! The first row of CSV, which names the columns, and the JSON of each row after it.

use kt_formats::text::is_invisible;
use kt_records::json::put_string;

use super::cells::{CellType, EmptyCell, may_group_thousands};
use super::{Csv, CsvError, KEY_END};
use crate::producer::hints;
use crate::producer::source::HeaderDoubt;

#[derive(Clone, Debug)]
struct Column {
    /// Empty for the columns without content that spreadsheets add at the end.
    name: String,
    /// The name as JSON, with its colon.
    label: Vec<u8>,
    cell_type: CellType,
    /// `None` if an empty cell is what its type makes of it.
    if_empty: Option<EmptyCell>,
    is_key: bool,
    has_warned_of_unit: bool,
    /// False for a key that the values' schema does not have.
    is_in_value: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Header {
    columns: Vec<Column>,
    /// Whether the file has semicolons, and the user has not said so.
    may_have_decimal_commas: bool,
}

fn name_of(cell: &str) -> &str {
    cell.trim_matches(|c: char| c.is_whitespace() || is_invisible(c))
}

pub(super) fn looks_like_data(name: &str) -> bool {
    let is_number = name.starts_with(|c: char| c.is_ascii_digit() || c == '-') && name.parse::<f64>().is_ok();
    let is_address = name
        .split_once('@')
        .is_some_and(|(user, host)| !user.is_empty() && host.contains('.'));

    // Statistics often have a column for each year.
    let is_year = name.parse::<u16>().is_ok_and(|year| (1900..2100).contains(&year));
    (is_number && !is_year) || is_address || kt_common::time::parse_instant(name).is_some()
}

impl Column {
    fn write(&mut self, cell: &str, out: &mut Vec<u8>, warnings: &mut Vec<String>) -> Result<(), CsvError> {
        let other_unit = self.cell_type.write(cell, out).map_err(|expected| CsvError::Cell {
            column: self.name.clone(),
            cell: cell.chars().take(40).collect(),
            expected,
        })?;

        if let Some(unit) = other_unit
            && !self.has_warned_of_unit
        {
            self.has_warned_of_unit = true;
            warnings.push(format!(
                "note: {cell} in the column '{0}' is read as {unit} since 1970, although the schema has another unit; \
                 '--column-type {0}=number' passes it on as it is",
                self.name
            ));
        }
        Ok(())
    }
}

impl Header {
    pub fn read(cells: &[&str], csv: &Csv, separator: u8) -> Result<Self, CsvError> {
        let names: Vec<_> = cells.iter().map(|cell| name_of(cell)).collect();
        check_names(&names, csv)?;

        let mut columns = Vec::new();
        for name in names {
            let type_in = |types: &[(String, CellType)]| Some(types.iter().rfind(|(own, _)| own == name)?.1);
            let of_schema = csv.fields.as_ref().map(|fields| type_in(&fields.types));
            let is_key = csv.key_column.as_deref() == Some(name);

            // The user's type `text` keeps empty strings.
            let if_empty = if type_in(&csv.types) == Some(CellType::Text) {
                None
            } else {
                let mut empty_cells = csv.fields.iter().flat_map(|fields| &fields.empty_cells);
                empty_cells.find(|(field, _)| field == name).map(|(_, empty)| *empty)
            };

            let mut label = Vec::new();
            put_string(&mut label, name);
            label.push(b':');

            columns.push(Column {
                name: name.to_owned(),
                label,
                cell_type: type_in(&csv.types).or(of_schema.flatten()).unwrap_or_default(),
                if_empty,
                is_key,
                has_warned_of_unit: false,
                is_in_value: !(is_key && of_schema == Some(None)),
            });
        }

        Ok(Self {
            columns,
            may_have_decimal_commas: separator == b';' && csv.separator.is_none(),
        })
    }

    /// Says so if the row seems to be something other than the names of the user's columns.
    pub fn doubt(&self) -> Option<HeaderDoubt> {
        let names = || self.columns.iter().map(|column| column.name.as_str());
        if names().eq(hints::COLUMNS_OF_EXPORT.split(',')) {
            return Some(HeaderDoubt::Export);
        }

        let cell = names().find(|name| looks_like_data(name))?;
        Some(HeaderDoubt::Data(cell.to_owned()))
    }

    /// Whether a later row can still cause a warning.
    pub fn may_warn(&self) -> bool {
        let mut columns = self.columns.iter();

        columns.any(|column| matches!(column.cell_type, CellType::Timestamp { .. }) && !column.has_warned_of_unit)
    }

    pub fn has_one_column(&self) -> bool {
        self.columns.len() == 1
    }

    /// Files that were concatenated repeat their header.
    pub fn is_repeated_by(&self, cells: &[&str]) -> bool {
        let names = self.columns.iter().map(|column| column.name.as_str());

        !self.has_one_column() && names.eq(cells.iter().map(|cell| name_of(cell)))
    }

    /// Appends the line of a row: the key if there is one, and the value.
    pub fn write(&mut self, cells: &[&str], out: &mut Vec<u8>, warnings: &mut Vec<String>) -> Result<(), CsvError> {
        self.check_width(cells)?;

        if let Some((_, key)) = self.columns.iter().zip(cells).find(|(column, _)| column.is_key) {
            if key.as_bytes().contains(&KEY_END.as_bytes()[0]) {
                return Err(CsvError::ZeroInKey);
            }
            out.extend_from_slice(key.as_bytes());
            out.extend_from_slice(KEY_END.as_bytes());
        }

        out.push(b'{');
        let start = out.len();
        for (column, cell) in self.columns.iter_mut().zip(cells) {
            let is_empty = cell.is_empty() || (column.cell_type != CellType::Text && cell.trim().is_empty());
            let empty = if is_empty { column.if_empty } else { None };
            if column.name.is_empty() || !column.is_in_value || empty == Some(EmptyCell::Omitted) {
                continue;
            }

            if self.may_have_decimal_commas && column.cell_type.is_number() && may_group_thousands(cell) {
                return Err(CsvError::UnclearPoint(cell.trim().to_owned()));
            }

            if out.len() > start {
                out.push(b',');
            }
            out.extend_from_slice(&column.label);

            if empty == Some(EmptyCell::Null) {
                out.extend_from_slice(b"null");
            } else {
                column.write(cell, out, warnings)?;
            }
        }
        out.push(b'}');
        Ok(())
    }

    fn check_width(&self, cells: &[&str]) -> Result<(), CsvError> {
        let has_name = |index: usize| self.columns.get(index).is_some_and(|column| !column.name.is_empty());

        // pandas numbers its rows in a first column without a name.
        let is_row_number = |index: usize| index == 0 && cells[0].parse::<u64>().is_ok();
        let is_stray = |index: &usize| !has_name(*index) && !cells[*index].trim().is_empty() && !is_row_number(*index);

        if let Some(index) = (0..cells.len()).find(is_stray) {
            return Err(CsvError::UnnamedColumn(index + 1));
        }
        match (cells.len()..self.columns.len()).find(|&index| has_name(index)) {
            Some(index) => Err(CsvError::ShortRow(self.columns[index].name.clone())),
            None => Ok(()),
        }
    }
}

fn check_names(names: &[&str], csv: &Csv) -> Result<(), CsvError> {
    if names.iter().any(|name| name.contains('\0')) {
        return Err(CsvError::NotUtf8);
    }

    if names
        .first()
        .is_some_and(|first| first.starts_with(|c: char| c.is_ascii_digit()) && first.parse::<f64>().is_ok())
    {
        return Err(CsvError::NoHeader);
    }

    let mut seen = std::collections::HashSet::new();
    if let Some(name) = names.iter().find(|name| !name.is_empty() && !seen.insert(**name)) {
        return Err(CsvError::RepeatedName((*name).to_owned()));
    }

    let mut wanted = csv.key_column.iter().chain(csv.types.iter().map(|(name, _)| name));
    match wanted.find(|name| !names.contains(&name.as_str())) {
        Some(name) => Err(CsvError::NoColumn {
            name: name.clone(),
            all: names.join(", "),
        }),
        None => Ok(()),
    }
}
