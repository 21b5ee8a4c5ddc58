// Finds the columns of a model in a later file: by name, or by position if the model or the file has no names.
// Columns with the same name are told apart by their order:
//
//   trained on   score, group, score, final        score 1, score 2
//   a file has   final, score, score               the same two, with a warning: their order may have changed
//                score, group, final               ERR_DATA: it is unclear which score this is
import { SystemError } from '../../base/errors.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
import { findRewritten } from './rewritten-names.ts';
import { uniqueBySourceColumn, type Schema } from '../../engine/dataset/schema.ts';
import { listSchemaColumns } from './targets.ts';
import { listSavedColumns, type SavedColumn } from './saved-columns.ts';
import { findIndices, groupBy, formatTruncatedList } from '../../base/lists.ts';
import { findSourceLine } from '../convert/record-lines.ts';
import { foldName } from '../../base/column-names.ts';

/** Groups the field indices of a file by their names, normalized with `key`. */
const groupFields = (names: readonly string[], key: (name: string) => string) =>
  groupBy(names.keys(), (field) => key(names[field]!));

const formatHeadingCount = (heading: string, count: number) => {
  const columns = count === 1 ? '1 column' : `${count} columns`;
  return heading === '' ? `${columns} without a name` : `${columns} named ${quoteExcerpt(heading)}`;
};

/** Matches same-named columns by their order; undefined if we cannot tell which of them the file has. */
function matchDuplicates(duplicates: readonly SavedColumn[], fileFields: readonly number[]) {
  const inOrder = (columns: readonly SavedColumn[]) =>
    new Map(columns.map((column, i) => [column, fileFields[i] ?? -1] as const));
  const needed = duplicates.filter(({ role }) => role === 'needed');
  if (fileFields.length === duplicates.length || needed.length === 0)
    return { fields: inOrder(duplicates) };
  const [{ heading } = { heading: '' }] = duplicates;
  const had = `the training data had ${formatHeadingCount(heading, duplicates.length)}`;
  if (fileFields.length === needed.length) {
    const warning = `${had}, this file has ${fileFields.length}: assuming they are the ones that the model was trained on`;
    return { fields: inOrder(needed), warning };
  }
  if (fileFields.length < duplicates.length || heading === '') return undefined;
  const warning = `${had}, this file has ${fileFields.length}: the first ${duplicates.length === 1 ? 'is' : 'are'} used`;
  return { fields: inOrder(duplicates), warning };
}

function missingColumnError(
  { path, dataLine }: Probe,
  { names }: CsvShape,
  rule: string,
): SystemError {
  return positionedError(
    path,
    Math.max(dataLine - 1, 1),
    1,
    rule,
    quoteExcerpt(formatTruncatedList(names, 12)),
  );
}

/** Maps each column's position in the training data to its field in this file. */
function matchByName(probe: Probe, shape: CsvShape, known: readonly SavedColumn[]) {
  const exact = new Map(shape.names.map((name, field) => [name, field]));
  const byFoldedName = groupFields(shape.names, foldName);
  const byHeading = groupFields(shape.headings, (heading) => heading);
  const groups = groupBy(known, ({ heading }) => heading);
  const names = new Set(known.map(({ name }) => name));
  const fields = new Map<number, number>();
  const warnings: string[] = [];
  for (const [heading, columns] of groups) {
    const fileFields = byHeading.get(heading) ?? [];
    // Another program, such as pandas, may already have numbered the duplicate names.
    const areNamed =
      heading !== '' &&
      columns.every(({ name }) => exact.has(name)) &&
      fileFields.every((field) => names.has(shape.names[field] ?? ''));
    if (!areNamed && fileFields.length > 0 && (columns.length > 1 || fileFields.length > 1)) {
      const paired = matchDuplicates(columns, fileFields);
      if (paired === undefined) {
        const rule = `the model was trained on ${formatHeadingCount(heading, columns.length)}, this file has ${fileFields.length}`;
        throw missingColumnError(probe, shape, `${rule}: give them unique names in both files`);
      }
      for (const [{ at }, field] of paired.fields) fields.set(at, field);
      if (paired.warning !== undefined) warnings.push(`${probe.path}: ${paired.warning}`);
      continue;
    }
    for (const { name, at } of columns) {
      const [first = -1, second] = byFoldedName.get(foldName(name)) ?? [];
      fields.set(at, exact.get(name) ?? (second === undefined ? first : -1));
    }
  }
  return { fields, doubts: warnings };
}

/** Warns if there are same-named columns and the column order differs from the training data. */
function warnOfOrderChange(
  { path }: Probe,
  known: readonly SavedColumn[],
  fields: ReadonlyMap<number, number>,
): string | undefined {
  const headings = known.filter(({ role }) => role !== 'out').map(({ heading }) => heading);
  const seen = new Set<string>();
  const equal = headings.find((heading) => seen.size === seen.add(heading).size);
  if (equal === undefined) return undefined;
  const matched = known.map(({ at }) => fields.get(at) ?? -1).filter((field) => field >= 0);
  if (matched.every((field, i) => i === 0 || field > (matched[i - 1] ?? -1))) return undefined;
  const which = equal === '' ? 'columns without a name' : `columns named ${quoteExcerpt(equal)}`;
  const rule = 'its columns are in a different order than in the training data';
  return `${path}: ${rule}; ${which} are matched by position`;
}

/** Matches columns whose names an imported model's library has rewritten. @throws ERR_DATA if ambiguous */
function addRewritten(
  probe: Probe,
  shape: CsvShape,
  {
    known,
    fields,
  }: { readonly known: readonly SavedColumn[]; readonly fields: Map<number, number> },
): void {
  const columns = known.map(({ name }) => name);
  const matched = known.map(({ at }) => fields.get(at) ?? -1);
  const { positions, warning } = findRewritten(columns, shape.names, matched);
  if (warning !== undefined) {
    throw missingColumnError(probe, shape, `${warning}; rename it to match the model`);
  }
  for (const [i, { at }] of known.entries()) fields.set(at, positions[i]!);
}

function matchNames(probe: Probe, shape: CsvShape, schema: Schema) {
  const known = listSavedColumns(schema);
  const { fields, doubts: warnings } = matchByName(probe, shape, known);
  if (schema.rewritten) addRewritten(probe, shape, { known, fields });
  const lacking = known
    .filter(({ role, at }) => role === 'needed' && (fields.get(at) ?? -1) < 0)
    .map(({ name, at }) => (name === '' ? `${at}, which has no name` : quoteExcerpt(name)));
  if (lacking.length > 0) {
    const list = formatTruncatedList(lacking);
    const columns = lacking.length === 1 ? 'column' : 'columns';
    throw missingColumnError(probe, shape, `the model needs ${columns} ${list}`);
  }
  const order = warnOfOrderChange(probe, known, fields);
  const used = new Set(fields.values());
  const extra = findIndices(shape.names, (name, field) => name !== '' && !used.has(field));
  const list = formatTruncatedList(extra.map((field) => shape.names[field]!));
  const ignored = `${probe.path}: ignoring columns that are not in the model: ${list}`;
  return {
    fields: listSchemaColumns(schema).map(({ at }) => fields.get(at) ?? -1),
    label: schema.label === null ? -1 : (fields.get(schema.label.at) ?? -1),
    ignored: schema.leftOut.map(({ at }) => fields.get(at) ?? -1),
    extra,
    notes: extra.length === 0 ? [] : [ignored],
    doubts: order === undefined ? warnings : [...warnings, order],
  };
}

/**
 * Finds the columns of a model in a file: by name, or by position if the model or the file has no names. `fields` has
 * the field of each feature, then of each target; −1 for an absent column that only training needs. `label` is −1 if
 * the file has no label. `ignored` has the field of each column that is left out, and `extra` the named fields that are new.
 */
export function matchSchema(probe: Probe, schema: Schema): ReturnType<typeof matchNames> {
  const shape = probe.shape as CsvShape;
  if (schema.named && shape.hasHeader) return matchNames(probe, shape, schema);
  const { features, label, targets = [] } = schema;
  const unnamed = `${probe.path} has no header: its columns are matched by position`;
  const notes = schema.named ? [unnamed] : [];
  const extra = shape.fields - schema.fields;
  if (extra >= 0) {
    const more = `${probe.path}: ${extra} more ${extra === 1 ? 'column than' : 'columns than'} the training data had: ignored`;
    // If the label was the last column in training, assume that it is last here too.
    const isLast = label !== null && label.at === schema.fields - 1;
    return {
      fields: listSchemaColumns(schema).map(({ at }) => at),
      label: isLast ? shape.fields - 1 : (label?.at ?? -1),
      ignored: schema.leftOut.map(({ at }) => at),
      extra: [],
      notes: extra > 0 ? [...notes, more] : notes,
      doubts: [],
    };
  }
  const sourceColumns = uniqueBySourceColumn(features);
  const needed = sourceColumns.filter(({ aside }) => aside !== true);
  // The file may lack only the label, or have only the features, or only the columns that predictions need.
  const among = [sourceColumns, needed].find(({ length }) => length === shape.fields);
  const unlabelled = {
    label: -1,
    ignored: schema.leftOut.map(() => -1),
    extra: [],
    notes,
    doubts: [],
  };
  if (label !== null && extra === -1) {
    const fields = features.map(({ at }) => (at > label.at ? at - 1 : at));
    return { fields, ...unlabelled };
  }
  if (among !== undefined) {
    const fields = features.map(({ at }) => among.findIndex((column) => column.at === at));
    return { fields: [...fields, ...targets.map(() => -1)], ...unlabelled };
  }
  const sizes = `${schema.fields} columns, or ${schema.fields - 1} without the label`;
  const rule = `the model was trained on ${sizes}`;
  const actual = `${shape.fields} column${shape.fields === 1 ? '' : 's'}`;
  throw positionedError(probe.path, findSourceLine(probe, probe.dataLine), 1, rule, actual);
}
