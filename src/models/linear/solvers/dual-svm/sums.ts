// The vectors that a phase sums over the replicas of its problems. A single replica writes them to their buffers. Several
// replicas pack those of all problems into one vector, which takes one all-reduce.
import type { Context } from '../../../../engine/program/program.ts';
import {
  getShape,
  gramBytes,
  type MarginOptions,
  type Phase,
  type SecondOrderCall,
} from './layout.ts';

/** The buffers that have a sum for each problem. */
export type SumName = 'parts' | 'grams' | 'besides';

/** `at`: the address in its buffer. `offset`: the position in the packed vector. */
type Sum = Readonly<Record<'problem' | 'at' | 'offset' | 'bytes', number>> & {
  readonly name: SumName;
};

const stageSums: Partial<Record<SecondOrderCall['part'], readonly SumName[]>> = {
  system: ['parts', 'grams'],
  descend: ['parts', 'grams'],
  product: ['parts'],
  diagonal: ['parts'],
  end: ['parts'],
  foretell: ['besides'],
};

function listNames(phase: Phase, problem: number, partitions: number): readonly SumName[] {
  if (phase.kind === 'inside') return stageSums[phase.calls[problem]!.part] ?? [];
  if (phase.kind === 'measure') return phase.sides[problem] === 0 ? [] : ['parts'];
  return phase.kind === 'ascend' && partitions > 1 ? ['parts'] : [];
}

export function listSums(
  ctx: Context<MarginOptions>,
  phase: Phase,
  problems: readonly number[],
): readonly Sum[] {
  const shape = getShape(ctx);
  const sizes = { parts: shape.bytes, grams: gramBytes(shape), besides: 2 * shape.bytes };
  let end = 0;
  return problems.flatMap((problem) =>
    listNames(phase, problem, ctx.partitions)
      .filter((name) => sizes[name] > 0)
      .map((name) => {
        const bytes = sizes[name];
        end += bytes;
        return {
          name,
          problem,
          bytes,
          at: ctx.buffer(name) + problem * bytes,
          offset: end - bytes,
        };
      }),
  );
}
