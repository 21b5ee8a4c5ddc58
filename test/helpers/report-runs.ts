// Made-up results for perpetuum report, in two worlds: in one all claims are true, in the other policies,
// schedules, partitions and threads make no difference, or cost more than they gain.
import type { Line, Results, Run } from '../../src/tools/report/run.ts';

/** The word behind an option. */
const after = (args: readonly string[], option: string) => args[args.indexOf(option) + 1] ?? '';

const moments = Array.from({ length: 21 }, (_, i) => i / 20);
/** Distance of a model from the optimum after a share of its training. */
const above = (share: number) => 0.5 * Math.exp(-10 * share);
const minObjective = 0.25;

const parseMs = (time: string) => Number.parseFloat(time) * (time.endsWith('us') ? 0.001 : 1);

/**
 * Four times as many hosts take a quarter of the time; stalls double it where all wait for all, and there each clock also waits
 * for two messages.
 */
function simulated(args: readonly string[], claimed: boolean): readonly Line[] {
  const hosts = Number(after(args, '--hosts'));
  const stalls = args.includes('--straggler');
  const messages = args.includes('--push')
    ? (2 * parseMs(after(args, '--latency'))) / parseMs(after(args, '--push'))
    : 0;
  return after(args, '--only')
    .split(',')
    .map((policy) => {
      const [consistency = '', staleness = '0'] = policy.split(':');
      const waits = consistency === 'bsp' || !claimed;
      const seconds = (64 / hosts) * (stalls && waits ? 2 : 1) * (waits ? 1 + messages : 1);
      const clocks = consistency === 'bsp' || claimed ? 100 : 150;
      const stalenessHistogram = consistency === 'essp' && claimed ? [80, 20] : [0, 20, 80];
      const meanStaleness = consistency === 'essp' && claimed ? 0.2 : 1.8;
      const objectives = moments.map((share) => ({
        seconds: share * seconds,
        clocks: share * clocks,
        clocksMean: share * clocks,
        objective: minObjective + above(share),
      }));
      const read = { stalenessHistogram, meanStaleness };
      return {
        event: 'policy',
        consistency,
        staleness: Number(staleness),
        seconds,
        ...read,
        objectives,
        objective: objectives.at(-1).objective,
      };
    });
}

function topics(args: readonly string[], claimed: boolean): readonly Line[] {
  const parts = Number(after(args, '--partitions'));
  const worse = parts > 1 && !claimed ? 1.05 : 1;
  return moments.slice(1).map((share, i) => ({
    event: 'clock',
    iteration: 2 * (i + 1),
    logLikelihood: -8 * (1 + above(share)) * worse,
    drift: parts > 1 ? 0.01 * Math.exp(-5 * share) : 0,
  }));
}

function lasso(args: readonly string[], claimed: boolean): readonly Line[] {
  const isOpen = after(args, '--dependency-threshold') === '1' && args.includes('--no-damping');
  const isDynamic = !args.includes('--schedule') || after(args, '--schedule') === 'dynamic';
  const updates = (isDynamic || !claimed ? 1 : 5) * 10_000;
  const course: Line[] = moments.map((share) => {
    return { event: 'clock', updates: share * updates, objective: 1, gap: 0.01 ** share };
  });
  if (isOpen && claimed)
    course.push({ event: 'clock', updates, objective: 1, latest: 1e30, gap: 1 });
  const stalled = isOpen && claimed ? { stalled: 'divergence' } : {};
  return [
    ...course,
    {
      event: 'done',
      metrics: { updates },
      nIter: 10,
      gapScale: 1,
      seconds: { train: updates },
      ...stalled,
    },
  ];
}

/** Seconds of training for timed runs. */
function timed(args: readonly string[], claimed: boolean): number {
  if (args[0] === 'launch') return after(args, '--consistency') === 'bsp' || !claimed ? 2 : 1;
  return claimed ? 4 / Number(after(args, '--threads')) : 4;
}

/** Three restarts double the time. */
function boosting(kills: readonly number[], claimed: boolean): readonly Line[] {
  const isHit = kills.length > 0;
  const course = moments.map((share, iteration) => {
    const sinceStart = share * (isHit ? 20 : 10);
    return { event: 'clock', iteration, objective: minObjective + above(share), sinceStart };
  });
  const modelHash = isHit && !claimed ? 'b' : 'a';
  return [...course, { event: 'done', modelHash, restarts: kills.length }];
}

function createLines({ args, kills }: Run, claimed: boolean): readonly Line[] {
  if (kills !== undefined) return boosting(kills, claimed);
  if (args[0] === 'simulate') return simulated(args, claimed);
  if (args.includes('lasso')) return lasso(args, claimed);
  if (args.includes('lda') && args.includes('--partitions')) return topics(args, claimed);
  return [
    {
      event: 'done',
      objective: minObjective,
      clocks: 100,
      seconds: { train: timed(args, claimed) },
    },
  ];
}

const rates = (many: number) => ({
  readBytes: many,
  copyBytes: many,
  operations: many,
  fusedOperations: many,
  chainedLoads: many,
  randomLoads: many,
});

export function createResults(claimed: boolean): Results {
  const machine = [{ threads: 2, one: rates(1), all: rates(2) }];
  return { of: (run) => createLines(run, claimed), machine };
}
