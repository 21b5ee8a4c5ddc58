// A model of several targets contains an ordinary model for each target:
//
//   facts     { …facts that are equal for all targets, targets: [{ name, facts }, …] }
//   tensors   0.nodes, 1.nodes … with a prefix: one target's own; means … without a prefix: shared by all targets
import { refuse, SystemError } from '../../base/errors.ts';
import type { Schema } from '../../engine/dataset/schema.ts';
import { schemaFor } from '../../engine/dataset/targets.ts';

type Facts = Readonly<Record<string, unknown>>;
type Own = { readonly name: string; readonly facts: Facts };

/** A model with any representation of tensors: in a host's memory, or as read from files. */
type Holder<T> = { readonly model: string; readonly facts: Facts; readonly tensors: readonly T[] };
type Named = { readonly name: string };

export type OneOf<T> = { readonly name: string; readonly trained: Holder<T> };

/** @throws ERR_CONFIG for a model of several targets; `what`: the command or option that needs a single target */
export function requireOne(facts: Facts, what: string): void {
  const names = targetsIn(facts);
  if (names === undefined) return;
  const rule = `${what} is for models of one column, and this one predicts ${names.join(', ')}`;
  throw new SystemError('ERR_CONFIG', `${rule}: train one by itself for it`);
}

/** Names of the targets of a model; undefined for a model of a single target. */
export const targetsIn = (facts: Facts): readonly string[] | undefined =>
  (facts['targets'] as readonly Own[] | undefined)?.map(({ name }) => name);

/** The models of all targets. `schemaOf`: derives the schema of one target from the common schema. */
export function modelsBy<T extends Named>(
  { model, facts, tensors }: Holder<T>,
  schemaOf: typeof schemaFor,
): readonly OneOf<T>[] {
  const { targets, schema, ...shared } = facts;
  const hasNumber = (tensor: T) => /^\d+\./.test(tensor.name);
  return (targets as readonly Own[]).map(({ name, facts: own }, t) => {
    const prefix = `${t}.`;
    const named = tensors.flatMap((tensor) => {
      if (tensor.name.startsWith(prefix)) {
        return [{ ...tensor, name: tensor.name.slice(prefix.length) }];
      }
      return hasNumber(tensor) ? [] : [tensor];
    });
    const columns = schema === undefined ? {} : { schema: schemaOf(schema as Schema, name) };
    return { name, trained: { model, facts: { ...shared, ...own, ...columns }, tensors: named } };
  });
}

export const modelsIn = <T extends Named>(trained: Holder<T>): readonly OneOf<T>[] =>
  modelsBy(trained, schemaFor);

/** The model of one target. @throws ERR_CONFIG for an unknown name */
export function modelIn<T extends Named>(trained: Holder<T>, name: string): OneOf<T> {
  const all = modelsIn(trained);
  const found = all.find((own) => own.name === name);
  if (found !== undefined) return found;
  const names = all.map((own) => own.name).join(', ');
  const got = name === 'last' ? '' : `, got "${name}"`;
  refuse(`the model predicts ${names}: --label names one of them${got}`);
}

/** Merges per-target models into one set of facts and tensors. A tensor that all of them share is stored once. */
export function holding<T extends Named & { readonly at: number }>(
  models: readonly OneOf<T>[],
): Pick<Holder<T>, 'facts' | 'tensors'> {
  const [first, ...others] = models.map(({ trained }) => trained);
  const text = (facts: Facts, name: string) => JSON.stringify(facts[name]);
  const shared = Object.entries(first!.facts).filter(
    ([name]) =>
      name !== 'schema' &&
      others.every(({ facts }) => text(facts, name) === text(first!.facts, name)),
  );
  const isShared = new Set(['schema', ...shared.map(([name]) => name)]);
  const own = ({ facts }: Holder<T>) =>
    Object.fromEntries(Object.entries(facts).filter(([name]) => !isShared.has(name)));
  const inAll = ({ name, at }: T) =>
    others.every(({ tensors }) => tensors.some((other) => other.name === name && other.at === at));
  const common = first!.tensors.filter(inAll);
  const names = new Set(common.map(({ name }) => name));
  return {
    facts: {
      ...Object.fromEntries(shared),
      targets: models.map(({ name, trained }) => ({ name, facts: own(trained) })),
    },
    tensors: [
      ...common,
      ...models.flatMap(({ trained }, t) =>
        trained.tensors
          .filter(({ name }) => !names.has(name))
          .map((tensor) => ({ ...tensor, name: `${t}.${tensor.name}` })),
      ),
    ],
  };
}
