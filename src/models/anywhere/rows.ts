// Encodes a row as a feature vector, using the schema saved with the model. A cell means the same as in
// a file: src/data/table/plan.ts gives the kernels the same rules.
import { configError, SystemError } from '../../base/errors.ts';
import { readerOf, type Read } from '../../data/cells/read.ts';
import { trimmed } from '../../data/cells/western.ts';
import { isMissing } from '../../data/missing.ts';
import { plainText, type Cell } from '../../data/open/tables/cells.ts';
import { spellingsOf } from '../../data/table/codes.ts';
import { folded } from '../../data/table/rewritten-names.ts';
import {
  cellName,
  decimalOf,
  type CategoryColumn,
  type CodeColumn,
  type FeatureColumn,
  type NumberColumn,
  type Schema,
} from '../../engine/dataset/schema.ts';
import { cellOf, hasCell, namesIn, type Row } from './cells.ts';
import { openWords } from './words.ts';
import { subtractOffset } from '../../data/cells/numbers.ts';

/** Encodes a cell into the feature vector `x`. `since`: the start date, if the feature is a date difference. */
type Write = (cell: Cell, x: Float32Array, since: Cell) => void;

type NumericColumn = NumberColumn | CodeColumn;

type Texts = {
  /** Converts a cell to the trimmed text that a file parser would see. */
  readonly textOf: (cell: Cell) => string;
  readonly codes: ReadonlySet<string>;
};

function numberWriter(feature: NumericColumn, schema: Schema, { textOf, codes }: Texts): Write {
  const { kind, name, to, missing, part } = feature;
  const mean = ('mean' in feature ? feature.mean : undefined) ?? NaN;
  const { offset } = feature as NumberColumn;
  const read = readerOf(feature, schema);
  const other = part?.of === 'days' && schema.features.find((own) => own.name === part.since);
  const readSince = other ? readerOf(other as NumberColumn, schema) : read;
  const isPlain = kind === 'number' && part === undefined && schema.missingValues === undefined;
  const valueOf = (cell: Cell, read: Read) => {
    const text = textOf(cell);
    const isGap = text === '' || codes.has(text) || (part !== undefined && isMissing(text));
    return isGap ? NaN : read(text);
  };
  return (cell, x, since) => {
    let value = Number(cell);
    if (!isPlain || typeof cell !== 'number' || !Number.isFinite(cell)) {
      value = valueOf(cell, read) - (other ? valueOf(since, readSince) : 0);
    }
    if (offset !== undefined) value = subtractOffset(value, offset, textOf(cell));
    const isFilled = !Number.isNaN(value);
    x[to] = isFilled ? value : mean;
    if (!isFilled && missing !== undefined) x[missing] = 1;
    if (Math.abs(x[to]) === Infinity) {
      const rule = `row.${name} is beyond the range of 32-bit floats`;
      throw new SystemError('ERR_DATA', `${rule}, got ${String(cell)}`);
    }
  };
}

function categoryWriter(
  { categories, to, missing }: CategoryColumn,
  _: Schema,
  { textOf, codes }: Texts,
): Write {
  const places = new Map(categories.map((text, i) => [text, codes.has(text) ? missing : to + i]));
  return (cell, x) => {
    let place = places.get(cell as string);
    if (place === undefined) {
      const text = textOf(cell);
      place = places.get(text) ?? (isMissing(text) || codes.has(text) ? missing : undefined);
    }
    if (place !== undefined) x[place] = 1;
  };
}

/** One-hot encodes a part of a date. */
function partWriter(feature: CategoryColumn, schema: Schema, { textOf }: Texts): Write {
  const read = readerOf(feature, schema);
  return (cell, x) => {
    const value = read(textOf(cell));
    if (!Number.isNaN(value)) x[feature.to + value] = 1;
  };
}

function writerOf(feature: FeatureColumn, schema: Schema): Write {
  const decimal = decimalOf(feature, schema);
  const codes = new Set(schema.missingValues?.flatMap(spellingsOf));
  const texts = { codes, textOf: (cell: Cell) => trimmed(plainText(cell, decimal)) };
  if (feature.kind === 'category') {
    return (feature.part ? partWriter : categoryWriter)(feature, schema, texts);
  }
  if (feature.kind !== 'words') return numberWriter(feature, schema, texts);
  const write = openWords(feature);
  return (cell, x) => write(texts.textOf(cell), x);
}

export function openRows(schema: Schema, columns: number): (row: Row) => Float32Array {
  const { features, rewritten } = schema;
  const writers = features.map((feature) => writerOf(feature, schema));
  const own = features.map(cellName);
  const since = features.map(({ part }) => (part?.of === 'days' ? part.since : undefined));
  return (row) => {
    const names = rewritten ? namesIn(row, schema) : own;
    const x = new Float32Array(columns);
    for (let i = 0; i < writers.length; i++) {
      const name = names[i]!;
      let cell = cellOf(row, name, 'row');
      if (cell === undefined && !hasCell(row, name)) {
        // Fall back to a key that differs only in case and spaces, as the file readers do.
        const like = Object.keys(row).filter((other) => folded(other) === folded(name));
        if (like.length === 1) cell = cellOf(row, like[0]!, 'row');
        else if (features[i]!.aside !== true) {
          const rule = `the row must have "${name}" (null: it is missing)`;
          throw configError(rule, Object.keys(row).slice(0, 20).join());
        }
      }
      const other = since[i];
      writers[i]!(cell, x, other === undefined ? undefined : cellOf(row, other, 'row'));
    }
    return x;
  };
}
