// Draws the plan of a seed for the fuzz of scheduled programs: hosts, tables, pipeline, sizes, faults.
import { createPrng, type Prng } from '../../src/base/prng.ts';
import type { SendOptions } from '../../src/engine/runtime/plan.ts';
import { drawSending, drawSettings, drawTrouble, pickOne, type FuzzPlan } from './ps-plan.ts';
import type { TableSpec } from '../../src/engine/parameter-server/types.ts';

export type ScheduledPlan = Pick<
  FuzzPlan,
  'seed' | 'threads' | 'clocks' | 'tables' | 'settings' | 'faults' | 'pushMs' | 'burstBytes'
> & {
  /** Phases in flight before the one that is pulled next. */
  readonly pipeline: number;
  readonly sending: SendOptions;
  /** The push of this worker fails, at this clock or at the next one that it has work at. */
  readonly failure: { readonly worker: number; readonly clock: number } | undefined;
};

function drawTables(prng: Prng): readonly TableSpec[] {
  return Array.from({ length: 1 + prng.below(3) }, (_, i): TableSpec => {
    const access = pickOne(prng, ['snapshot', 'snapshot', 'rows', 'none']);
    const type = pickOne(prng, ['i32', 'f32']);
    return { name: `t${i}`, rows: 1 + prng.below(12), columns: 1 + prng.below(6), access, type };
  });
}

export function drawScheduled(seed: number): ScheduledPlan {
  const prng = createPrng(seed, 8);
  const size = 2 + prng.below(4);
  const threads = Array.from({ length: size }, () => 1 + prng.below(3));
  const workers = threads.reduce((a, b) => a + b);
  const clocks = 3 + prng.below(10);
  const base = 0.05 * 200 ** prng.uniform();
  const slowest = prng.below(3) === 0 ? 1 + 4 * prng.uniform() : 1;
  const pushMs = threads.map((_, rank) => base * (rank === size - 1 ? slowest : 1));
  const failure = { worker: prng.below(workers), clock: prng.below(clocks) };
  return {
    seed,
    threads,
    clocks,
    pushMs,
    tables: drawTables(prng),
    pipeline: pickOne(prng, [0, 0, 0, 1, 2, 5]),
    sending: { ...drawSending(prng), early: false },
    burstBytes: pickOne(prng, [200, 2000, 50_000]),
    failure: prng.below(12) === 0 ? failure : undefined,
    settings: drawSettings(prng),
    faults: drawTrouble(prng, size, 1.5 * clocks * base * slowest + 100),
  };
}
