// A user's estimator, pipeline step, scorer or splitter gets rows in the form that the caller passed. If a call has none of
// them, its rows are private: a matrix is captured in shared memory, and a fold is a selection from it.
import { isSet } from '../../../base/built-ins.ts';
import { limits } from '../../../base/limits.ts';
import { isPlain } from '../../../data/cells/records.ts';
import { estimatorInfos } from '../estimators/estimator-info.ts';
import { splitterSteps } from './split-lists.ts';

/** `space`: the candidates of a search, which may be estimators, scorers or splitters themselves. */
type Call = Partial<Readonly<Record<'scoring' | 'cv' | 'space', unknown>>>;

/** True if an option has, at any depth, a user's code that gets rows. `path`: the names that lead to it. */
function getsRows(value: unknown, path: readonly string[] = []): boolean {
  if (typeof value === 'function') return path.some((name) => name.endsWith('scoring'));
  if (typeof value !== 'object' || value === null || splitterSteps.has(value)) return false;
  if (path.length > limits.nestingMax) return true;
  const { params, fit, split } = value as Readonly<Record<string, unknown>>;
  const info = estimatorInfos.get(value);
  if (info) return info.prefixes.length === 0 || getsRows(params, [...path, 'params']);
  if (typeof (fit ?? split) === 'function') return true;
  // Lists of weights or groups are long, and have no objects.
  if (Array.isArray(value) || isSet(value))
    return (value as unknown[])
      .values()
      .some((item) => Object(item) === item && getsRows(item, [...path, '']));
  // The getters of a fitted model do not run.
  const fields = isPlain(value) ? Object.entries(Object.getOwnPropertyDescriptors(value)) : [];
  return fields.some(([name, field]) => getsRows(field.value, [...path, name]));
}

export const hasUserScorer = ({ scoring }: Call): boolean => getsRows({ scoring });

export const areFoldsPrivate = (estimator: object, { scoring, space }: Call): boolean =>
  estimatorInfos.get(estimator)?.prefixes[0] === '' && !getsRows({ estimator, scoring, space });

/** A splitter gets all rows. */
export const areRowsPrivate = (estimator: object, call: Call): boolean =>
  areFoldsPrivate(estimator, call) && !getsRows(call.cv);
