// Finds the columns of a model in a later file: by name, or by position if the model or the file has no names.
// Columns with the same name are told apart by their order:
//
//   trained on   score, group, score, final        score 1, score 2
//   a file has   final, score, score               the same two, with a doubt: their order may have changed
//                score, group, final               ERR_DATA: it is unclear which score this is
import { SystemError } from '../../base/errors.ts';
import { quoted, errorAt } from '../parse/codes.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
import { findRewritten, folded } from './rewritten-names.ts';
import { ownColumns, type ColumnPlace, type Schema } from '../../engine/dataset/schema.ts';
import { allColumns } from './targets.ts';
import { distinctNames } from '../probe/csv.ts';
import { groupsOf, someOf } from '../../base/lists.ts';

/** Groups the field indices of a file by their names, normalized with `key`. */
const fieldsBy = (names: readonly string[], key: (name: string) => string) =>
  groupsOf(names.keys(), (field) => key(names[field]!));

type Known = {
  readonly name: string;
  readonly heading: string;
  readonly at: number;
  readonly role: 'needed' | 'aside' | 'label' | 'out';
};

/** All columns of the training data, in order. Duplicate names, which a schema may have, are made unique. */
function columnsOf({ features, leftOut, label, targets = [] }: Schema): readonly Known[] {
  const as = (role: Known['role'], { name, heading = name, at }: ColumnPlace) => {
    return { name, heading, at, role };
  };
  const all = [
    ...ownColumns(features).map(({ part, aside, ...feature }) => {
      const own = part === undefined ? feature : { ...feature, name: part.column };
      return as(aside === true ? 'aside' : 'needed', own);
    }),
    ...leftOut.map((column) => as('out', column)),
    ...targets.map((column) => as('aside', column)),
    ...(label === null ? [] : [as('label', label)]),
  ].sort((a, b) => a.at - b.at);
  const names = distinctNames(all.map(({ name }) => name));
  return all.map((column, i) => ({ ...column, name: names[i] ?? column.name }));
}

const headed = (heading: string, count: number) => {
  const columns = count === 1 ? '1 column' : `${count} columns`;
  return heading === '' ? `${columns} without a name` : `${columns} named ${quoted(heading)}`;
};

/** Matches same-named columns by their order; undefined if we cannot tell which of them the file has. */
function pairEquals(equals: readonly Known[], own: readonly number[]) {
  const inOrder = (columns: readonly Known[]) =>
    new Map(columns.map((column, i) => [column, own[i] ?? -1] as const));
  const needed = equals.filter(({ role }) => role === 'needed');
  if (own.length === equals.length || needed.length === 0) return { fields: inOrder(equals) };
  const [{ heading } = { heading: '' }] = equals;
  const had = `the training data had ${headed(heading, equals.length)}`;
  if (own.length === needed.length) {
    const doubt = `${had}, this file has ${own.length}: assuming they are the ones that the model was trained on`;
    return { fields: inOrder(needed), doubt };
  }
  if (own.length < equals.length || heading === '') return undefined;
  const doubt = `${had}, this file has ${own.length}: the first ${equals.length === 1 ? 'is' : 'are'} taken`;
  return { fields: inOrder(equals), doubt };
}

function lackingError({ path, dataLine }: Probe, { names }: CsvShape, rule: string): SystemError {
  return errorAt(path, Math.max(dataLine - 1, 1), 1, rule, quoted(someOf(names, 12)));
}

/** Maps each column's position in the training data to its field in this file. */
function findKnown(probe: Probe, shape: CsvShape, known: readonly Known[]) {
  const exact = new Map(shape.names.map((name, field) => [name, field]));
  const like = fieldsBy(shape.names, folded);
  const byHeading = fieldsBy(shape.headings, (heading) => heading);
  const groups = groupsOf(known, ({ heading }) => heading);
  const names = new Set(known.map(({ name }) => name));
  const fields = new Map<number, number>();
  const doubts: string[] = [];
  for (const [heading, columns] of groups) {
    const own = byHeading.get(heading) ?? [];
    // Another program, such as pandas, may already have numbered the duplicate names.
    const areNamed =
      heading !== '' &&
      columns.every(({ name }) => exact.has(name)) &&
      own.every((field) => names.has(shape.names[field] ?? ''));
    if (!areNamed && own.length > 0 && (columns.length > 1 || own.length > 1)) {
      const paired = pairEquals(columns, own);
      if (paired === undefined) {
        const rule = `the model was trained on ${headed(heading, columns.length)}, this file has ${own.length}`;
        throw lackingError(probe, shape, `${rule}: give each a name of its own, in both files`);
      }
      for (const [{ at }, field] of paired.fields) fields.set(at, field);
      if (paired.doubt !== undefined) doubts.push(`${probe.path}: ${paired.doubt}`);
      continue;
    }
    for (const { name, at } of columns) {
      const [first = -1, second] = like.get(folded(name)) ?? [];
      fields.set(at, exact.get(name) ?? (second === undefined ? first : -1));
    }
  }
  return { fields, doubts };
}

/** Warns if there are same-named columns and the column order differs from the training data. */
function orderDoubt(
  { path }: Probe,
  known: readonly Known[],
  fields: ReadonlyMap<number, number>,
): string | undefined {
  const headings = known.filter(({ role }) => role !== 'out').map(({ heading }) => heading);
  const met = new Set<string>();
  const equal = headings.find((heading) => met.size === met.add(heading).size);
  if (equal === undefined) return undefined;
  const found = known.map(({ at }) => fields.get(at) ?? -1).filter((field) => field >= 0);
  if (found.every((field, i) => i === 0 || field > (found[i - 1] ?? -1))) return undefined;
  const which = equal === '' ? 'columns without a name' : `columns named ${quoted(equal)}`;
  const rule = 'its columns have another order than in the training data';
  return `${path}: ${rule}; ${which} are taken in the order in which they stand`;
}

/** Matches columns whose names an imported model's library has rewritten. @throws ERR_DATA if ambiguous */
function addRewritten(
  probe: Probe,
  shape: CsvShape,
  { known, fields }: { readonly known: readonly Known[]; readonly fields: Map<number, number> },
): void {
  const columns = known.map(({ name }) => name);
  const found = known.map(({ at }) => fields.get(at) ?? -1);
  const { places, doubt } = findRewritten(columns, shape.names, found);
  if (doubt !== undefined) {
    throw lackingError(probe, shape, `${doubt}; name it as the model does`);
  }
  for (const [i, { at }] of known.entries()) fields.set(at, places[i]!);
}

function matchNames(probe: Probe, shape: CsvShape, schema: Schema) {
  const known = columnsOf(schema);
  const { fields, doubts } = findKnown(probe, shape, known);
  if (schema.rewritten) addRewritten(probe, shape, { known, fields });
  const lacking = known
    .filter(({ role, at }) => role === 'needed' && (fields.get(at) ?? -1) < 0)
    .map(({ name, at }) => (name === '' ? `${at}, which has no name` : quoted(name)));
  if (lacking.length > 0) {
    const some = someOf(lacking);
    const columns = lacking.length === 1 ? 'column' : 'columns';
    throw lackingError(probe, shape, `the model needs ${columns} ${some}`);
  }
  const order = orderDoubt(probe, known, fields);
  const used = new Set(fields.values());
  const extra = shape.names.filter((name, field) => name !== '' && !used.has(field));
  const some = someOf(extra);
  const ignored = `${probe.path}: columns that the model does not know are ignored: ${some}`;
  return {
    fields: allColumns(schema).map(({ at }) => fields.get(at) ?? -1),
    label: schema.label === null ? -1 : (fields.get(schema.label.at) ?? -1),
    notes: extra.length === 0 ? [] : [ignored],
    doubts: order === undefined ? doubts : [...doubts, order],
  };
}

/**
 * Finds the columns of a model in a file: by name, or by position if the model or the file has no names. `fields` has
 * the field of each feature, then of each target; −1 for an absent column that only training needs. `label` is −1 if
 * the file has no label.
 */
export function matchSchema(probe: Probe, schema: Schema): ReturnType<typeof matchNames> {
  const shape = probe.shape as CsvShape;
  if (schema.named && shape.hasHeader) return matchNames(probe, shape, schema);
  const { features, label, targets = [] } = schema;
  const unnamed = `${probe.path} has no line of names: its columns are taken in the order of the training data`;
  const notes = schema.named ? [unnamed] : [];
  const extra = shape.fields - schema.fields;
  if (extra >= 0) {
    const more = `${probe.path}: ${extra} more ${extra === 1 ? 'column than' : 'columns than'} the training data had: ignored`;
    // If the label was the last column in training, assume that it is last here too.
    const isLast = label !== null && label.at === schema.fields - 1;
    return {
      fields: allColumns(schema).map(({ at }) => at),
      label: isLast ? shape.fields - 1 : (label?.at ?? -1),
      notes: extra > 0 ? [...notes, more] : notes,
      doubts: [],
    };
  }
  const own = ownColumns(features);
  const needed = own.filter(({ aside }) => aside !== true);
  // The file may lack only the label, or have only the features, or only the columns that predictions need.
  const among = [own, needed].find(({ length }) => length === shape.fields);
  if (label !== null && extra === -1) {
    const fields = features.map(({ at }) => (at > label.at ? at - 1 : at));
    return { fields, label: -1, notes, doubts: [] };
  }
  if (among !== undefined) {
    const fields = features.map(({ at }) => among.findIndex((column) => column.at === at));
    return { fields: [...fields, ...targets.map(() => -1)], label: -1, notes, doubts: [] };
  }
  const sizes = `${schema.fields} columns, or ${schema.fields - 1} without the label`;
  const rule = `the model was trained on ${sizes}`;
  const found = `${shape.fields} column${shape.fields === 1 ? '' : 's'}`;
  throw errorAt(probe.path, probe.dataLine, 1, rule, found);
}
