// Makes methods of a class public asynchronous calls.
import { readAbortOptions } from '../options/abort-options.ts';
import { dropLabels, dropMapArguments, type KeyTree } from '../options/resolve-options.ts';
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

/** `calls`: for each method the options that it takes besides `AbortOptions`, or `true` if it checks its options itself. */
export function declareCalls<Instance extends object>(
  { prototype }: { readonly prototype: Instance },
  calls: { readonly [Name in keyof Instance]?: KeyTree | true },
): void {
  for (const [name, keys] of Object.entries(calls) as [string, KeyTree | true][]) {
    const method = Reflect.get(prototype, name) as Method;
    Object.assign(prototype, {
      [name](...given: unknown[]) {
        return runMethod(given, (args) =>
          method.apply(this, keys === true ? args : checkArguments(name, method, args, keys)),
        );
      },
    });
  }
}
