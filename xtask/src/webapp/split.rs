//! Splits the node's module into what joining and chatting need, and the rest (decision 0077).

use std::{
    collections::BTreeSet,
    fs,
    ops::Range,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context as _, Result, ensure};
use wasmparser::{KnownCustom, Name, Parser, Payload};

use super::references::References;
use crate::{
    peers,
    run::{self, command, succeed},
};

/// The CRC-32 of the name of each function that the profile did not run. A new function is not in it, and so loads early.
const LATE_FUNCTIONS: &str = "crates/webapp/late-functions.txt";
/// Moving a smaller function would save less than its import costs.
const MIN_LATE_BYTES: usize = 40;
/// A helper up to this size stays with its caller, since other data or timing would have run it.
const MAX_HELPER_BYTES: usize = 192;
/// So do the helpers from these modules, whatever their size.
const HELPER_MODULES: [&str; 9] = [
    "alloc::collections",
    "alloc::sync",
    "alloc::vec",
    "core::ptr::drop_in_place",
    "core::slice::sort",
    "futures_",
    "hashbrown",
    "smallvec",
    "tokio",
];
/// The network's timing decides which parts of these modules a join runs.
const EARLY_MODULES: [&str; 9] = [
    "libp2p",
    "multistream_select",
    "ourspace_node::community_sync",
    "ourspace_node::sync::mirror",
    "ourspace_node::sync::network",
    "ourspace_node::sync::notices",
    "ourspace_p2p",
    "ourspace_protocol::machine",
    "yamux",
];
/// The limit for the helpers of those modules.
const MAX_NETWORK_HELPER_BYTES: usize = 3_000;
const FEATURES: [&str; 8] = [
    "bulk-memory",
    "extended-const",
    "multivalue",
    "mutable-globals",
    "nontrapping-float-to-int",
    "reference-types",
    "sign-ext",
    "simd",
];

struct Function {
    name: String,
    /// Its code's position in the file.
    bytes: Range<usize>,
}

impl Function {
    fn name_hash(&self) -> String {
        // LLVM numbers the copies of a function differently in each build.
        let name = self.name.split(" (.").next().unwrap_or_default();
        format!("{:08x}", crc32fast::hash(name.as_bytes()))
    }

    fn is_in(&self, modules: &[&str]) -> bool {
        let name = self.name.trim_start_matches('<');
        modules.iter().any(|module| name.starts_with(module))
    }

    fn is_helper_of(&self, caller: &Self) -> bool {
        let limit = match caller.is_in(&EARLY_MODULES) {
            true => MAX_NETWORK_HELPER_BYTES,
            false => MAX_HELPER_BYTES,
        };
        self.bytes.len() <= limit || self.is_in(&HELPER_MODULES)
    }
}

pub(super) struct Module {
    path: PathBuf,
    /// The module without its names, so that Binaryen calls each function by its position.
    stripped: Vec<u8>,
    references: References,
    /// The number of imported functions, which come before the others.
    imports: usize,
    functions: Vec<Function>,
}

impl Module {
    pub(super) fn read(path: &Path) -> Result<Self> {
        let mut bytes = fs::read(path)?;
        let (mut bodies, mut names, mut end) = (Vec::new(), Vec::new(), 0);
        for payload in Parser::new(0).parse_all(&bytes) {
            match payload? {
                Payload::CodeSectionEntry(body) => {
                    let end = usize::try_from(body.range().end)?;
                    bodies.push(end - body.as_bytes().len()..end);
                }
                // The linker puts all custom sections after this one.
                Payload::DataSection(data) => end = usize::try_from(data.range().end)?,
                Payload::CustomSection(section) => {
                    names.extend(function_names(section.as_known())?)
                }
                _ => {}
            }
        }
        let imports = names.len().checked_sub(bodies.len());
        let imports = imports.context("the module lacks its functions' names")?;
        let defined = names.split_off(imports);
        let references = References::read(&bytes)?;
        bytes.truncate(end);
        let functions = defined.into_iter().zip(bodies);
        let functions = functions.map(|(name, bytes)| Function { name, bytes });
        Ok(Self {
            path: path.to_owned(),
            stripped: bytes,
            references,
            imports,
            functions: functions.collect(),
        })
    }

    /// Returns the early part and the late part.
    pub(super) fn split(&self) -> Result<[PathBuf; 2]> {
        let listed = fs::read_to_string(run::root().join(LATE_FUNCTIONS))?;
        let listed = BTreeSet::from_iter(listed.lines());
        let (mut positions, mut early_code) = (Vec::new(), Vec::new());
        for (position, function) in self.functions.iter().enumerate() {
            match listed.contains(function.name_hash().as_str()) {
                true => positions.push(position.to_string()),
                false => early_code.push(function.bytes.clone()),
            }
        }
        let mut module = self.stripped.clone();
        let late_data = self.references.take_unreachable(&mut module, early_code)?;
        let [list, early, rest] =
            ["late.txt", "early.wasm", "rest.wasm"].map(|end| self.path.with_extension(end));
        fs::write(&list, positions.join("\n"))?;
        let mut split = self.wasm_split(&module)?;
        split.arg(format!("--split-funcs=@{}", list.display()));
        succeed(split.arg("-o1").arg(&early).arg("-o2").arg(&rest))?;
        fs::write(&rest, [fs::read(&rest)?, late_data].concat())?;
        Ok([early, rest])
    }

    /// Returns a module in which each function sets the byte at its position, which the stack never reaches.
    pub(super) fn instrument(&self) -> Result<PathBuf> {
        let out = self.path.with_extension("instrumented.wasm");
        let mut split = self.wasm_split(&self.stripped)?;
        split.args(["--instrument", "--in-memory", "--enable-threads", "-o"]);
        succeed(split.arg(&out))?;
        Ok(out)
    }

    /// Rewrites the list of late functions from the bytes that the instrumented module has set.
    pub(super) fn record(&self, profile: &[u8]) -> Result<()> {
        ensure!(
            profile.len() >= self.functions.len(),
            "the profile is too short"
        );
        let (mut late, mut early) = (BTreeSet::new(), BTreeSet::new());
        let needed = self.with_helpers(profile);
        for (position, function) in self.functions.iter().enumerate() {
            // Several functions can have one name.
            match !needed.contains(&position) && function.bytes.len() >= MIN_LATE_BYTES {
                true => late.insert(function.name_hash()),
                false => early.insert(function.name_hash()),
            };
        }
        let lines = Vec::from_iter(late.difference(&early).map(String::as_str));
        fs::write(run::root().join(LATE_FUNCTIONS), lines.join("\n") + "\n")?;
        Ok(())
    }

    /// The positions of the functions that have run, and of their small helpers.
    fn with_helpers(&self, profile: &[u8]) -> BTreeSet<usize> {
        let is_root = |at: &usize| profile[*at] != 0 || self.functions[*at].is_in(&EARLY_MODULES);
        let mut next = Vec::from_iter((0..self.functions.len()).filter(is_root));
        let mut needed = BTreeSet::from_iter(next.clone());
        while let Some(caller) = next.pop() {
            let caller = &self.functions[caller];
            let callees = self.references.callees(&caller.bytes);
            for callee in callees.filter_map(|index| index.checked_sub(self.imports)) {
                if self.functions[callee].is_helper_of(caller) && needed.insert(callee) {
                    next.push(callee);
                }
            }
        }
        needed
    }

    fn wasm_split(&self, module: &[u8]) -> Result<Command> {
        let input = self.path.with_extension("stripped.wasm");
        fs::write(&input, module)?;
        let mut split = command(peers::conda::binaryen()?.join("wasm-split"));
        split.args(FEATURES.map(|name| format!("--enable-{name}")));
        split.arg(input);
        Ok(split)
    }
}

/// The functions' names, if this is the name section. The linker has demangled them, without crate hashes.
fn function_names(section: KnownCustom<'_>) -> Result<Vec<String>> {
    let mut names = Vec::new();
    if let KnownCustom::Name(parts) = section {
        for part in parts {
            if let Name::Function(map) = part? {
                for naming in map {
                    names.push(naming?.name.to_owned());
                }
            }
        }
    }
    Ok(names)
}
