// A model of several targets contains an ordinary model for each target:
//
//   facts     { …facts that are equal for all targets, targets: [{ name, facts }, …] }
//   tensors   0.nodes, 1.nodes … with a prefix: one target's own; means … without a prefix: shared by all targets
import { throwConfigError, SystemError } from '../../../base/errors.ts';
import { msg, type Message } from '../../../base/message.ts';
import { schemaForTarget } from '../../../engine/dataset/targets.ts';
import type { AnyFacts, TargetsFacts } from '../model/facts.ts';

/** A model with any representation of tensors: in a host's memory, or as read from files. */
type ModelWith<T, Facts = AnyFacts> = {
  readonly model: string;
  readonly facts: Facts;
  readonly tensors: readonly T[];
};
type Named = { readonly name: string };

export type TargetModel<T, Facts = AnyFacts> = {
  readonly name: string;
  readonly trained: ModelWith<T, Facts>;
};

/** @throws ERR_CONFIG for a model of several targets; `what`: the command or option that needs a single target */
export function requireSingleTarget(facts: AnyFacts, what: Message): void {
  const names = listTargetNames(facts);
  if (names === undefined) return;
  const rule = msg`${what} supports only single-target models, and this one predicts ${names.join(', ')}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}: train a separate model for that target`);
}

/** Names of the targets of a model; undefined for a model of a single target. */
export const listTargetNames = (facts: AnyFacts): readonly string[] | undefined =>
  facts.targets?.map(({ name }) => name);

/** The models of all targets. `deriveSchema`: derives the schema of one target from the common schema. */
export function splitTargetsWith<T extends Named>(
  { model, facts, tensors }: ModelWith<T>,
  deriveSchema: typeof schemaForTarget,
): readonly TargetModel<T>[] {
  const { targets, schema, ...shared } = facts;
  const [common, own] = [[] as T[], targets!.map((): T[] => [])];
  for (const tensor of tensors) {
    const [prefix, t] = /^(\d+)\./.exec(tensor.name) ?? [];
    if (prefix) own[Number(t)]?.push({ ...tensor, name: tensor.name.slice(prefix.length) });
    else common.push(tensor);
  }
  return targets!.map(({ name, facts: targetFacts }, t) => {
    const named = [...common, ...own[t]!];
    const columns = schema === undefined ? {} : { schema: deriveSchema(schema, name) };
    return {
      name,
      trained: { model, facts: { ...shared, ...targetFacts, ...columns }, tensors: named },
    };
  });
}

export const splitTargets = <T extends Named>(trained: ModelWith<T>): readonly TargetModel<T>[] =>
  splitTargetsWith(trained, schemaForTarget);

/** The model of one target. @throws ERR_CONFIG for an unknown name */
export function selectTarget<T extends Named>(trained: ModelWith<T>, name: string): TargetModel<T> {
  const all = splitTargets(trained);
  const match = all.find((target) => target.name === name);
  if (match !== undefined) return match;
  const names = all.map((target) => target.name).join(', ');
  const got = name === 'last' ? '' : `, got "${name}"`;
  throwConfigError(msg`the model predicts ${names}: choose one with --label${got}`);
}

/** Merges per-target models into one set of facts and tensors. A tensor that all of them share is stored once. */
export function mergeTargets<T extends Named & { readonly at: number }>(
  models: readonly TargetModel<T>[],
): Pick<ModelWith<T, AnyFacts & TargetsFacts>, 'facts' | 'tensors'> {
  const [first, ...others] = models.map(({ trained }) => trained);
  const text = (facts: AnyFacts, name: string) => JSON.stringify(facts[name]);
  const shared = Object.entries(first!.facts).filter(
    ([name]) =>
      name !== 'schema' &&
      others.every(({ facts }) => text(facts, name) === text(first!.facts, name)),
  );
  const isShared = new Set(['schema', ...shared.map(([name]) => name)]);
  const specificFacts = ({ facts }: ModelWith<T>) =>
    Object.fromEntries(Object.entries(facts).filter(([name]) => !isShared.has(name)));
  const inAll = ({ name, at }: T) =>
    others.every(({ tensors }) => tensors.some((other) => other.name === name && other.at === at));
  const common = first!.tensors.filter(inAll);
  const names = new Set(common.map(({ name }) => name));
  return {
    facts: {
      ...Object.fromEntries(shared),
      targets: models.map(({ name, trained }) => ({ name, facts: specificFacts(trained) })),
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
