// Claims about the parameter server, tested on simulated hosts: the program itself evaluates the values that it
// reads. The numbers are those of docs/petuum-claims.md.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Prng } from '../../../src/base/prng.ts';
import { defineProgram } from '../../../src/engine/program/program.ts';
import type { Consistency } from '../../../src/engine/parameter-server/freshness.ts';
import { runCluster, type ClusterRun } from '../../helpers/cluster.ts';
import { all, longTest } from '../../helpers/long.ts';

/** Four hosts of two workers, one of which takes nine times as long. */
const slow = { hosts: 4, threads: 2, slowRank: 3, audit: false } as const;
const workers = slow.hosts * slow.threads;

type Read = {
  readonly clock: number;
  readonly worker: number;
  /** Clocks of every worker whose updates are in the read values. */
  readonly seen: readonly number[];
};

/** All reads of a run in which every worker adds 1 a clock to a row of its own. */
function collectReads(run: ClusterRun): readonly Read[] {
  const reads: Read[] = [];
  const counting = defineProgram<unknown, unknown, null>({
    name: 'counting',
    tables: () => [{ name: 'clocks', rows: workers, columns: 1, type: 'i32' }],
    clocks: () => 40,
    start: () => null,
    push(ctx) {
      const { worker, clock } = ctx;
      const seen = Array.from({ length: workers }, (_, w) => ctx.table('clocks').get(w)[0]!);
      reads.push({ worker, clock, seen });
      ctx.table('clocks').inc(worker, [1]);
    },
  });
  runCluster(counting, run);
  assert.is(reads.length, 40 * workers);
  return reads;
}

/** Clocks that a read lags behind its reader. */
const computeLag = ({ clock, seen }: Read) => clock - Math.min(...seen);

test('T3 and T5: a reader is at most s clocks ahead, its state at most 2s(P − 1) updates off', () => {
  const policies: readonly (readonly [Consistency, number])[] = [
    ['bsp', 0],
    ['ssp', 5],
    ['essp', 5],
    ...(all
      ? ([
          ['ssp', 1],
          ['essp', 1],
          ['ssp', 12],
          ['essp', 12],
        ] as const)
      : []),
  ];
  for (const [consistency, staleness] of policies) {
    const reads = collectReads({ ...slow, consistency, staleness });
    const says = `${consistency}, s = ${staleness}`;
    for (const { worker, clock, seen } of reads) {
      assert.is(seen[worker], clock, `${says}: its own updates are there, each once`);
    }
    assert.is(Math.max(...reads.map(computeLag)), staleness, `${says}: the greatest lag`);
    const off = reads.map(({ clock, seen }) =>
      seen.reduce((sum, clocks) => sum + Math.abs(clocks - clock), 0),
    );
    const [most, bound] = [Math.max(...off), 2 * staleness * (workers - 1)];
    // The bound is not kept by waiting for all.
    assert.ok(most <= bound && most >= bound / 3, `${says}: ${most} updates of ${bound}`);
  }
});

/**
 * Σ f_t(x̃_t) − f_t(x*) of SGD on f(x) = |x − x*|, so L = 1, by the theorem's steps for `assumed` clocks of
 * staleness; as a share of the bound. It begins as far from x* as the theorem allows: ½(x − x*)² = F².
 */
function regretShare(
  staleness: number,
  clocks: number,
  { assumed = staleness, early = false },
): number {
  const many = 16;
  const spread = 2 * (assumed + 1) * many;
  let regret = 0;
  const descent = defineProgram<unknown, unknown, null>({
    name: 'descent',
    tables: () => [{ name: 'x', rows: 1, columns: 1 }],
    clocks: () => clocks,
    start: () => null,
    push(ctx) {
      const away = ctx.table('x').get(0)[0]! - Math.SQRT2;
      regret += Math.abs(away);
      const step = 1 / Math.sqrt(spread * (ctx.clock * many + ctx.worker + 1));
      ctx.table('x').inc(0, [-step * Math.sign(away)]);
    },
  });
  runCluster(descent, { ...slow, hosts: many, threads: 1, consistency: 'ssp', staleness, early });
  return regret / (4 * Math.sqrt(spread * clocks * many));
}

longTest('T4: regret of SGD is at most 4FL√(2(s + 1)PT)', () => {
  for (const staleness of [0, 7]) {
    for (const times of [1, 8]) {
      // Sixteen hosts exchange their updates in rounds, unless they send early.
      for (const early of [false, true]) {
        const share = regretShare(staleness, times * (staleness + 1), { early });
        assert.ok(share <= 1, `s = ${staleness}, ${times * (staleness + 1)} clocks: ${share}`);
      }
    }
  }
  // Reads that are staler than its steps allow for break the bound: it is not one that always holds.
  // Rounds would refresh all copies as soon as the first host finishes, so the reads would not be that stale.
  const share = regretShare(1000, 50, { assumed: 0, early: true });
  assert.ok(share > 1, `s = 1000 with the steps of s = 0: ${share}`);
});

type Moments = { readonly mean: number; readonly variance: number };

function computeMoments(values: readonly number[]): Moments {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  const squares = values.reduce((sum, value) => sum + (value - mean) ** 2, 0);
  return { mean, variance: squares / values.length };
}

test('T6: reads are fresher under essp than under ssp, and their lags vary less', () => {
  const { slowRank: _, ...even } = slow;
  const lags = (run: typeof even | typeof slow) =>
    (['ssp', 'essp'] as const).map((consistency) =>
      computeMoments(collectReads({ ...run, consistency, staleness: 6 }).map(computeLag)),
    ) as [Moments, Moments];
  const [ssp, essp] = lags(even);
  const says = `${JSON.stringify(essp)} and ${JSON.stringify(ssp)}`;
  assert.ok(essp.mean < ssp.mean / 2 && essp.variance < ssp.variance / 2, says);
  const [late, eager] = lags(slow);
  assert.ok(eager.mean < late.mean, `beside a slow host ${eager.mean} and ${late.mean}`);
});

/** Standard normal (Box and Muller 1958). */
const normal = (prng: Prng) =>
  Math.sqrt(-2 * Math.log(1 - prng.uniform())) * Math.cos(2 * Math.PI * prng.uniform());

/** Variance over many variables that each descend to 0 alone, with noise of their own: by clock. */
function measureVariances(staleness: number): readonly number[] {
  const columns = 512;
  const variances: number[] = [];
  const initial = (_: number, prng: Prng) =>
    Array.from({ length: columns }, () => 10 * normal(prng));
  const noisy = defineProgram<unknown, unknown, null>({
    name: 'noisy',
    tables: () => [{ name: 'x', rows: 1, columns, initial }],
    clocks: () => 160,
    start: () => null,
    push(ctx) {
      const x = Array.from(ctx.table('x').get(0));
      const squares = x.reduce((sum, own) => sum + own * own, 0);
      if (ctx.worker === 0) variances[ctx.clock] = squares / columns;
      ctx.table('x').inc(
        0,
        x.map((own) => -0.02 * (own + normal(ctx.prng))),
      );
    },
  });
  const { slowRank: _, ...even } = slow;
  runCluster(noisy, { ...even, consistency: 'ssp', staleness });
  return variances;
}

test('T7: variance decreases toward the optimum and ends higher with more staleness', () => {
  const last = [0, 2, 8].map((staleness) => {
    const variances = measureVariances(staleness);
    const [first, soon, later] = [0, 20, 40].map((clock) => variances[clock]!);
    assert.ok(soon! < first! / 100 && later! < soon!, `s = ${staleness}: ${variances.join(' ')}`);
    return variances.slice(100).reduce((sum, own) => sum + own, 0) / 60;
  });
  assert.ok(last[1]! > 1.05 * last[0]! && last[2]! > 1.05 * last[1]!, last.join(' '));
});

test.run();
