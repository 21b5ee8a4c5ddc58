// The metadata of rows on its way through a wrapper: a cross-validation, a search, a pipeline or an ensemble. It is always
// an argument, the last of `fit`, `score` and `predict`. No wrapper has its own list of the roles (roles.ts).
import { throwIfAborted } from '../../../base/abort.ts';
import { throwConfigError } from '../../../base/errors.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';
import { cellCost, mapInSteps, type Steps } from '../../../base/steps.ts';
import { toNumber, type DriverValue } from '../../../data/cells/values.ts';
import type { Cell } from '../../../data/convert/tables/cells.ts';
import { splitColumnNames } from '../../../data/load/sample-options.ts';
import {
  isAbsentExposure,
  refuseRates,
  toExposure,
} from '../../../models/core/predict/exposure.ts';
import { estimatorInfos } from '../estimators/estimator-info.ts';
import { isLibraryModel, unwrapSearch } from '../fitted/library-model.ts';
import type { AbortOptions } from '../options/abort-options.ts';
import { throwWithoutRemedy, type InvalidRowOptions } from '../options/handle-invalid.ts';
import { openList } from '../tables/sources.ts';
import { isNumberArray } from './caller-arrays.ts';
import { isFlatMatrix, type FlatMatrix } from './matrix.ts';
import { packSelection, selectMatrixRows, takeValues } from './pack-rows.ts';
import {
  findMarginNames,
  listMargins,
  parseRowValues,
  type MarginOptions,
  type MetadataOptions,
} from './row-values.ts';
import { marginKeys, roles, type Role } from './roles.ts';
import {
  hasColumn,
  lacksColumn,
  omitColumns,
  readRoleColumns,
  readValues,
  type Data,
} from './selection.ts';
import { warn } from '../calls/warnings.ts';

/**
 * What the rows of a call mean. Your own estimator gets it as the third argument of `fit` and `score`, with a value for each
 * of their rows, and as the second of `predict`. Every estimator of the library takes it in the same place.
 */
export type RowMetadata = {
  /** The weight of each row. */
  readonly sampleWeight?: Float64Array;
  /** The group of each row. */
  readonly groups?: ArrayLike<Cell | DriverValue>;
  /** The time of each row. A date is in milliseconds since 1970. */
  readonly time?: Float64Array;
  /** The base margins, or the columns that have them. With more than two classes, a row has one for each. */
  readonly baseMargin?: string | Float64Array | FlatMatrix;
  /** The exposure of each row, or the column that has them. */
  readonly exposure?: string | Float64Array;
};

/** True for the roles that predictions need too. A model remembers their columns. */
export const isOffset = (role: Role): boolean => role in marginKeys;

/** The text that names the columns of a role; undefined for a list. */
const findNames = (role: Role, given: unknown) =>
  role === 'baseMargin' ? findMarginNames(given) : typeof given === 'string' ? given : undefined;

/** The metadata among some options that `keep` accepts. `names`: its columns; undefined for a list. */
export const pickMetadata = <Metadata extends MetadataOptions = RowMetadata>(
  options: Metadata | undefined,
  keep: (role: Role, names: string | undefined) => boolean = () => true,
): Pick<Metadata, Role & keyof Metadata> =>
  Object.fromEntries(
    roles.flatMap((role) => {
      const given = options?.[role] ?? undefined;
      const names = findNames(role, given);
      return given !== undefined && keep(role, names) ? [[role, names ?? given]] : [];
    }),
  ) as Pick<Metadata, Role & keyof Metadata>;

export const omitOffsets = <Metadata extends MetadataOptions>(metadata: Metadata) =>
  pickMetadata(metadata, (role) => !isOffset(role));

/** Only base margins may have several columns. */
const listNames = (X: unknown, role: Role, text: string | undefined): string[] =>
  text === undefined
    ? []
    : splitColumnNames(text, (name) => role !== 'baseMargin' || hasColumn(X, name));

/** The columns that are no features, since the metadata names them. A time is a feature too. */
export const listMetadataColumns = (X: unknown, metadata: MetadataOptions): string[] =>
  roles.flatMap((role) =>
    role === 'time' ? [] : listNames(X, role, findNames(role, metadata[role])),
  );

/** The metadata in columns of `X`. With `output`, only in those that a transformer's output is known to lack. */
export const pickColumns = (X: unknown, metadata: MetadataOptions, output: unknown = []) =>
  pickMetadata(metadata, (role, text) => {
    const names = listNames(X, role, text);
    return (
      names.some((name) => hasColumn(X, name)) && names.every((name) => lacksColumn(output, name))
    );
  });

function roundWeight(weight: number): number {
  const rounded = Math.fround(weight);
  return rounded > 0 && rounded < Infinity ? rounded : weight;
}

/** The metadata as lists. `dayFirst`: the estimator's `table.dayFirst`. @throws ERR_CONFIG */
export function* readMetadata(
  X: unknown,
  { groups, ...given }: MetadataOptions,
  dayFirst?: boolean,
): Steps<RowMetadata> {
  const readColumn = (name: string, option: string) => readValues(X as Data, name, option);
  const { weights, times, offsets, exposures } = yield* parseRowValues(
    { ...given, dayFirst, isColumn: (name) => hasColumn(X, name) },
    readColumn,
  );
  return omitUndefined({
    // A fit reads a column of weights as float32, so a wrapper must not pass on more digits.
    sampleWeight: typeof given.sampleWeight === 'string' ? weights?.map(roundWeight) : weights,
    groups: typeof groups === 'string' ? ((yield* readColumn(groups, 'groups')) as Cell[]) : groups,
    time: times,
    baseMargin: offsets && listMargins(offsets),
    exposure: exposures,
  });
}

/**
 * The offsets of a prediction as lists: those of the call, or else of `columns`. A row without an exposure gets a rate.
 * @throws ERR_DATA for such a row if it `isScored`, and for a negative exposure
 */
export function* readOffsets(
  X: unknown,
  columns: MarginOptions,
  { isScored = false, ...call }: MarginOptions & { readonly isScored?: boolean } = {},
) {
  const { exposure: name, ...others } = pickColumns(X, columns);
  const cells = name ? yield* readValues(X as Data, name, 'exposure') : undefined;
  const numbers = cells?.map(toNumber);
  if (isScored && call.exposure === undefined && numbers?.some(isAbsentExposure)) refuseRates();
  const exposure = numbers?.map(toExposure);
  return yield* readMetadata(X, { ...others, exposure, ...pickMetadata(call, isOffset) });
}

/** The metadata of some rows. */
export function* takeMetadata(metadata: RowMetadata, rows: Int32Array): Steps<RowMetadata> {
  const taken: Record<string, unknown> = { ...metadata };
  for (const [role, list] of Object.entries(metadata)) {
    if (isFlatMatrix(list))
      taken[role] = yield* packSelection((yield* selectMatrixRows(list, rows))!);
    else if (isNumberArray(list)) taken[role] = yield* takeValues(list, rows);
    else if (typeof list !== 'string') {
      const { read } = openList(list);
      taken[role] = yield* mapInSteps(rows.length, cellCost, (i) => read(rows[i]!));
    }
  }
  return taken;
}

/**
 * Prepares the fits of a wrapper. `sources`: its options, where later ones take precedence. `given` is for each fit, which reads
 * the columns that its estimator names by itself. `all` also has these, for splits and scores. `features`: the rows for the fits.
 */
export function* routeMetadata<Rows>(
  X: Rows,
  own: MetadataOptions,
  { sources, dayFirst }: { sources: readonly MetadataOptions[]; dayFirst?: boolean | undefined },
) {
  const layers = [pickMetadata(own, (_, names) => !names), ...sources.map((s) => pickMetadata(s))];
  const merged = Object.assign({}, ...layers) as MetadataOptions;
  const isRemembered = (role: Role, names: unknown) => isOffset(role) && names !== undefined;
  const unnamed = pickMetadata(merged, (...entry) => !isRemembered(...entry));
  const lists = yield* readMetadata(X, unnamed, dayFirst);
  const kept = listMetadataColumns(X, { ...own, ...pickMetadata(merged, isRemembered) });
  const named = layers.flatMap((layer) => listMetadataColumns(X, layer));
  const omitted = named.filter((name) => !kept.includes(name));
  const inColumns = yield* readRoleColumns(X, own);
  return {
    features: yield* omitColumns(X, omitted),
    given: { ...lists, ...pickMetadata(merged, isRemembered) } as RowMetadata,
    all: { ...(yield* readMetadata(X, inColumns, dayFirst)), ...lists },
    /** All columns that are no features. */
    columns: [...kept, ...omitted],
  };
}

const warnUnweighted = (subject: string, reason: string) =>
  warn(`${subject} ignores the sample weights: ${reason}`, 'UNUSED_OPTION');

/**
 * Calls a method of an estimator or a model with `options` as its last argument, if there are any. A user's own gets no
 * signal and no `handleInvalid`. @throws ERR_CONFIG if it has not read the offsets, without which its result is wrong
 */
export async function callWithMetadata<T>(
  [part, name]: readonly [part: object, method: string],
  data: readonly unknown[],
  {
    signal,
    handleInvalid,
    ...given
  }: MetadataOptions & AbortOptions & InvalidRowOptions & { readonly validation?: unknown },
): Promise<T> {
  const options: Record<string, unknown> = omitUndefined(given);
  const method = Reflect.get(part, name) as (...args: readonly unknown[]) => Promise<T>;
  const call = (last: object) =>
    method.call(part, ...data, ...(Object.keys(last).length > 0 ? [last] : []));
  const info = estimatorInfos.get(part);
  if (info ?? isLibraryModel(unwrapSearch(part))) {
    // The metadata also serves the wrapper's other parts, or its scores.
    if (given.sampleWeight && info?.lacks?.includes('sampleWeight'))
      warnUnweighted(part.constructor.name, 'it does not support them');
    for (const role of info?.lacks ?? []) delete options[role];
    const result = call({
      ...options,
      ...(signal && { signal }),
      ...(handleInvalid === 'null' && { handleInvalid }),
    });
    return handleInvalid ? result : Promise.resolve(result).catch(throwWithoutRemedy);
  }
  throwIfAborted(signal);
  const unread = new Set<unknown>(Object.keys(options));
  const get = (_: object, key: string) => (unread.delete(key), options[key]);
  const result = await Promise.resolve(call(new Proxy(options, { get }))).catch(throwWithoutRemedy);
  const remedy = `it must read its argument ${data.length + 1}, or pass that on`;
  if (unread.has('sampleWeight')) warnUnweighted(`your own ${name}`, remedy);
  const lost = roles.find((role) => isOffset(role) && unread.has(role));
  return lost ? throwConfigError(`your own ${name} ignores ${lost}: ${remedy}`) : result;
}
