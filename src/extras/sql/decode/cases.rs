//! Chooses among the fields of a record whose names match a declared column in any case.

use super::column::Fit;

/// For one object.
#[derive(Debug, Default)]
pub struct Cases {
    /// The columns whose value came from a name in another case, each with what is wrong if there were two.
    loose: Vec<(usize, Option<String>)>,
}

impl Cases {
    /// Whether `field` gives the column at `place` its value. The exact name wins.
    pub fn takes(&mut self, place: usize, column: &str, field: &str, has_value: bool) -> bool {
        if column == field {
            self.loose.retain(|(own, _)| *own != place);
            return true;
        }
        if !has_value {
            self.loose.push((place, None));
        } else if let Some((_, clash)) = self.loose.iter_mut().find(|(own, _)| *own == place) {
            *clash = Some(format!(
                "{field} and another field both match the column {column}; declare it as one of them is spelled"
            ));
        }
        !has_value
    }

    pub fn finish(self) -> Fit {
        self.loose.into_iter().find_map(|(_, clash)| clash).map_or(Ok(()), Err)
    }
}
