// The options of an ensemble hold other estimators. A key such as `forest__maxDepth` or `finalEstimator__C` changes an option
// of one of them, and the name of a member replaces it.
import { configError, throwConfigError } from '../../../base/errors.ts';
import { snapshotEstimator } from '../estimators/estimator-info.ts';
import { isLibraryModel } from '../fitted/library-model.ts';
import { addHiddenEntries } from '../fitted/fitted-params.ts';
import {
  requireOptionsObject,
  rejectUnknownOptions,
  type KeyTree,
} from '../options/resolve-options.ts';
import { isFrozen, type Part, type SharedParams } from './training.ts';

type NamedPart = readonly [name: string, part: Part | 'drop'];

export type EnsembleParams = SharedParams & {
  readonly estimators?: readonly NamedPart[];
  readonly [option: string]: unknown;
};

export type ParamSpec = {
  readonly name: string;
  /** All options. `estimators` is a list of named members. */
  readonly keys: KeyTree;
  /** The option that holds a single estimator, and its default. */
  readonly slot?: { readonly name: string; readonly createDefault: () => Part };
};

export const isPart = (part: unknown): part is Part =>
  typeof part === 'object' &&
  part !== null &&
  (!isFrozen(part) || isLibraryModel(part) || 'bestEstimator' in part);

/** The members that are not dropped. */
export const listActiveParts = ({ estimators = [] }: EnsembleParams) =>
  estimators.filter((entry): entry is readonly [string, Part] => entry[1] !== 'drop');

/** The estimator of the option that holds a single one. */
export const readSlot = ({ slot }: ParamSpec, params: EnsembleParams): Part =>
  (params[slot!.name] as Part | null | undefined) ?? slot!.createDefault();

/** All estimators of an ensemble, by the names that their options begin with. */
export const listParts = (spec: ParamSpec, params: EnsembleParams) => [
  ...listActiveParts(params),
  ...(spec.slot ? [[spec.slot.name, readSlot(spec, params)] as const] : []),
];

/** @throws ERR_CONFIG */
function checkMembers({ name, keys }: ParamSpec, list: unknown): void {
  const rule = `${name} takes named estimators, as in new ${name}([['first', a], ['second', b]])`;
  if (!Array.isArray(list) || list.length === 0) throw configError(rule, 'no list of estimators');
  const entries = list as readonly NamedPart[];
  entries.forEach((entry, at) => {
    if (typeof entry?.[0] !== 'string' || !(entry[1] === 'drop' || isPart(entry[1])))
      throw configError(rule, `something else as estimator ${at + 1}`);
    const isRepeated = entries.findIndex(([other]) => other === entry[0]) < at;
    if (/^$|__/.test(entry[0]) || isRepeated || Object.hasOwn(keys, entry[0])) {
      const nameRule = `the name of an estimator must be unique, no option of ${name}, and without "__"`;
      throw configError(nameRule, entry[0]);
    }
  });
}

/** Splits `forest__maxDepth` into the name of an estimator and its option, which is empty for the estimator itself. */
export function splitKey(key: string): readonly [part: string, option: string] {
  const [part, ...rest] = key.split('__');
  return [part === 'final_estimator' ? 'finalEstimator' : part!, rest.join('__')];
}

/** A copy of an estimator with those of `changes` that are for it. */
function changePart(name: string, part: Part, changes: object): Part {
  const own = Object.entries(changes).flatMap(([key, value]: [string, unknown]) => {
    const [owner, option] = splitKey(key);
    return owner === name && option !== '' ? [[option, value] as const] : [];
  });
  if (own.length === 0) return snapshotEstimator(part);
  if (isFrozen(part) || typeof part.clone !== 'function')
    throwConfigError(`${name} is fitted or has no clone method, so ${own[0]![0]} cannot change`);
  return part.clone(Object.fromEntries(own) as never) as Part;
}

/** The options after `changes`, with copies of the estimators. @throws ERR_CONFIG for an unknown or invalid option */
export function applyChanges(
  spec: ParamSpec,
  params: EnsembleParams,
  changes: Readonly<Record<string, unknown>>,
): EnsembleParams {
  const { name, keys, slot } = spec;
  requireOptionsObject(name, changes, keys);
  const list = changes['estimators'] ?? params.estimators;
  if ('estimators' in keys) checkMembers(spec, list);
  const members = 'estimators' in keys ? (list as readonly NamedPart[]) : [];
  const names = members.map(([member]) => member);
  const isNested = (key: string) =>
    names.includes(splitKey(key)[0]) || (key.includes('__') && splitKey(key)[0] === slot?.name);
  const own = Object.fromEntries(Object.entries(changes).filter(([key]) => !isNested(key)));
  const prefixes = [...names, ...(slot ? [slot.name] : [])].join('__ or ');
  rejectUnknownOptions(name, own, keys, (key) =>
    key.includes('__') ? `an option of its estimators begins with ${prefixes}__` : undefined,
  );
  const changed: Record<string, unknown> = { ...params, ...own };
  if (members.length > 0) {
    const replaced = members.map(([member, part]) => [member, changes[member] ?? part]);
    checkMembers(spec, replaced);
    changed['estimators'] = (replaced as unknown as NamedPart[]).map(([member, part]) => [
      member,
      part === 'drop' ? part : changePart(member, part, changes),
    ]);
  }
  const isSlotChanged = Object.keys(changes).some(
    (key) => isNested(key) && splitKey(key)[0] === slot?.name,
  );
  if (slot && (changed[slot.name] ?? isSlotChanged) !== false) {
    const part = readSlot(spec, changed);
    if (!isPart(part)) throw configError(`${slot.name} of ${name} must be an estimator`, part);
    changed[slot.name] = changePart(slot.name, part, changes);
  }
  return changed;
}

/** The options, in which those of the estimators can also be read, as `name__option`. A copy leaves these out. */
export function exposeNestedParams(spec: ParamSpec, params: EnsembleParams): EnsembleParams {
  const exposed = { ...params };
  for (const [name, part] of listParts(spec, params)) {
    if (isFrozen(part)) continue;
    const { getParams } = part as { readonly getParams?: () => object };
    addHiddenEntries(exposed, getParams?.call(part) ?? part.params ?? {}, `${name}__`);
  }
  return exposed;
}
