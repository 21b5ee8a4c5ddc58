// Finds loop-carried dependencies, such as accumulators. A loop with one accumulator pays the latency of an addition
// in every iteration; with four accumulators it can be four times as fast.
import { maxBy } from '../../../base/lists.ts';
import type { Body, Module } from '../../../engine/wasm/module.ts';
import { isSlow, type ValueType } from '../../../engine/wasm/opcodes.ts';
import type { Step } from '../../../engine/wasm/sites.ts';

/** The locals that a stack value depends on, each with the latency of the path from that local to the value. */
type Dependencies = ReadonlyMap<number, number>;
/** A pseudo-local for values whose origin is not tracked, and which may therefore change in each iteration. */
const untracked = -1;
const untrackedValue: Dependencies = new Map([[untracked, 0]]);

/** The loop-carried dependencies of a loop. */
export type Chains = {
  /** Number of floating-point accumulators: locals that are updated from their own previous value. */
  readonly carried: number;
  /** Latency per iteration of the longest dependency chain, in units of one floating-point addition. */
  readonly steps: number;
  /** Divisions with a loop-invariant divisor, and square roots of a loop-invariant value. */
  readonly hoistable: readonly { readonly site: number; readonly name: string }[];
};

/** Latencies relative to a floating-point addition; they are similar on all processors. The first match wins. */
const latencies: readonly (readonly [RegExp, number])[] = [
  [/^f\d+(x\d+)?\.(div|sqrt)$/, 4],
  [/^f\d+(x\d+)?\.(add|sub|mul|min|max|convert|promote|demote|relaxed_n?madd)/, 1],
  [/\.load/, 1.25],
  [/\.(div|rem)_/, 5],
  [/\.mul$/, 0.75],
];
const lookUpLatency = (name: string): number =>
  latencies.find(([names]) => names.test(name))?.[1] ?? 0.25;

const isFloating = (letter: ValueType | undefined) =>
  letter === 'f' || letter === 'F' || letter === 'v';

/** Finds the loop-carried dependencies in `steps`, the body of one loop. */
export function findChains({ bodies }: Module, body: Body, steps: readonly Step[]): Chains {
  const stack: Dependencies[] = [];
  /** Dependencies of each local written in this iteration. Other locals still hold their earlier value. */
  const values = new Map<number, Dependencies>();
  const slow: { site: number; name: string; operand: Dependencies }[] = [];
  const take = (count: number): Dependencies => {
    const gone = stack.splice(Math.max(0, stack.length - count), count);
    const longest = new Map<number, number>();
    for (const [local, latency] of gone.flatMap((from) => [...from])) {
      longest.set(local, Math.max(latency, longest.get(local) ?? 0));
    }
    return longest;
  };
  for (const { instruction, site } of steps) {
    const { opcode, numbers } = instruction;
    const [local = 0] = numbers;
    const { name } = opcode;
    if (isSlow(name)) slow.push({ site, name, operand: stack.at(-1) ?? untrackedValue });
    if (opcode.takes !== undefined) {
      const from = take(opcode.takes.length);
      const after = new Map(
        [...from].map(([each, latency]) => [each, latency + lookUpLatency(name)]),
      );
      for (const _ of opcode.gives) stack.push(after);
    } else if (name === 'local.get') {
      stack.push(values.get(local) ?? new Map([[local, 0]]));
    } else if (name === 'local.set' || name === 'local.tee') {
      const from = take(1);
      values.set(local, from);
      if (name === 'local.tee') stack.push(from);
    } else if (name === 'call') {
      const { type } = bodies[local]!;
      take(type.takes.length);
      for (const _ of type.results) stack.push(untrackedValue);
    } else if (name === 'select') {
      take(1);
      stack.push(new Map([...take(2), ...untrackedValue]));
    } else if (/^(if|br_if|drop)$/.test(name)) take(1);
  }
  const carried = [...values].map(([local, from]) => ({ local, steps: from.get(local) ?? 0 }));
  const sums = carried.filter(({ local, steps }) => steps > 0 && isFloating(body.locals[local]));
  const varies = (local: number) => local === untracked || values.has(local);
  const hoistable = slow
    .filter(({ operand }) => ![...operand.keys()].some(varies))
    .map(({ site, name }) => ({ site, name }));
  return {
    hoistable,
    carried: sums.length,
    steps: maxBy(carried, ({ steps }) => steps, 0),
  };
}
