// The columns that a warm start adds to its model: those that earlier rows lacked, or left empty, or were too few to tell from
// identifiers. They get the types that a first training on the batch would give them.
import { attempt } from '../../base/attempt.ts';
import { formatTruncatedList } from '../../base/lists.ts';
import {
  hasLegacyTypes,
  hasRecurringValues,
  type FeatureColumn,
  type IgnoredColumn,
  type Schema,
} from '../../engine/dataset/schema.ts';
import type { SamplesOptions, TableOptions } from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import type { Probe, Probes } from '../probe/shapes.ts';
import type { ColumnStats } from './column-stats.ts';
import { findColumns, listNamedColumns } from './find-columns.ts';
import { inferTable } from './infer-types.ts';
import { matchSchema } from './match.ts';
import { countPresent } from './numbers.ts';
import { fitTableOffsets } from './offsets.ts';
import { buildSchema } from './plan.ts';
import { asCsvShape } from './profile.ts';
import { fitVocabularies } from './vocabularies.ts';

/** Fields of the batch, each with its entry in the saved schema if it has one. */
type Candidates = ReadonlyMap<number, IgnoredColumn | undefined>;

const declaredKinds = ['text', 'tags', 'categorical', 'numeric'] as const;

/** The fields that `names` select. A batch need not have the columns that an option names. */
function findFields(probe: Probe, names: readonly string[] = []): number[] {
  const columns = listNamedColumns(asCsvShape(probe));
  const find = (name: string) => attempt(() => [...findColumns(columns, [name], '')]);
  return names.flatMap((name) => find(name) ?? name.split(',').flatMap((one) => find(one) ?? []));
}

/** The options for a first batch, without the types of the columns that it lacks. Later batches may have them. */
export function omitAbsentColumns(
  session: Session,
  probe: Probe,
  options: SamplesOptions,
): SamplesOptions {
  const { table, like, isIncremental } = options;
  if (table === undefined || like !== undefined || !isIncremental) return options;
  const isAbsent = (name: string) => findFields(probe, [name]).length === 0;
  const lists = declaredKinds.flatMap((kind) =>
    Array.isArray(table[kind]) ? [[kind, table[kind] as readonly string[]] as const] : [],
  );
  const absent = lists.flatMap(([, names]) => names.filter(isAbsent));
  if (absent.length === 0) return options;
  session.notify({
    text: `the first batch has no column ${formatTruncatedList(absent)}`,
    doubt: true,
  });
  const present = lists.map(
    ([kind, names]) => [kind, names.filter((name) => !isAbsent(name))] as const,
  );
  return { ...options, table: { ...table, ...Object.fromEntries(present) } };
}

/** The fields that are not features, and that no option has excluded or given a role. */
export function listCandidates(probe: Probe, schema: Schema, options: SamplesOptions): Candidates {
  const { label = 'last', group = [], rowColumns = {}, table = {} } = options;
  const { ignored, extra } = matchSchema(probe, schema);
  const roles = [label === 'last' ? [] : label, group, Object.values(rowColumns), table.drop ?? []];
  const excluded = new Set(findFields(probe, roles.flat()));
  const only = table.columns && new Set(findFields(probe, table.columns));
  // A file often has more columns than the model's later inputs, so a warm start takes a new one only if an option names it.
  const named = findFields(
    probe,
    [table.columns ?? [], ...declaredKinds.map((kind) => table[kind] ?? [])].flat(),
  );
  // Imported and early models do not list the columns that they have left out.
  const takesAll = options.isIncremental === true && !schema.rewritten && !hasLegacyTypes(schema);
  const unknown = extra.filter((field) => takesAll || named.includes(field));
  const all = [
    ...schema.leftOut.flatMap((column, i) =>
      ['empty', 'identifier', 'text'].includes(column.why) ? [[ignored[i]!, column] as const] : [],
    ),
    ...unknown.map((field) => [field, undefined] as const),
  ];
  return new Map(all.filter(([at]) => at >= 0 && !excluded.has(at) && (only?.has(at) ?? true)));
}

/** The candidates that have values. A column that had too many different ones must show that they recur. */
export const selectFilled = (all: Candidates, columns: readonly ColumnStats[]): Candidates =>
  new Map(
    [...all].filter(([at, saved]) => {
      const { many, numbers, texts } = columns[at]!;
      const cells = countPresent(columns[at]!);
      if (saved === undefined || saved.why === 'empty') return cells > 0;
      return cells > 0 && !many && numbers === 0 && hasRecurringValues(texts.size, cells);
    }),
  );

/** The options of the batch for these fields. A type that it does not give is the one that the first training has declared. */
function declareTypes(probe: Probe, candidates: Candidates, table: TableOptions): TableOptions {
  const given = declaredKinds.map((kind) => new Set(findFields(probe, table[kind])));
  const { names } = asCsvShape(probe);
  const lists = declaredKinds.map((kind) => {
    const fields = [...candidates].filter(
      ([at, saved]) =>
        (declaredKinds.find((_, i) => given[i]!.has(at)) ?? saved?.declaredAs) === kind,
    );
    return [kind, fields.map(([at]) => names[at] || `${at}`)] as const;
  });
  const { drop: _drop, columns: _columns, ...others } = table;
  return { ...others, ...Object.fromEntries(lists) };
}

/** The features of the candidates, at their fields in the batch. */
async function inferFeatures(
  session: Session,
  probes: Probes,
  candidates: Candidates,
  options: SamplesOptions,
): Promise<readonly FeatureColumn[]> {
  const [probe] = probes;
  const table = declareTypes(probe, candidates, options.table ?? {});
  const training = { ...options, table, like: undefined, label: 'last', labels: 'none' as const };
  const inferred = await inferTable(session, probes, training);
  const judged = new Map([...inferred.judged].filter(([at]) => candidates.has(at)));
  const late = { ...inferred, judged };
  const { words } = await fitVocabularies(session, probes, late, { table, isIncremental: true });
  if ([...judged.values()].every(({ kind }) => kind === 'out')) return [];
  const { roles } = inferred.uses;
  const schema = buildSchema(probe, late, {
    ...options,
    words,
    missing: table.missing,
    gaps: roles,
  });
  const context = { columns: inferred.columns, shape: asCsvShape(probe), roles };
  return fitTableOffsets(schema, { ...context, rules: options }).schema.features;
}

/** Adds the candidates that can be features, in the order of the columns. Their data columns are not assigned yet. */
export async function addLateColumns(
  session: Session,
  probes: Probes,
  { schema, candidates }: { readonly schema: Schema; readonly candidates: Candidates },
  options: SamplesOptions,
): Promise<Schema> {
  if (candidates.size === 0) return schema;
  const features = [...schema.features];
  const positions = new Map<number, number>();
  let { fields } = schema;
  for (const feature of await inferFeatures(session, probes, candidates, options)) {
    const at = positions.get(feature.at) ?? candidates.get(feature.at)?.at ?? fields++;
    positions.set(feature.at, at);
    const next = features.findIndex((other) => other.at > at);
    features.splice(next < 0 ? features.length : next, 0, { ...feature, at, cells: 0 });
  }
  const added = new Set(positions.values());
  return {
    ...schema,
    fields,
    features,
    leftOut: schema.leftOut.filter(({ at }) => !added.has(at)),
  };
}
