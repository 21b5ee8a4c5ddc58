// Loads data with sample weights or exposures from files. If training rows weigh 0, the files are read again
// without them, so that column types, categories, words, classes and the shares of the hosts are those of the others.
import { toFault } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { Preprocessing } from '../preprocessing.ts';
import type { Probe, Probes } from '../probe/shapes.ts';
import { asCsvShape } from '../table/profile.ts';
import { findWeightField } from '../table/weighted-means.ts';
import { keepRows } from './drop-rows.ts';
import { checkWeights, describeWeights, takeRowColumns, takeTestWeights } from './row-columns.ts';
import type { LoadedSamples, SamplesOptions } from './sample-options.ts';
import { gatherShards, type Session } from './session.ts';
import { localRowRange, selectLocalRows } from './shares.ts';
import { listNamedColumns, hasColumn } from '../table/find-columns.ts';
import { addSkipRules } from '../table/skipped-rows.ts';
import { findColumnName, matchColumns } from '../../base/column-names.ts';

type SampleLoader = (
  session: Session,
  probes: Probes,
  options: SamplesOptions,
) => Promise<LoadedSamples>;
type WeightedLoad = {
  readonly load: SampleLoader;
  readonly probes: Probes;
  readonly options: SamplesOptions;
};
type SamplePreprocessing = Preprocessing<'samples'>;

const createContext = (session: Session) => ({
  arena: session.arena,
  gather: <T>(local: T) => gatherShards(session, local),
});

/** Makes the preprocessing of an earlier model read the weight column: it is appended, if the model lacks it. */
function addWeightFeature(like: SamplePreprocessing, text: string): SamplePreprocessing {
  const { schema, columns } = like;
  if (schema?.named !== true) return like;
  const names = [...schema.features, ...schema.leftOut].map((column) => column.name);
  const name = findColumnName(names, text) ?? text;
  if (schema.features.some((feature) => feature.name === name)) return like;
  const { at = schema.fields } = schema.leftOut.find((column) => column.name === name) ?? {};
  const extended = {
    ...schema,
    features: [...schema.features, { kind: 'number', name, at, to: columns } as const],
    leftOut: schema.leftOut.filter((column) => column.name !== name),
    ...(schema.targets && {
      targets: schema.targets.map((target) => ({ ...target, to: target.to + 1 })),
    }),
  };
  return { ...like, columns: columns + 1, schema: extended };
}

/** Reads the files without their rows of weight 0. The parsers of tables skip them; other formats are compacted. */
async function loadPositive(session: Session, { load, probes, options }: WeightedLoad) {
  const isTable = probes[0].format === 'csv';
  const skipping = isTable
    ? addSkipRules(probes, [{ reason: 'zeroWeight', field: findWeightField(probes[0], options) }])
    : probes;
  const reader = isTable ? session : { ...session, whole: true };
  const data = await load(reader, skipping, options);
  const { rows, dropped, warnings } = await checkWeights(createContext(reader), data, options);
  // A row of a table is still here if its weight is invalid, or 0 in a rare notation.
  if (dropped === 0 || (!reader.whole && session.world.size > 1)) return { data, warnings };
  const remaining = await keepRows(session.arena, data, {
    rows,
    fixedClasses: options.like !== undefined,
  });
  const { first, last } = localRowRange(session, remaining.rows);
  const local = {
    ...selectLocalRows(session, remaining.blocks, remaining),
    ...(remaining.groups && { groups: remaining.groups.slice(first, last) }),
  };
  return { data: { ...data, ...remaining, ...local }, warnings };
}

async function loadWeighted(session: Session, files: WeightedLoad) {
  const { load, probes, options } = files;
  const { arena } = session;
  const keepsRows = options.keepsWeightLayout === true;
  const mark = arena.mark();
  const all = await load(session, probes, options).catch((error: unknown) => {
    // The cells that cannot be read may be in rows of weight 0.
    if (toFault(error).code !== 'ERR_DATA' || probes[0].format !== 'csv' || keepsRows) throw error;
    return undefined;
  });
  const checked = all && (await checkWeights(createContext(session), all, options));
  // Rows that a table has lost with a warning, such as those without a label, may weigh 0 too.
  const hasWarnings = probes[0].format === 'csv' && all?.warnings.length !== 0;
  if (all && checked && ((checked.dropped === 0 && !hasWarnings) || keepsRows)) {
    return { data: all, dropped: 0, warnings: checked.warnings };
  }
  arena.release(mark);
  await session.discardSpill();
  const { data, warnings } = await loadPositive(session, files);
  const hasNumbers =
    checked?.rows.length === data.rows &&
    checked.dropped > 0 &&
    (session.whole || session.world.size === 1);
  return {
    data: { ...data, ...(hasNumbers && { rowNumbers: checked.rows }) },
    dropped: checked?.dropped ?? 0,
    warnings: checked?.warnings ?? warnings,
  };
}

/** Loads a test or validation set with its weights. Undefined if it has none, or none that can be used. */
async function loadTestWeights(session: Session, { load, probes, options }: WeightedLoad) {
  const { like, rowColumns: { weights: name } = {} } = options;
  if (name === undefined || like === undefined) return undefined;
  const isPresent =
    like.schema?.named === true
      ? probes.every((probe) => probe.format === 'csv' && hasColumn(asCsvShape(probe), name))
      : like.weightColumn !== undefined;
  if (!isPresent) return undefined;
  const mark = session.arena.mark();
  try {
    const data = await load(session, probes, {
      ...options,
      like: addWeightFeature(like, name),
    });
    const context = createContext(session);
    return { ...data, ...(await takeTestWeights(context, data, options)), labels: data.labels };
  } catch (error) {
    const { code, message } = toFault(error);
    if (code !== 'ERR_DATA' && code !== 'ERR_CONFIG') throw error;
    session.notify({
      text: msg`${probes[0].path}: its metrics are not weighted: ${message}`,
      doubt: true,
    });
    session.arena.release(mark);
    await session.discardSpill();
    return undefined;
  }
}

/** The options with the weight column as this table spells it: a model's schema numbers the columns of another file. */
function spellWeightColumn(probe: Probe, options: SamplesOptions): SamplesOptions {
  const text = options.rowColumns?.['weights'];
  if (text === undefined || probe.format !== 'csv') return options;
  const [column, other] = matchColumns(listNamedColumns(asCsvShape(probe)), text);
  if (column === undefined || column.name === '' || other !== undefined) return options;
  return { ...options, rowColumns: { ...options.rowColumns, weights: column.name } };
}

/**
 * Undefined for a test set without weights.
 * @throws as `load`; for a training set ERR_CONFIG if a named column is absent, and ERR_DATA for its invalid values
 */
export async function loadWithRowColumns(
  session: Session,
  given: WeightedLoad,
): Promise<LoadedSamples | undefined> {
  const files = { ...given, options: spellWeightColumn(given.probes[0], given.options) };
  const { load, probes, options } = files;
  if (options.compared === true && options.extend !== true) return loadTestWeights(session, files);
  const name = options.rowColumns?.['weights'];
  const like = name !== undefined && options.like && addWeightFeature(options.like, name);
  const { data, dropped, warnings } =
    name === undefined
      ? { data: await load(session, probes, options), dropped: 0, warnings: [] }
      : await loadWeighted(session, { ...files, options: { ...options, ...(like && { like }) } });
  const taken = await takeRowColumns(createContext(session), data, options);
  return {
    ...data,
    ...taken,
    labels: data.labels,
    notes: [...(data.notes ?? []), ...describeWeights(taken, dropped)],
    warnings: [...data.warnings, ...warnings],
  };
}
