// Learns several targets with a model that predicts one: trains a model for each target, one after the other.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { withTarget } from '../../engine/dataset/targets.ts';
import { bytesOf } from '../store/tensors.ts';
import { meansOf } from '../metrics/worth.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { columnFacts } from './define.ts';
import type { Learnt, Train } from './learnt.ts';
import type { Tensor } from './model.ts';
import type { Metrics } from './options.ts';
import { tensorsOf } from '../store/stored.ts';
import type { Stored } from '../store/stored-rules.ts';
import { holding, type OneOf } from './targets.ts';

/** Moves the tensors down to `mark`, and frees all other memory after it. */
function keepOnly(arena: Arena, mark: number, tensors: readonly Tensor[]): readonly Tensor[] {
  const copies = tensors.map((tensor) => arena.u8.slice(tensor.at, tensor.at + bytesOf(tensor)));
  arena.release(mark);
  return tensors.map((tensor, i) => {
    const at = arena.allocate(copies[i]!.length + 16);
    arena.u8.set(copies[i]!, at);
    return { ...tensor, at };
  });
}

type Judged = Pick<Learnt, 'run' | 'passes' | 'converged'> & {
  readonly one: OneOf<Tensor>;
  readonly objective: number;
  readonly metrics: Metrics;
};

/** Wraps `train` so that it trains one model per target. `model`: the model's name. `state`: declares its tensors. */
export function learnEach<Values>(
  train: Train<Values>,
  { model, state }: { readonly model: string; readonly state: (stored: Stored) => void },
): Train<Values> {
  return async (session, request) => {
    const { data } = request;
    const { arena } = session.host;
    const all: Judged[] = [];
    for (const target of data.targets ?? []) {
      const mark = arena.mark();
      const own = withTarget(data, target);
      const learnt = await train(session, { ...request, data: own, test: undefined });
      const { facts: more, objective, metrics = {} } = learnt.judge ? await learnt.judge() : learnt;
      const facts = { ...columnFacts(own), ...learnt.facts, ...more };
      const tensors = Array.isArray(learnt.tensors)
        ? (learnt.tensors as readonly Tensor[])
        : tensorsOf(state, facts, learnt.tensors as Readonly<Record<string, number>>);
      const trained = { model, facts, tensors: keepOnly(arena, mark, tensors) };
      all.push({ ...learnt, one: { name: target.name, trained }, objective, metrics });
    }
    return joinedOf(data, all);
  };
}

/** Joins the results of several targets: objectives are added, metrics are averaged. */
function joinedOf(data: Samples, all: readonly Judged[]): Learnt {
  const { run } = all.at(-1)!;
  const sumOf = (of: (one: Judged) => number) => all.reduce((sum, one) => sum + of(one), 0);
  const ends = all.map(({ converged = null }) => converged);
  return {
    run: { ...run, clocks: sumOf((one) => one.run.clocks) },
    ...holdingAll(
      data,
      all.map(({ one }) => one),
    ),
    passes: sumOf((one) => one.passes),
    converged: ends.includes(null) ? null : ends.every(Boolean),
    objective: sumOf((one) => one.objective),
    metrics: meansOf(all.map(({ metrics }) => metrics)),
  };
}

/** Combines the per-target models into one model, whose schema covers all targets. */
function holdingAll(
  { schema }: Samples,
  models: readonly OneOf<Tensor>[],
): Pick<Learnt, 'facts'> & { readonly tensors: readonly Tensor[] } {
  const { facts, tensors } = holding(models);
  if (schema === undefined) return { facts, tensors };
  // The schema in a model's facts may have more detail about the columns than the data's schema.
  const known = models[0]!.trained.facts['schema'] as typeof schema | undefined;
  const { features } = known ?? schema;
  return { facts: { ...facts, schema: { ...schema, features } }, tensors };
}
