//! What the functions of ksqlDB mean in DataFusion's SQL. Those that are in no list mean the same in both.

/// The name, the defaults of the last arguments, and the SQL, in which `$1` is the first argument.
pub type Meaning = (&'static str, &'static [&'static str], &'static str);

const UTC: &[&str] = &["'UTC'"];
const MASKS: &[&str] = &["'X'", "'x'", "'n'", "'-'"];

/// These hold in every statement.
#[rustfmt::skip] // a table
pub const ONLY_KSQL: &[Meaning] = &[
    ("as_map",                &[],       "map($1, $2)"),
    ("as_value",              &[],       "($1)"),
    ("collect_set",           &[],       "array_agg(DISTINCT $1)"),
    ("convert_tz",            &[],       "kt_convert_zone($1, $2, $3)"),
    ("correlation",           &[],       "corr($1, $2)"),
    ("count_distinct",        &[],       "count(DISTINCT $1)"),
    ("dateadd",               &[],       "CAST(kt_add_time($1, $2, $3) AS DATE)"),
    ("datesub",               &[],       "CAST(kt_add_time($1, -($2), $3) AS DATE)"),
    ("datetostring",          &[],       "kt_format_time(CAST(CAST($1 AS INT) AS DATE), $2, 'UTC')"),
    ("explode",               &[],       "unnest($1)"),
    ("format_date",           &[],       "kt_format_time(CAST($1 AS DATE), $2, 'UTC')"),
    ("format_time",           &[],       "kt_format_time(CAST($1 AS TIME), $2, 'UTC')"),
    ("format_timestamp",      UTC,       "kt_format_time($1, $2, $3)"),
    ("from_days",             &[],       "CAST(CAST($1 AS INT) AS DATE)"),
    ("geo_distance",          &["'KM'"], "kt_distance($1, $2, $3, $4, $5)"),
    ("lcase",                 &[],       "lower($1)"),
    ("len",                   &[],       "kt_size($1)"),
    ("mask",                  MASKS,     "kt_mask($1, 'keep left', 0, $2, $3, $4, $5)"),
    ("mask_keep_left",        MASKS,     "kt_mask($1, 'keep left', $2, $3, $4, $5, $6)"),
    ("mask_keep_right",       MASKS,     "kt_mask($1, 'keep right', $2, $3, $4, $5, $6)"),
    ("mask_left",             MASKS,     "kt_mask($1, 'left', $2, $3, $4, $5, $6)"),
    ("mask_right",            MASKS,     "kt_mask($1, 'right', $2, $3, $4, $5, $6)"),
    ("parse_date",            &[],       "CAST(kt_parse_time($1, $2, 'UTC') AS DATE)"),
    ("parse_time",            &[],       "CAST(kt_parse_time($1, $2, 'UTC') AS TIME)"),
    ("parse_timestamp",       UTC,       "kt_parse_time($1, $2, $3)"),
    ("regexp_extract",        &["0"],    "array_element(kt_matches($2, $1, $3), 1)"),
    ("regexp_extract_all",    &["0"],    "kt_matches($2, $1, $3)"),
    ("regexp_split_to_array", &[],       "kt_split_at_matches($1, $2)"),
    ("sign",                  &[],       "CAST(signum($1) AS INT)"),
    ("slice",                 &[],       "array_slice($1, $2, $3)"),
    ("split",                 &[],       "kt_split($1, $2)"),
    ("stddev_sample",         &[],       "stddev($1)"),
    ("stringtodate",          &[],       "CAST(CAST(kt_parse_time($1, $2, 'UTC') AS DATE) AS INT)"),
    ("stringtotimestamp",     UTC,       "CAST(kt_parse_time($1, $2, $3) AS BIGINT)"),
    ("timeadd",               &[],       "CAST(kt_add_time($1, $2, CAST($3 AS TIME)) AS TIME)"),
    ("timesub",               &[],       "CAST(kt_add_time($1, -($2), CAST($3 AS TIME)) AS TIME)"),
    ("timestampadd",          &[],       "kt_add_time($1, $2, $3)"),
    ("timestampsub",          &[],       "kt_add_time($1, -($2), $3)"),
    ("timestamptostring",     UTC,       "kt_format_time($1, $2, $3)"),
    ("ucase",                 &[],       "upper($1)"),
    ("unix_date",             &["now()"], "CAST(CAST($1 AS DATE) AS INT)"),
    ("unix_timestamp",        &["now()"], "CAST(kt_time($1) AS BIGINT)"),
];

/// DataFusion has these names, too. They hold in ksqlDB's statements, with ksqlDB's number of arguments.
#[rustfmt::skip] // a table
pub const SHARED: &[Meaning] = &[
    ("array_contains",  &[],             "coalesce(array_has($1, $2), false)"),
    ("array_intersect", &[],             "array_except($1, array_except($1, $2))"),
    ("array_join",      &["','"],        "array_to_string($1, coalesce($2, ''), 'null')"),
    ("array_remove",    &[],             "array_remove_all($1, $2)"),
    ("array_sort",      &["'ASC'"],      "array_sort($1, $2, 'NULLS LAST')"),
    ("ceil",            &[],             "ceil(kt_fractional($1))"),
    ("floor",           &[],             "floor(kt_fractional($1))"),
    ("from_unixtime",   &[],             "kt_time($1)"),
    ("generate_series", &[],             "kt_series($1, $2)"),
    ("initcap",         &[],             "kt_capitalize($1)"),
    ("instr",           &["1", "1"],     "CAST(kt_find($1, $2, $3, $4) AS INT)"),
    ("lpad",            &[],             "lpad(kt_no_bytes($1), kt_length($2), nullif($3, ''))"),
    ("regexp_replace",  &[],             "kt_replace_matches($1, $2, $3)"),
    ("round",           &["0"],          "round(kt_break_tie($1, $2), $2)"),
    ("rpad",            &[],             "rpad(kt_no_bytes($1), kt_length($2), nullif($3, ''))"),
    ("substring",       &["2147483647"], "kt_substring($1, $2, $3)"),
    ("to_json_string",  &[],             "coalesce(to_json_string($1), 'null')"),
    ("trim",            &[],             "kt_trim($1)"),
    ("trunc",           &["0"],          "kt_cut(kt_fractional($1), $2)"),
];

/// Those of [`SHARED`] that differ for everyday values, with what they do in ksqlDB and in plain SQL.
pub const DIFFERENCES: &[(&str, &str, &str)] = &[
    (
        "array_remove",
        "removes all equal items",
        "removes the first equal item",
    ),
    ("from_unixtime", "takes milliseconds", "takes seconds"),
    ("regexp_replace", "replaces all matches", "replaces the first match"),
];

/// With what to use in their place. A name that ends in `_` stands for all that begin so.
pub const REFUSED: &[(&str, &str)] = &[
    (
        "topk topkdistinct",
        "array_slice(array_sort(collect_set(x), 'DESC', 'NULLS LAST'), 1, k), or collect_list in it",
    ),
    ("histogram", "count(*) with one more column in GROUP BY"),
    ("filter reduce transform cube_explode", "EXPLODE"),
    (
        "entries map_union split_to_map",
        "map_entries, map_keys, map_values or AS_MAP",
    ),
    ("elt field", "ARRAY[a, b][n] or array_position"),
    ("is_json_string json_", "EXTRACTJSONFIELD"),
    ("url_", "REGEXP_EXTRACT"),
    ("arraycontains", "ARRAY_CONTAINS"),
    ("encode from_bytes to_bytes", "CAST, or a column of that type"),
    (
        "int_from_bytes bigint_from_bytes double_from_bytes",
        "a column of that type, in the format KAFKA",
    ),
];
