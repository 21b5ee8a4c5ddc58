// Records the unreadable cells of a training set, and refuses those of later rows: see ../cells/unreadable.ts.
import { sumBy } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import {
  sourceColumnName,
  type FeatureColumn,
  type NumberColumn,
  type Schema,
} from '../../engine/dataset/schema.ts';
import { createCellParser } from '../cells/parser.ts';
import {
  describeReadable,
  hashStrays,
  isKnownMissing,
  isMissingWord,
  knowsStrays,
  mergeStrays,
  parsesCells,
} from '../cells/unreadable.ts';
import { isForTraining, type SamplesOptions } from '../load/sample-options.ts';
import { positionedError, quoteExcerpt } from '../parse/codes.ts';
import type { Probes } from '../probe/shapes.ts';
import type { ColumnStats } from './column-stats.ts';
import type { TableSchemaPlan } from './infer-schema.ts';
import { formatColumnName } from './names.ts';
import type { FeatureTally, LocatedText } from './warnings.ts';

/** A table's plan, and the tally of each feature in its mapping. */
type ReadTable = TableSchemaPlan & { readonly cells: readonly FeatureTally[] };

/** With fewer, the cells of a column may all be strays by chance. */
const MIN_CELLS = 10;

const nameColumn = (feature: FeatureColumn) =>
  formatColumnName({ name: sourceColumnName(feature), at: feature.at });

/** The unreadable texts of each feature, without those of totals and notes. */
function listUnreadable({ schema, cells }: ReadTable, probes: Probes) {
  const notData = new Set(probes.flatMap(({ tidying }) => tidying?.summaryCells ?? []));
  return cells.flatMap(({ feature, count, unread }) => {
    const isTarget = schema.targets?.some(({ at }) => at === feature.at) === true;
    if (unread === undefined || !parsesCells(feature) || isTarget) return [];
    const texts = unread.texts.filter(({ text }) => !notData.has(text));
    return [{ feature, readable: count, texts }];
  });
}

function unreadableError(feature: NumberColumn, { path, line, text }: LocatedText) {
  const rule = `${nameColumn(feature)} must be ${describeReadable(feature)}, or empty`;
  return positionedError(path, line, 1, rule, quoteExcerpt(text));
}

/**
 * Rows that are scored or trained on may have new strays, as a training set may, unless these are most of a column.
 * invalid-rows.ts checks rows to predict. @throws ERR_DATA
 */
export function checkUnreadable(table: ReadTable, probes: Probes, options: SamplesOptions): void {
  const allowsNone = options.table?.missing === 'error' && !options.imputesUnreadable;
  for (const { feature, readable, texts } of listUnreadable(table, probes)) {
    const [first] = texts;
    if (first && isForTraining(options) && allowsNone) {
      const rule = msg`${nameColumn(feature)} must be ${describeReadable(feature)}, as --missing error allows no missing value`;
      throw positionedError(first.path, first.line, 1, rule, quoteExcerpt(first.text));
    }
    if (options.like === undefined || !knowsStrays(table.schema, feature)) continue;
    const unknown = texts.filter(({ text }) => !isKnownMissing(feature, text));
    const count = sumBy(unknown, ({ cells }) => cells);
    const isMost = count >= MIN_CELLS && count > readable && feature.strays === undefined;
    if (unknown[0] && isMost) throw unreadableError(feature, unknown[0]);
  }
}

const countUnparsed = (column: ColumnStats | undefined) =>
  column === undefined ? 0 : column.unread + column.otherUnits;

/** The unreadable texts that only a profile has seen: `all` is that of all rows, and `used` that of the encoded ones. */
function findSkippedStrays(
  feature: NumberColumn,
  schema: Schema,
  { all, used }: { readonly all: ColumnStats; readonly used: ColumnStats | undefined },
): readonly string[] | 'any' {
  // A profile does not list plain numbers, which are strays among dates, for example.
  const needsTexts = (feature.kind !== 'number' || feature.part) && all.others > all.numbers;
  if (needsTexts && all.numbers > (used?.numbers ?? 0)) return 'any';
  const read = createCellParser(feature, schema);
  const texts = [...all.texts].filter(
    ([text, cells]) => cells !== used?.texts.get(text) && Number.isNaN(read(text)),
  );
  const listed = sumBy(texts, ([text, cells]) => cells - (used?.texts.get(text) ?? 0));
  if (all.many && countUnparsed(all) - countUnparsed(used) > listed) return 'any';
  return texts.map(([text]) => text);
}

/** Adds the strays of the rows to a fitted schema. `allColumns`: the profile with the rows that training has skipped. */
export function addStrays(
  schema: Schema,
  table: ReadTable,
  {
    probes,
    allColumns,
  }: { readonly probes: Probes; readonly allColumns?: readonly ColumnStats[] | undefined },
): Schema {
  const found = new Map(
    listUnreadable(table, probes).map(({ feature, texts }) => [feature.to, texts]),
  );
  if (found.size === 0 && allColumns === undefined) return schema;
  const fields = new Map(table.mapping.features.map(({ feature, field }) => [feature.to, field]));
  const features = schema.features.map((feature) => {
    if (!parsesCells(feature)) return feature;
    const field = fields.get(feature.to) ?? -1;
    const [all, used] = [allColumns?.[field], table.columns?.[field]];
    const skipped = all ? findSkippedStrays(feature, schema, { all, used }) : [];
    if (skipped === 'any') return { ...feature, strays: skipped };
    const texts = [...(found.get(feature.to) ?? []).map(({ text }) => text), ...skipped];
    const unknown = texts.filter((text) => !isMissingWord(feature, text));
    const strays = mergeStrays([feature.strays, hashStrays(unknown)]);
    return strays === undefined ? feature : { ...feature, strays };
  });
  return { ...schema, features };
}
