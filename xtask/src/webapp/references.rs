//! What each function refers to, from the linker's symbols and relocations.

use std::{
    collections::{BTreeSet, HashSet},
    ops::Range,
};

use anyhow::{Context as _, Result, bail};
use wasm_encoder::{ConstExpr, DataSection, Section as _};
use wasmparser::{
    Data, DataKind, KnownCustom, Linking, Operator, Parser, Payload, RelocationType, SymbolFlags,
    SymbolInfo,
};

/// A data segment's address in memory, and its bytes in the file.
struct Segment {
    address: i32,
    bytes: Range<usize>,
}

enum Symbol {
    /// With its index, which counts the imports.
    Function(usize),
    /// With its bytes in the file.
    Data(Range<usize>),
    Other,
}

/// All positions are in the module's file.
#[derive(Default)]
pub(super) struct References {
    segments: Vec<Segment>,
    symbols: Vec<Symbol>,
    /// The position of each reference in code or data, with its symbol.
    relocations: BTreeSet<(usize, usize)>,
}

impl References {
    pub(super) fn read(module: &[u8]) -> Result<Self> {
        let mut all = Self::default();
        let (mut code_start, mut data_start) = (0, 0);
        for payload in Parser::new(0).parse_all(module) {
            match payload? {
                Payload::CodeSectionStart {
                    unchecked_range, ..
                } => code_start = unchecked_range.start,
                Payload::DataSection(section) => {
                    data_start = section.range().start;
                    let segments = section.into_iter().map(|data| segment(&data?));
                    all.segments = segments.collect::<Result<_>>()?;
                }
                Payload::CustomSection(section) => match section.name() {
                    "reloc.CODE" => all.add_relocations(section.as_known(), code_start)?,
                    "reloc.DATA" => all.add_relocations(section.as_known(), data_start)?,
                    _ => all.add_symbols(section.as_known())?,
                },
                _ => {}
            }
        }
        Ok(all)
    }

    fn add_relocations(&mut self, section: KnownCustom<'_>, start: u64) -> Result<()> {
        let KnownCustom::Reloc(section) = section else {
            bail!("the relocations are malformed");
        };
        for entry in section.entries() {
            let entry = entry?;
            // This kind alone names no symbol.
            if entry.ty != RelocationType::TypeIndexLeb {
                let position = usize::try_from(start + u64::from(entry.offset))?;
                self.relocations.insert((position, entry.index as usize));
            }
        }
        Ok(())
    }

    fn add_symbols(&mut self, section: KnownCustom<'_>) -> Result<()> {
        let KnownCustom::Linking(section) = section else {
            return Ok(());
        };
        for part in section {
            if let Linking::SymbolTable(table) = part? {
                let symbols = table.into_iter().map(|symbol| Ok(self.locate(symbol?)));
                self.symbols = symbols.collect::<Result<_>>()?;
            }
        }
        Ok(())
    }

    fn locate(&self, symbol: SymbolInfo<'_>) -> Symbol {
        if let SymbolInfo::Func { index, .. } = symbol {
            return Symbol::Function(index as usize);
        }
        // Data that is all zeros has no segment.
        if let SymbolInfo::Data { flags, symbol, .. } = symbol
            && let Some(defined) = symbol.filter(|_| !flags.contains(SymbolFlags::ABSOLUTE))
            && let Some(segment) = self.segments.get(defined.index as usize)
        {
            let start = segment.bytes.start + defined.offset as usize;
            return Symbol::Data(start..start + defined.size as usize);
        }
        Symbol::Other
    }

    fn within(&self, bytes: &Range<usize>) -> impl Iterator<Item = &Symbol> {
        let relocations = self.relocations.range((bytes.start, 0)..(bytes.end, 0));
        relocations.filter_map(|(_, symbol)| self.symbols.get(*symbol))
    }

    /// The indexes of the functions that this code calls, takes the address of, or names in a vtable.
    pub(super) fn callees(&self, code: &Range<usize>) -> impl Iterator<Item = usize> {
        let data = self.within(code).filter_map(|symbol| match symbol {
            Symbol::Data(bytes) => Some(self.within(bytes)),
            _ => None,
        });
        let symbols = self.within(code).chain(data.flatten());
        symbols.filter_map(|symbol| match symbol {
            Symbol::Function(index) => Some(*index),
            _ => None,
        })
    }

    /// Overwrites the data with zeros that this code cannot reach, and returns a data section that puts it back.
    pub(super) fn take_unreachable(
        &self,
        module: &mut [u8],
        code: Vec<Range<usize>>,
    ) -> Result<Vec<u8>> {
        let mut is_late = vec![false; module.len()];
        for symbol in &self.symbols {
            if let Symbol::Data(bytes) = symbol {
                is_late
                    .get_mut(bytes.clone())
                    .context("a symbol is outside the data")?
                    .fill(true);
            }
        }
        let (mut reached, mut next) = (HashSet::new(), code);
        while let Some(bytes) = next.pop() {
            for symbol in self.within(&bytes) {
                if let Symbol::Data(target) = symbol
                    && reached.insert(target)
                {
                    next.push(target.clone());
                }
            }
            // Strings can share their ends, so symbols overlap.
            is_late[bytes].fill(false);
        }
        let mut section = DataSection::new();
        for segment in &self.segments {
            let mut offset = 0;
            for run in is_late[segment.bytes.clone()].chunk_by(bool::eq) {
                if run[0] {
                    let bytes = &mut module[segment.bytes.start + offset..][..run.len()];
                    let address = ConstExpr::i32_const(segment.address + i32::try_from(offset)?);
                    section.active(0, &address, bytes.iter().copied());
                    bytes.fill(0);
                }
                offset += run.len();
            }
        }
        let mut encoded = Vec::new();
        section.append_to(&mut encoded);
        Ok(encoded)
    }
}

fn segment(data: &Data<'_>) -> Result<Segment> {
    if let DataKind::Active { offset_expr, .. } = &data.kind
        && let Operator::I32Const { value } = offset_expr.get_operators_reader().read()?
    {
        let end = usize::try_from(data.range.end)?;
        return Ok(Segment {
            address: value,
            bytes: end - data.data.len()..end,
        });
    }
    bail!("a data segment has no fixed address")
}
