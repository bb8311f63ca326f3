//! `--via`, `--map` and `-X`. They become client properties, so whatever gets those goes the same way.

use kt_client::net::route::{self, Route};
use kt_client::props::Properties;

use crate::args::opts::{self, Parsed};
use crate::{CliError, CliResult};

#[derive(Clone, Debug, Default, clap::Args)]
pub struct RouteArgs {
    #[arg(long, value_name = "URL", global = true, help = opts::VIA.help)]
    via: Option<String>,
    #[arg(long, value_name = "ADVERTISED=REACHABLE", global = true, help = opts::MAP.help)]
    map: Vec<String>,
    #[arg(short = 'X', long, value_name = "KEY=VALUE", global = true, help = opts::PROPERTY.help)]
    command_property: Vec<String>,
}

impl RouteArgs {
    /// Makes them common options of the command.
    pub fn add_to(&self, common: &mut Parsed) {
        let map = (!self.map.is_empty()).then(|| self.map.join(","));
        for (option, value) in [(opts::VIA, self.via.clone()), (opts::MAP, map)] {
            if value.is_some() {
                common.remove(option);
                common.set(option, value);
            }
        }

        for pair in &self.command_property {
            common.set(opts::PROPERTY, Some(pair.clone()));
        }
    }

    pub fn properties(&self) -> CliResult<Properties> {
        let mut options = Parsed::default();
        self.add_to(&mut options);
        properties(&options)
    }
}

/// Fails if one of the options is malformed.
pub fn properties(options: &Parsed) -> CliResult<Properties> {
    let mut props = Properties::from_iter(options.value(opts::VIA)?.map(|via| (route::VIA, via)));
    if options.has(opts::MAP) {
        let rules = options
            .given()
            .filter(|(option, _)| *option == opts::MAP)
            .filter_map(|(_, rule)| rule);
        props.set(route::MAP, Vec::from_iter(rules).join(","));
    }

    for pair in options.values(opts::PROPERTY) {
        // The text may be a password, so the error does not quote it.
        let (key, value) = pair
            .split_once('=')
            .ok_or_else(|| CliError::usage("-X needs KEY=VALUE"))?;
        props.set(key, value);
    }

    Route::of(&props).map_err(|e| CliError::usage(e.text()))?;
    Ok(props)
}
