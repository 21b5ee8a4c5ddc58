// The hyperparameters that are saved with a model. They are told from those that the caller has changed since loading it: in
// `{ ...model.getParams(), alpha: 2 }`, a saved `lambda` would otherwise compete with the new `alpha`.
import { attempt } from '../../../base/attempt.ts';
import { isPlain } from '../../../data/cells/records.ts';
import { isUrl } from '../../../base/built-ins.ts';
import { inlineCodeText } from '../../../base/option-text.ts';
import type { Settings } from '../../../models/core/settings/settings.ts';
import { toPath } from './paths.ts';

type Params = Readonly<Record<string, unknown>>;

/** Spreading an object copies this key, whereas `Object.keys` and JSON skip it. Its value is a key of `savedValues`. */
const savedKey = Symbol('saved');
type Marked = { readonly [savedKey]?: object };

const savedValues = new WeakMap<object, Params>();

/** A copy of `params` that remembers their values, as do its own copies. */
export function markAsSaved(params: Params): Params {
  const mark = {};
  savedValues.set(mark, params);
  return { ...params, [savedKey]: mark };
}

/** An object with only the mark of `params`, if they have one. */
export const copySavedMark = ({ [savedKey]: mark }: Marked): object =>
  mark === undefined ? {} : { [savedKey]: mark };

/** An estimator has copies of the lists and records in its options. */
const isSame = (value: unknown, saved: unknown): boolean =>
  Object.is(value, saved) ||
  (typeof saved === 'object' && isJson(value) && JSON.stringify(value) === JSON.stringify(saved));

/** The entries that differ from the saved ones. Undefined unless `params` come from a loaded model. */
export function findChanges(params: (Params & Marked) | null): Params | undefined {
  const saved = savedValues.get(params?.[savedKey] ?? {});
  if (saved === undefined) return undefined;
  const changes = Object.entries(params!).filter(([name, value]) => !isSame(value, saved[name]));
  return Object.fromEntries(changes);
}

/** A class, and the options of its constructor. A model's card has it as `training.given`. */
export type GivenParams = { readonly estimator: string; readonly params: Params };

/** Options that belong to one call. A fitted model that kept them would keep earlier models and closures alive. */
export const transientOptions: ReadonlySet<string> = new Set([
  'warmStart',
  'settings',
  'checkpoint',
  'signal',
  'onProgress',
  'onMessage',
  'onWarning',
]);

/** Options that suit one machine. */
const resourceOptions = ['threads', 'nJobs', 'memory', 'copy'];

function isJson(value: unknown): boolean {
  if (typeof value !== 'object')
    return ['string', 'boolean', 'undefined'].includes(typeof value) || Number.isFinite(value);
  if (value === null) return true;
  return (Array.isArray(value) || isPlain(value)) && Object.values(value).every(isJson);
}

/** A custom objective or metric becomes a text, so that the other options are kept. */
function describeCode([name, value]: readonly [string, unknown]): readonly [string, unknown] {
  if (!['objective', 'loss', 'evalMetric'].includes(name) || isJson(value)) return [name, value];
  return [name, isUrl(value) ? toPath(value, name) : inlineCodeText];
}

/** What a card keeps of the options. Undefined if JSON cannot hold them. */
export function toStoredParams({ estimator, params }: GivenParams): GivenParams | undefined {
  const isKept = ([name, value]: readonly [string, unknown]) =>
    !transientOptions.has(name) &&
    !resourceOptions.includes(name) &&
    // A list of weights belongs to the rows.
    !(name === 'sampleWeight' && typeof value === 'object');
  const kept = Object.fromEntries(Object.entries(params).filter(isKept).map(describeCode));
  if (!isJson(kept)) return undefined;
  const isReplay = params['settings'] !== undefined;
  return { estimator, params: structuredClone({ ...kept, ...(isReplay && { settings: true }) }) };
}

/**
 * Those of a card's options that `check` accepts. Releases up to 1.2 saved what they had ignored with a warning: misspelt
 * keys, values of the wrong type, and second names. Of two names, the one stays that has its value in `effective`.
 */
export function keepAcceptedParams(
  params: Params,
  check: (params: Params) => unknown,
  effective: Params = {},
): Params {
  const accepts = (some: Params) => attempt(() => [check(some)]) !== undefined;
  if (accepts(params)) return params;
  const isOverridden = ([name, value]: [string, unknown]) => Number(effective[name] !== value);
  const entries = Object.entries(params).sort((a, b) => isOverridden(a) - isOverridden(b));
  let kept: Params = {};
  // An option may need one that comes after it.
  for (const [name, value] of [...entries, ...entries]) {
    const add = (own: unknown) => ({ ...kept, [name]: own });
    const isNested = typeof value === 'object' && value !== null && isPlain(value);
    const next = add(
      isNested ? keepAcceptedParams(value as Params, (own) => check(add(own))) : value,
    );
    if (accepts(next)) kept = next;
  }
  return markAsSaved(kept);
}

type Settled = { readonly summary: { readonly settings?: Settings | undefined } };

/** A warm start takes options from its model. They belong to the new one's `params`, as if the caller had repeated them. */
export function addInheritedParams<Fitted extends Settled>(
  params: Params,
  fitted: Fitted,
  rules: { restore: (fitted: Fitted) => object; resolve: (params: Params) => unknown },
): Params {
  const settings = fitted.summary.settings?.options ?? {};
  if (!Object.values(settings).some(({ by }) => by === 'warm-start')) return params;
  const inherited = Object.entries(rules.restore(fitted)).filter(
    ([name]) => settings[name]?.by === 'warm-start' && params[name] === undefined,
  );
  const all = { ...params, ...Object.fromEntries(inherited) };
  // A class may have the option under another name too.
  return attempt(() => rules.resolve(all)) === undefined ? params : all;
}

/** The options that the class `estimator` fitted a loaded `model` with, if its card has them. After a replay, it is the source of the settings. */
export function readGivenParams(
  { training }: { readonly training: Params },
  estimator: string,
  model: object,
): Params | undefined {
  const given = training['given'] as GivenParams | undefined;
  if (given?.estimator !== estimator) return undefined;
  const { settings, ...params } = structuredClone(given.params);
  return markAsSaved({ ...params, ...(settings === true && { settings: model }) });
}
