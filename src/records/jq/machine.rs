//! qj's virtual machine, with some of its builtins replaced. Each thread keeps the machines that it has compiled.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::{Arc, Weak};

use qj::jq::builtins::{CFunction, CResult, Host, general, platform};
use qj::jq::lang::bytecode::{Bytecode, SymbolTable};
use qj::jq::lang::execute::Jq as Interpreter;
use qj::jq::lang::linker::JqAttrs;
use qj::jq::lang::{CompileError, CompileOptions, jq_compile_args};
use qj::jq::value::{Error, Object, Value, sort};

use super::reads::Reads;
use super::{comparisons, describe, growth, json, shortened};

/// The compiler recurses once for each item of a list. Only the pages that it touches take memory.
const COMPILER_STACK_BYTES: usize = 256 << 20;
/// Oniguruma recurses for each group of a regular expression, and that may come from a record.
const REGEX_STACK_BYTES: usize = 4 << 20;

thread_local! {
    /// The machines that are not running, each with its code.
    static IDLE: RefCell<Vec<(Weak<str>, Box<Interpreter>)>> = const { RefCell::new(Vec::new()) };
}

/// Why an expression has ended early.
#[derive(Debug, thiserror::Error)]
pub(super) enum Stop {
    #[error("{0}")]
    Error(String),
    #[error("it has halted")]
    Halt,
    #[error("it has halted: {}", describe(.0))]
    HaltError(Value),
}

/// Runs one expression. It goes back to its thread when it is dropped.
pub(super) struct Machine {
    code: Weak<str>,
    /// `None` only while it is dropped.
    interpreter: Option<Box<Interpreter>>,
}

impl Machine {
    /// # Errors
    /// Says what is wrong with the code, and where.
    pub fn lend(code: &Arc<str>) -> Result<Self, String> {
        let idle = IDLE.with_borrow_mut(|idle| {
            let position = idle
                .iter()
                .position(|(other, _)| std::ptr::addr_eq(other.as_ptr(), Arc::as_ptr(code)));
            position.map(|position| idle.swap_remove(position))
        });
        if let Some((code, interpreter)) = idle {
            return Ok(Self {
                code,
                interpreter: Some(interpreter),
            });
        }

        // A server compiles its users' filters for as long as it runs.
        IDLE.with_borrow_mut(|idle| idle.retain(|(code, _)| code.strong_count() > 0));

        let interpreter = stacker::grow(COMPILER_STACK_BYTES, || compile(code))?;
        Ok(Self {
            code: Arc::downgrade(code),
            interpreter: Some(Box::new(interpreter)),
        })
    }

    pub fn start(&mut self, input: Value) {
        if let Some(interpreter) = &mut self.interpreter {
            interpreter.start(input, 0);
        }
    }

    pub fn next_result(&mut self) -> Option<Result<Value, Stop>> {
        let interpreter = self.interpreter.as_mut()?;

        match interpreter.next() {
            Some(result) => Some(result.map_err(|e| Stop::Error(describe(e.value())))),
            None if interpreter.halted() => {
                let message = interpreter.error_message().cloned();
                Some(Err(message.map_or(Stop::Halt, Stop::HaltError)))
            }
            None => None,
        }
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        if let Some(interpreter) = self.interpreter.take() {
            IDLE.with_borrow_mut(|idle| idle.push((self.code.clone(), interpreter)));
        }
    }
}

fn compile(code: &str) -> Result<Interpreter, String> {
    // Without a home directory, qj does not load ~/.jq.
    let options = CompileOptions {
        args: Object::new(),
        env: None,
        attrs: JqAttrs {
            lib_dirs: Value::empty_array(),
            jq_origin: Value::from("."),
            prog_origin: Value::from("."),
            home: None,
        },
    };
    let program = jq_compile_args(code.as_bytes(), &options).map_err(|e| describe_compile_error(&e))?;

    let builtins = &program.globals.cfunctions;
    if builtins.iter().any(|builtin| builtin.name == "input") {
        return Err("input and inputs are not supported; with -o json, the expression gets all rows".to_owned());
    }
    let has_loop = super::may_not_end(code);
    let cfunctions = builtins
        .iter()
        .map(|builtin| growth::checked(replaced(*builtin), has_loop));
    let cfunctions = cfunctions.collect();

    // The interpreter takes the builtins of all functions from the outermost one.
    let mut program: Bytecode = Rc::into_inner(program).ok_or("the compiled expression is shared")?;
    program.globals = Rc::new(SymbolTable { cfunctions });
    Ok(Interpreter::new(Rc::new(program)))
}

/// jq's first message, without the excerpt of the code below it.
fn describe_compile_error(error: &CompileError) -> String {
    let line = error.messages.first().and_then(|message| message.lines().next());
    let line = line.unwrap_or_default().trim_start_matches("jq: error: ");

    shortened(&line.trim_end_matches(':').replace("<top-level>, ", ""))
}

fn replaced(builtin: CFunction) -> CFunction {
    let f = match builtin.name {
        "fromjson" => from_json,
        "delpaths" => delete_paths,
        "_match_impl" => match_regex,
        "strptime" if cfg!(target_vendor = "apple") => parse_time,
        _ => return comparisons::observed(builtin),
    };
    CFunction { f, ..builtin }
}

/// qj's own does not use simdjson.
fn from_json(host: &mut dyn Host, input: Value, args: &mut [Value]) -> CResult {
    match input.as_str() {
        Some(text) => json::parse(text.as_bytes(), &Reads::Whole),
        None => general::f_json_parse(host, input, args),
    }
}

/// Like jq, qj aborts the process if the paths are too deep to be sorted.
fn delete_paths(host: &mut dyn Host, input: Value, args: &mut [Value]) -> CResult {
    if let [Value::Array(paths)] = args
        && paths.len() > 1
        && sort(paths, paths).is_err()
    {
        return Err(Error::msg("Path too deep"));
    }

    general::f_delpaths(host, input, args)
}

fn match_regex(host: &mut dyn Host, input: Value, args: &mut [Value]) -> CResult {
    stacker::maybe_grow(REGEX_STACK_BYTES, 2 * REGEX_STACK_BYTES, || {
        platform::f_match(host, input, args)
    })
}

/// Like jq, qj aborts the process on macOS if a day of the year does not fit its date.
fn parse_time(host: &mut dyn Host, input: Value, args: &mut [Value]) -> CResult {
    use qj::jq::platform::{Error as PlatformError, time};

    let format = args.first().and_then(Value::as_str);
    if let Err(PlatformError::Abort(_)) = time::strptime(input.as_str(), format) {
        return Err(Error::msg("the day of the year does not fit the date"));
    }

    platform::f_strptime(host, input, args)
}
