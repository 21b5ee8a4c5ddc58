// Makes methods of a class public asynchronous calls.
import { readAbortOptions } from '../options/abort-options.ts';
import { metadataKeys } from '../inputs/roles.ts';
import {
  dropLabels,
  dropMapArguments,
  isOptionsObject,
  type KeyTree,
} from '../options/resolve-options.ts';
import { runMethod } from './life-cycle.ts';

type Method = (this: unknown, ...args: unknown[]) => Promise<unknown>;

/** The arguments of a method whose last parameter is `options: AbortOptions = {}`. @throws ERR_CONFIG */
function checkArguments(name: string, { length }: Method, args: unknown[], keys: KeyTree) {
  const data = Array.from({ length }, (_, i) => args[i]);
  const extra = dropMapArguments(args.slice(length));
  const takesLabels = name === 'score' && length === 1;
  const rest = takesLabels ? [dropLabels(extra[0]), ...extra.slice(1)] : extra;
  return [...data, readAbortOptions(name, rest, keys)];
}

/** False for labels by target, which are an object of lists. */
const areScoreOptions = (value: unknown) =>
  isOptionsObject(value) &&
  Object.entries(value).every(
    ([name, item]) =>
      name in metadataKeys || typeof item !== 'object' || !item || isOptionsObject(item),
  );

/** If the rows have their labels, the options of `score` and `report` may take the place of `y`. */
function insertLabels(name: string, { length }: Method, args: unknown[]): unknown[] {
  const takesLabels = (name === 'score' || name === 'report') && length > 1;
  const isShort = takesLabels && args.length === 2 && areScoreOptions(args[1]);
  return isShort ? args.toSpliced(1, 0, undefined) : args;
}

/** `calls`: for each method the options that it takes besides `AbortOptions`, or `true` if it checks its options itself. */
export function declareCalls<Instance extends object>(
  { prototype }: { readonly prototype: Instance },
  calls: { readonly [Name in keyof Instance]?: KeyTree | true },
): void {
  for (const [name, keys] of Object.entries(calls) as [string, KeyTree | true][]) {
    const method = Reflect.get(prototype, name) as Method;
    Object.assign(prototype, {
      [name](...given: unknown[]) {
        return runMethod(insertLabels(name, method, given), (args) =>
          method.apply(this, keys === true ? args : checkArguments(name, method, args, keys)),
        );
      },
    });
  }
}
