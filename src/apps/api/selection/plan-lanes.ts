// How many fits of an estimator a call may run side by side, and how many threads they share.
import { maxBy, minBy } from '../../../base/lists.ts';
import { limits } from '../../../base/limits.ts';
import { checkThreads, defaultThreads, limitThreadsByMemory } from '../../../base/threads.ts';
import { planLanes } from '../../../models/search/tune.ts';
import { estimatorInfos } from '../estimators/estimator-info.ts';
import { findThreadShare, type Division } from '../hosts/thread-budget.ts';
import { countStoredNumbers, type Numbers } from '../inputs/matrix.ts';
import { countRows, type Data } from '../inputs/selection.ts';
import { toThreadCount } from '../options/option-values.ts';

type Call = {
  /** The call's own number, which replaces those of the estimators. */
  readonly threads?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

/** A rough size of the rows in a host's memory. */
function estimateBytes(X: Data): number {
  if ('rowStart' in X || 'shape' in X) return 4 * countStoredNumbers(X as Numbers);
  const [first = []] = X as readonly (object | string)[];
  return 4 * countRows(X) * (typeof first === 'string' ? first : Object.keys(first ?? {})).length;
}

const listOptions = (estimator: object) =>
  Object.entries<unknown>((estimator as { readonly params?: never }).params ?? {});

/** The folds whose rows a search keeps for all its trials. Leave-one-out would otherwise take memory for rows × rows. */
export const countKeptFolds = (X: Data): number =>
  Math.max(10, limits.keptFoldBytes / estimateBytes(X));

/** The values of an option in an estimator, or in both parts of a pipeline. */
const readOption = (estimator: object, name: string) =>
  listOptions(estimator).flatMap(([key, value]) =>
    key.split('.').at(-1) === name ? (value ?? []) : [],
  );

/** The library's estimators among the options, such as the members of an ensemble. */
const listInner = (estimator: object) =>
  listOptions(estimator)
    .flatMap(([key, value]) => (key.endsWith('estimators') ? (value as unknown[]).flat() : [value]))
    .filter((value): value is object => estimatorInfos.has(value as object));

const readNested = (estimator: object, name: string): unknown[] => [
  ...readOption(estimator, name),
  ...listInner(estimator).flatMap((inner) => readNested(inner, name)),
];

/** The most threads that one of the estimators would use. */
function countThreads(estimators: readonly object[]): number {
  const counts = estimators.map((estimator) => {
    const jobs = (readOption(estimator, 'nJobs') as number[]).map((count) => toThreadCount(count)!);
    const own = [...(readOption(estimator, 'threads') as number[]), ...jobs].map(checkThreads);
    return own.length > 0 ? maxBy(own) : countThreads(listInner(estimator));
  });
  return counts.length > 0 ? maxBy(counts) : defaultThreads();
}

/** For `count` fits of the estimators to rows like `X`. A user's estimator runs alone: it may not be safe to fit twice at once. */
export function planFits(estimators: readonly object[], X: Data, count: number, call: Call) {
  const known = estimators.filter((estimator) => estimatorInfos.has(estimator));
  const memoryLimits = known.flatMap((estimator) => readNested(estimator, 'memory'));
  const memory = minBy(memoryLimits.filter((bytes) => typeof bytes === 'number'));
  const threads = Math.min(
    limitThreadsByMemory(call.threads ?? countThreads(known), memory),
    findThreadShare(call.signal)?.threads ?? Infinity,
  );
  const { lanes, threadsPerLane } = planLanes(threads, count, estimateBytes(X), memory);
  const areSafe = estimators.every((estimator) => estimatorInfos.get(estimator)?.prefixes.length);
  return { threads, lanes: areSafe ? lanes : 1, threadsPerLane };
}

/** Divides the threads among folds. Fits that report their progress or share a checkpoint run one after the other. */
export function divideFolds(
  ...[estimators, X, count, call]: Parameters<typeof planFits>
): Division {
  const { threads, lanes } = planFits(estimators, X, count, call);
  const isOrdered = (estimator: object) =>
    ['onProgress', 'checkpoint'].some((name) => readNested(estimator, name).length > 0);
  const areOrdered = lanes === 1 || estimators.some(isOrdered);
  return { threads, lanes: areOrdered ? 1 : lanes, areEqual: true, signal: call.signal };
}

/** Likewise among the members of an ensemble. On small data, another thread would take longer to start than they do. */
export function divideMembers(members: readonly object[], X: Data, call: Call): Division {
  const division = divideFolds(members, X, members.length, call);
  const isSmall = estimateBytes(X) <= limits.smallJobBytes;
  return { ...division, areEqual: false, ...(isSmall && { lanes: 1 }) };
}
