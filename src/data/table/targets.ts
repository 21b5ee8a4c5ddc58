// Multiple targets: --label price,rent. They are read as extra columns after the features, and then moved out:
//
//     file     price  age  city  rent        rows in memory    age  city=Oslo  city=Rome │ price  rent
//                                                              └──── features ────────┘   └ targets ┘
//
// Files that are read later may lack some of the targets.
import { limits } from '../../base/limits.ts';
import { throwConfigError, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { unknownClassTarget } from '../../base/unknown-classes.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { SampleBlock, Samples, Target } from '../../engine/dataset/dataset.ts';
import { classNames } from '../load/classes.ts';
import type { PreviewedSize, SizePreview } from '../load/size-preview.ts';
import { isNumber } from '../probe/cells.ts';
import type { ColumnStats } from './column-stats.ts';
import { findColumn, type NamedColumn } from './find-columns.ts';
import { formatColumnName } from './names.ts';
import { inferNumberType } from './numbers.ts';
import {
  toColumnRef,
  featureWidth,
  type FeatureColumn,
  type Schema,
  type TargetColumn,
} from '../../engine/dataset/schema.ts';
import type { LoadedSamples, SamplesOptions, InferTargetKind } from '../load/sample-options.ts';
import { transformBlocks } from '../../engine/dataset/rows/file-blocks.ts';
import type { TableLocale } from './column-type.ts';
import { allocateExactLabels, readExactLabels } from '../exact-labels.ts';
import { sumBy } from '../../base/lists.ts';
import { sliceSamples } from '../../engine/dataset/rows/slice.ts';
import { foldName, matchColumns } from '../../base/column-names.ts';
import { mergeAnswers } from '../cells/answers.ts';
import { booleanWords } from '../../base/booleans.ts';

/** Field indices of the targets, in the order they are named; empty for a single target. @throws ERR_CONFIG */
export function findTargetFields(
  columns: readonly NamedColumn[],
  { label = 'last', several = false }: Pick<SamplesOptions, 'label' | 'several'>,
): readonly number[] {
  if (several === false) return [];
  const isOne = matchColumns(columns, label).length > 0;
  const listed = isOne ? [] : label.split(',').map((name) => name.trim());
  const names = several === true ? listed : several;
  if (names.length < 2) return [];
  const fields = names.map((name) => findColumn(columns, name, 'label'));
  const twice = names.find((_, i) => fields.indexOf(fields[i]!) < i);
  if (twice === undefined) return fields;
  throw new SystemError('ERR_CONFIG', msg`--label names a column twice: ${twice}`);
}

/** @throws ERR_CONFIG if `label` names columns that the model does not predict */
export function checkTargets(
  targets: readonly TargetColumn[],
  columns: readonly NamedColumn[],
  label: string,
): void {
  if (label === 'last') return;
  const known = targets.map(({ name, at }) => (name === '' ? String(at) : name));
  const named = findTargetFields(columns, { label, several: true }).map(
    (at) => columns[at]!.name || String(at),
  );
  if (named.length > 0 && named.every((name) => known.map(foldName).includes(foldName(name))))
    return;
  const rule = msg`--label must name targets of the model, ${known.join(',')}`;
  throwConfigError(
    msg`${rule}; got "${label}"\nthe targets are found automatically: remove --label`,
  );
}

export type TargetProfiles = {
  /** Two profiles of one target column: `column` describes its numbers, and `listed` has all its distinct texts. */
  readonly column: ColumnStats;
  readonly listed: ColumnStats;
  /** The second class of a constant target. */
  readonly borrowed?: string | undefined;
};

/** True if the classes are numbers that stay distinct as f32. They are then read as numbers, so 1 equals 1.0. */
function areNumbers(classes: readonly string[]): boolean {
  return (
    classes.every(isNumber) &&
    new Set(classes.map((name) => Math.fround(Number(name)))).size === classes.length
  );
}

/** @throws ERR_DATA if a numeric target contains texts, or if there are too many classes */
export function inferTarget(
  { column, listed, borrowed }: TargetProfiles,
  to: number,
  {
    locale,
    inferTargetKind,
    keepsLabelTexts,
  }: Pick<SamplesOptions, 'keepsLabelTexts'> & {
    readonly locale: TableLocale;
    readonly inferTargetKind: InferTargetKind;
  },
): TargetColumn {
  const position = { ...toColumnRef(column), to };
  const decision = listed.many
    ? { kind: 'number' as const, why: 'there are too many distinct values for classification' }
    : inferTargetKind(column.name, listed.texts);
  const why = decision.why === '' ? {} : { why: decision.why };
  const texts = [...listed.texts.keys(), ...(borrowed ? [borrowed] : [])];
  // The kernel knows only the usual spellings of yes and no.
  const isMergeable = texts.every(
    (text) => booleanWords.has(text) || !booleanWords.has(text.toLowerCase()),
  );
  const classes = classNames(
    new Set(isMergeable && !keepsLabelTexts ? mergeAnswers(texts) : texts),
  );
  const isClass = decision.kind === 'class';
  if (isClass && listed.many) {
    const rule = `${formatColumnName(column)} has more than ${limits.categoriesMax} classes`;
    throw new SystemError('ERR_DATA', msg`${rule}; for a numeric target, use --task regression`);
  }
  if (isClass && !areNumbers(classes))
    return { kind: 'code', ...position, categories: classes, ...why };
  const type = inferNumberType(column, locale, {})?.type;
  if (type?.kind === 'number') {
    const { form } = type;
    return { kind: 'number', ...position, form, ...(isClass && { categories: classes }), ...why };
  }
  const rule = `the regression target ${formatColumnName(column)} has strings`;
  throw new SystemError(
    'ERR_DATA',
    msg`${rule}; for a categorical target, use --task classification`,
  );
}

export const listSchemaColumns = ({ features, targets = [] }: Schema): readonly FeatureColumn[] => [
  ...features,
  ...targets,
];

export const countFeatureColumns = ({ features }: Pick<Schema, 'features'>): number =>
  features.reduce((sum, feature) => sum + featureWidth(feature), 0);

/** Returns a function that maps a target's cell to its class index. Numeric targets pass unchanged. */
function createConverter({ kind, categories }: TargetColumn): (cell: number) => number {
  if (categories === undefined) return (cell) => cell;
  // The parser does not keep the texts of unknown categories, so they are one class.
  const unknown = unknownClassTarget(0);
  if (kind === 'code') return (cell) => (Number.isNaN(cell) ? unknown : cell);
  const indices = new Map(categories.map((name, k) => [Math.fround(Number(name)), k]));
  return (cell) => indices.get(cell) ?? unknown;
}

/** Removes columns `first` and above from a block, and passes their cells to `put`. Sparse zeros are skipped. */
function takeCells(
  { i32, f32, u8 }: Arena,
  { storage, stride }: Samples,
  { first, last }: { readonly first: number; readonly last: number },
  block: SampleBlock,
  put: (row: number, target: number, cell: number) => void,
): SampleBlock {
  if (storage !== 'csr') {
    const cells = storage === 'u8' ? u8 : f32;
    const x = block.x / cells.BYTES_PER_ELEMENT;
    for (let row = 0; row < block.rows; row++) {
      const from = x + row * stride;
      for (let j = first; j < last; j++) put(row, j - first, cells[from + j]!);
      cells.fill(0, from + first, from + last);
    }
    return block;
  }
  const [starts, index, value] = [block.rowStart / 4, block.index / 4, block.value / 4];
  let [from, to] = [i32[starts]!, i32[starts]!];
  for (let row = 0; row < block.rows; row++) {
    const end = i32[starts + row + 1]!;
    for (; from < end; from++) {
      const j = i32[index + from]!;
      if (j >= first) put(row, j - first, f32[value + from]!);
      else {
        i32[index + to] = j;
        f32[value + to] = f32[value + from]!;
        to += 1;
      }
    }
    i32[starts + row + 1] = to;
  }
  return { ...block, nonzeros: to - i32[starts]! };
}

type ParsedTargets = {
  readonly targets: readonly TargetColumn[];
  /** The fields that the file has. */
  readonly present: ReadonlySet<number>;
  /** The blocks with this host's rows, untrimmed. Their `exact` has an array for each target. */
  readonly parsed: Pick<Samples, 'first' | 'blocks'>;
};

/** The f64 values of target `t` in this host's rows. */
function readExactTarget(arena: Arena, data: Samples, parsed: ParsedTargets['parsed'], t: number) {
  const blocks = parsed.blocks.map((piece) => ({
    ...piece,
    exact: (piece.exact ?? 0) + t * piece.rows * 8,
  }));
  const range = { first: data.first, last: data.first + sumBy(data.blocks, ({ rows }) => rows) };
  return readExactLabels(arena, {
    ...data,
    blocks: sliceSamples(arena, { ...data, first: parsed.first, blocks }, range),
  });
}

const describeTarget = ({ name, at, categories }: TargetColumn): Omit<Target, 'place'> => ({
  name: name === '' ? String(at) : name,
  at,
  labels: categories === undefined ? 'number' : 'class',
  classes: categories ?? [],
});

/** Shows `preview` the sizes as they will be after `takeTargets`. */
export function previewWithTargets(
  preview: SizePreview,
  columns: readonly TargetColumn[],
): SizePreview {
  const targets = columns.map((column) => ({ ...describeTarget(column), place: 0 }));
  const moveTargets = (size: PreviewedSize): PreviewedSize =>
    size.kind === 'samples'
      ? { ...size, labels: 'none', columns: size.columns - targets.length, targets }
      : size;
  return (estimates) => preview(estimates.map(moveTargets));
}

/** Moves the targets from the last columns into arrays of their own. */
export async function takeTargets(
  arena: Arena,
  data: LoadedSamples,
  { targets, present, parsed }: ParsedTargets,
): Promise<LoadedSamples> {
  const last = data.columns;
  const first = last - targets.length;
  const rows = data.blocks.reduce((sum, block) => sum + block.rows, 0);
  const taken = targets.map((target) => {
    const address = arena.allocate(rows * 4 + 16);
    const isClass = target.categories !== undefined;
    const cells = (isClass ? arena.i32 : arena.f32).subarray(address / 4, address / 4 + rows);
    const convert = createConverter(target);
    cells.fill(convert(0));
    return { place: address, put: (row: number, cell: number) => (cells[row] = convert(cell)) };
  });
  let before = 0;
  const blocks = await transformBlocks(arena, data, (block) => {
    const stripped = takeCells(arena, data, { first, last }, block, (row, t, cell) =>
      taken[t]!.put(before + row, cell),
    );
    before += block.rows;
    return stripped;
  });
  const known = targets.flatMap((target, t): Target[] => {
    if (!present.has(target.at)) return [];
    const { categories: classes, why } = target;
    const exact = classes === undefined && {
      exact: allocateExactLabels(arena, readExactTarget(arena, data, parsed, t)),
    };
    return [
      {
        ...describeTarget(target),
        place: taken[t]!.place,
        ...exact,
        ...(why !== undefined && { why }),
      },
    ];
  });
  const { unlabelled: _, ...rest } = data;
  return {
    ...(known.length > 0 ? rest : data),
    columns: first,
    blocks: blocks.map(({ exact: _exact, ...block }) => block),
    targets: known,
  };
}
