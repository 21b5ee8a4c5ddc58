// Examines all cells of a table, and infers the type of each column. Training (infer-schema.ts) and `inspect` use the
// result.
import { limits } from '../../base/limits.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import type { SamplesOptions, TableOptions } from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import { warnOfNoEffect } from '../convert/detect-format.ts';
import type { Probe, Probes } from '../probe/shapes.ts';
import { findUserAndItem } from '../probe/roles.ts';
import { parseMissingCodes } from './codes.ts';
import { resolveColumnOptions, type ColumnOptions, type ColumnUses } from './column-options.ts';
import { isConstant } from './default-label.ts';
import { warnOfMixedNotation } from './warnings.ts';
import type { ColumnStats } from './column-stats.ts';
import { warnOfSentinels, mayHaveCode } from './sentinels.ts';
import {
  DEFAULT_MAX_CATEGORIES,
  inferColumnType,
  classifyHighCardinality,
} from './infer-column.ts';
import type { TableLocale, ColumnType } from './column-type.ts';
import { admitManyCategories } from './many-categories.ts';
import { formatColumnName, isRowIdName } from './names.ts';
import { inferLocale, warnOfDroppedNumbers, warnOfThousands } from './numbers.ts';
import { mayHaveParts, MAX_LISTED_TEXTS } from './derived-features.ts';
import { keepsMarkers, profileTable, asCsvShape } from './profile.ts';
import { isProse } from './reasons.ts';
import { areLongCodes, mayHaveLongCodes } from './offsets.ts';
import { checkTimeZone } from './time-zones.ts';
import { findIndices, pushAll } from '../../base/lists.ts';
import { openTemplate, type Template } from './template.ts';

type InferredTypes = {
  /** The type of each column, by index. */
  readonly judged: Map<number, ColumnType>;
  readonly locale: TableLocale;
  readonly notes: readonly Message[];
  readonly doubts: readonly Message[];
};

export type InferredTable = InferredTypes & {
  readonly columns: readonly ColumnStats[];
  /** The column to predict, if it is a single one; else `targets` has their indices. */
  readonly label: ColumnStats | undefined;
  readonly targets: readonly number[];
  readonly uses: ColumnUses;
  /** Cells that stand for missing values. */
  readonly codes: readonly string[];
};

/** Prefixes messages with the file's path. */
export const prefixWithPath = ({ path }: Probe, texts: readonly Message[]) =>
  texts.map((text) => msg`${path}: ${text}`);

/** The uses of the columns, and the types that a template gives those that no option names. */
type Uses = ColumnUses & { readonly template: Template | undefined };

/** Infers the types of all columns. `allowsRowIndex`: a column that looks like a row index may be a feature. */
function inferColumnTypes(
  columns: readonly ColumnStats[],
  probe: Probe,
  table: TableOptions &
    Pick<
      SamplesOptions,
      'keepsPositions' | 'splitsTagsIntoWords' | 'hasRatingIds' | 'isIncremental' | 'ignoresSigns'
    > & { readonly keepsUnixTimes: boolean },
  uses: Uses,
  allowsRowIndex = false,
): InferredTypes {
  const shape = asCsvShape(probe);
  const locale = inferLocale(columns, table, shape);
  const warnings = [...prefixWithPath(probe, shape.doubts), ...(uses.template?.doubts ?? [])];
  const notes: Message[] = [...(uses.template?.notes ?? [])];
  const types = new Map<number, ColumnType>();
  const ids = table.hasRatingIds === true ? findUserAndItem(columns.map(({ name }) => name)) : [];
  for (const column of columns) {
    const { at } = column;
    if (!uses.isUsed(at)) {
      types.set(at, { kind: 'out', why: 'asked' });
      continue;
    }
    const isNamed = shape.hasHeader && (!allowsRowIndex || isRowIdName(column.heading));
    const asked = uses.forcedKind(at);
    const inferred =
      (asked === undefined && !uses.isPredicted(at)
        ? uses.template?.findType(column)
        : undefined) ??
      inferColumnType(column, locale, { ...table, named: isNamed, isId: ids.includes(at), asked });
    const isIndex = inferred.type.kind !== 'out' && shape.rowIndices?.includes(at) === true;
    types.set(at, isIndex ? { kind: 'out', why: 'index' } : inferred.type);
    if (uses.isPredicted(at)) continue;
    pushAll(warnings, inferred.doubts);
    pushAll(notes, prefixWithPath(probe, inferred.notes ?? []));
  }
  const hasFeature = columns.some(
    ({ at }) => !uses.isPredicted(at) && types.get(at)?.kind !== 'out',
  );
  // If no feature is left, retry and allow a column that looks like a row index.
  if (!hasFeature && !allowsRowIndex) return inferColumnTypes(columns, probe, table, uses, true);
  if (table.decimal === undefined) pushAll(warnings, warnOfThousands(columns, types));
  return { locale, doubts: warnings, notes, judged: types };
}

/** Final type of a categorical column, once its texts are listed. `maxCategories`: the maximum number of categories. */
function finalizeCategories(
  column: ColumnStats,
  uses: Uses,
  maxCategories: number,
  path: string,
): ColumnType {
  const isAsked = uses.forcedKind(column.at) === 'categorical';
  // many-categories.ts counts those of a template.
  const fixed = column.many ? 'identifier' : undefined;
  const why = isAsked ? undefined : uses.template ? fixed : classifyHighCardinality(column);
  if (why !== undefined) return { kind: 'out', why };
  if (!column.many) return { kind: 'category', categories: [...column.texts.keys()].sort() };
  const rule = `${formatColumnName(column)} has more than ${maxCategories} categories`;
  throw new SystemError('ERR_DATA', msg`${path}: ${rule}; exclude it with --drop`);
}

/** Indices of the numeric features that may hold codes too long for float64. */
function findLongCodeColumns(
  columns: readonly ColumnStats[],
  types: ReadonlyMap<number, ColumnType>,
  uses: Uses,
  options: SamplesOptions,
) {
  if (uses.template) return [];
  const isFree = (at: number) =>
    options.needsOrigin === undefined && !uses.isPredicted(at) && uses.forcedKind(at) === undefined;
  return findIndices(
    columns,
    (column, at) => isFree(at) && types.get(at)?.kind === 'number' && mayHaveLongCodes(column),
  );
}

/** Recurring codes that are too long for float64 are categories; undefined for other numbers. */
function inferLongCodes(column: ColumnStats): ColumnType | undefined {
  const categories = [...column.texts.keys()].sort();
  const areCodes = classifyHighCardinality(column) === undefined && areLongCodes(categories);
  return areCodes ? { kind: 'category', categories } : undefined;
}

/** If the only possible feature is a single text column, uses its words even without --text. */
function useOnlyTextColumn(
  columns: readonly ColumnStats[],
  types: Map<number, ColumnType>,
  { isPredicted }: ColumnUses,
): void {
  const features = columns.filter(({ at }) => !isPredicted(at));
  if (features.some((column) => types.get(column.at)?.kind !== 'out' && !isConstant(column)))
    return;
  const texts = features.filter((column) => isProse(column, types.get(column.at)));
  if (texts.length === 1) types.set(texts[0]!.at, { kind: 'words' });
}

/** Profiles a table. The columns that TypeScript may have to parse (`parsed`) take another pass, which lists all their texts. */
async function profileParsedColumns(
  session: Session,
  probes: Probes,
  codes: readonly string[],
  template: Template | undefined,
) {
  const profile = async (distinctMax: number, parsed: readonly number[]) => {
    const options = { asTexts: [], distinctMax, codes, unlimited: parsed };
    return { profiled: await profileTable(session, probes, options), distinctMax, parsed };
  };
  const first = await profile(DEFAULT_MAX_CATEGORIES + 1, []);
  const { hasTags, groupField } = asCsvShape(probes[0]);
  // Another pass would not list more of the groups.
  const isCutGroup = ({ at, distinct }: ColumnStats) => at === groupField && distinct !== undefined;
  const parsed = findIndices(
    first.profiled,
    (column) =>
      !isCutGroup(column) &&
      (((hasTags || template?.isParsed(column.at) === true) && column.many) ||
        mayHaveParts(column)),
  );
  return parsed.length === 0 ? first : profile(MAX_LISTED_TEXTS, parsed);
}

/** Indices of the features whose markers are categories, if the source has null: all that hold no numbers, dates or words. */
function findMarkedColumns(
  columns: readonly ColumnStats[],
  types: ReadonlyMap<number, ColumnType>,
  uses: Uses,
) {
  const isCategorical = (type: ColumnType) =>
    type.kind === 'out' ? type.why === 'empty' : type.kind === 'category' || type.kind === 'truth';
  return findIndices(
    columns,
    ({ markers }, at) =>
      markers > 0 &&
      !uses.isPredicted(at) &&
      uses.forcedKind(at) !== 'numeric' &&
      isCategorical(types.get(at)!),
  );
}

const isUnlisted = (type: ColumnType) => type.kind === 'category' && type.categories === undefined;

/** The options that decide column types. */
function collectTypeRules(session: Session, options: SamplesOptions) {
  const { splitsTagsIntoWords, hasRatingIds, isIncremental } = options;
  const {
    ignoresSigns,
    keepsUnixTimes = options.comparesRows === true && options.labels === 'none',
  } = options;
  const rules = { splitsTagsIntoWords, hasRatingIds, isIncremental, ignoresSigns, keepsUnixTimes };
  return { ...options.table, ...rules, keepsPositions: session.keepsPositions };
}

/** Profiles a table and infers its column types. `needsCodeCheck` selects columns to re-read for codes such as 999. */
export async function inferTable(
  session: Session,
  probes: Probes,
  options: ColumnOptions,
  needsCodeCheck = mayHaveCode,
): Promise<InferredTable> {
  const table = collectTypeRules(session, options);
  const [[first], codes] = [probes, parseMissingCodes(table.missingValues)];
  checkTimeZone(table.timeZone);
  const template = openTemplate(first, options);
  const initial = await profileParsedColumns(session, probes, codes, template);
  let { distinctMax } = initial;
  let profiled: readonly ColumnStats[] = initial.profiled;
  const uses = { ...resolveColumnOptions(profiled, asCsvShape(first), options), template };
  const { target, targets, doubt, isPredicted } = uses;
  let inferred = inferColumnTypes(profiled, first, table, uses);
  // Categorical columns whose texts were not all listed take another pass.
  const unlisted = [...inferred.judged].flatMap(([at, type]) =>
    !isPredicted(at) && isUnlisted(type) ? [at] : [],
  );
  const long = findLongCodeColumns(profiled, inferred.judged, uses, options);
  const listsMarkers = keepsMarkers(session, probes, options);
  const marked = listsMarkers ? findMarkedColumns(profiled, inferred.judged, uses) : [];
  if (unlisted.length + long.length + marked.length > 0) {
    if ((table.categorical ?? []).length > 0) distinctMax = limits.categoriesMax;
    const asTexts = [...unlisted, ...long];
    const unlimited = [...initial.parsed, ...asTexts, ...marked];
    const listing = { asTexts, withMarkers: marked, distinctMax, codes, unlimited };
    profiled = await profileTable(session, probes, listing);
    inferred = inferColumnTypes(profiled, first, table, uses);
    const markedUnlisted = marked.filter((at) => isUnlisted(inferred.judged.get(at)!));
    for (const at of [...unlisted, ...markedUnlisted]) {
      const type = finalizeCategories(profiled[at]!, uses, distinctMax - 1, first.path);
      inferred.judged.set(at, type);
    }
    for (const at of long)
      inferred.judged.set(at, inferLongCodes(profiled[at]!) ?? inferred.judged.get(at)!);
  }
  const { judged: types, locale, notes } = inferred;
  if (!template) useOnlyTextColumn(profiled, types, uses);
  const { distinctValuesMax } = options;
  const findings = { types, uses, distinctValuesMax, listsMarkers, fixed: template && unlisted };
  if (template || (options.manyCategories ?? false) !== false)
    profiled = await admitManyCategories(session, probes, { ...findings, profiled, codes });
  const columns = profiled;
  const features = template ? [] : columns.filter(({ at }) => !isPredicted(at));
  const numbers = columns.filter(({ at }) => types.get(at)?.kind === 'number');
  const far = await warnOfSentinels(session, probes, numbers.filter(needsCodeCheck), codes);
  const warnings = [
    ...prefixWithPath(first, doubt === undefined ? [] : [doubt]),
    ...inferred.doubts,
    ...features.flatMap((column) => warnOfDroppedNumbers(column, types.get(column.at))),
    ...prefixWithPath(first, [...warnOfMixedNotation(numbers), ...far]),
  ];
  const hasDates = [...types.values()].some(({ kind }) => kind === 'date');
  const { dayFirst, timeZone } = table;
  if (!hasDates) warnOfNoEffect(session, first.path, { dayFirst, timeZone }, 'no column has dates');
  return {
    columns,
    label: target && columns[target.at],
    targets,
    uses,
    judged: types,
    locale,
    codes,
    notes,
    doubts: warnings,
  };
}
