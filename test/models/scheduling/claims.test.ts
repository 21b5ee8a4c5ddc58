// Claims of the papers about scheduled coordinate descent, checked on designs with known correlations. Names and
// statements: T8, T9, T11 and T12 of Xing et al. 2015, Lee et al. 2014 and Bradley et al. 2011. Counts, never
// times; drawn by seeds.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { computeCorrelations, oneByOne, optimum, spectralRadius } from '../../oracle/coordinate.ts';
import {
  autoregressive,
  blocks,
  createDesign,
  textLike,
  type PhasesTestOptions,
  type Solution,
} from '../../helpers/designs.ts';
import { packageFolder } from '../../helpers/command.ts';
import { trainUntil } from '../../helpers/early-end.ts';
import { drive, withDrivenHost } from '../../helpers/driven.ts';
import { all, longTest, some } from '../../helpers/long.ts';

/** Distance of a run from the optimum after `updates` updates. */
function above({ trace }: Solution, updates: number, least: number): number {
  const row = trace.find((own) => own.updates >= updates) ?? trace.at(-1)!;
  return row.objective - least;
}

/** Updates and phases until the objective was within `share` of the way from start to optimum. */
function reached({ trace, start }: Solution, least: number, share: number) {
  const row = trace.find(({ objective }) => objective - least <= share * (start - least));
  return row ?? { updates: Infinity, phases: Infinity, objective: NaN, gap: NaN };
}

const speeches = join(packageFolder, 'examples/data/sotu.tsv.gz');
const fine = { certifyEvery: 0.1, tol: 1e-9 } as const;

test('T8: without the filter, priorities |δβ| + η and (δβ)² converge faster than uniform sampling', async () => {
  await withDrivenHost((host) => {
    for (const seed of [1, 2, 3]) {
      const J = 300;
      const rows = autoregressive({ rows: 200, columns: J, seed }, 0.8);
      const design = createDesign(rows, seed, { truth: 8 });
      const { value } = optimum(design, 1e-8);
      const ask: PhasesTestOptions = {
        ...fine,
        phaseSize: 1,
        threshold: 1,
        maxIter: 2,
        randomState: seed,
      };
      const far = (own: PhasesTestOptions) =>
        above(drive(host, design, { ...ask, ...own }), 2 * J, value);
      const uniform = far({ kind: 'random' });
      const linear = far({ kind: 'dynamic' });
      const squared = far({ kind: 'dynamic', squared: true });
      const says = `seed ${seed}: uniform ${uniform}, |δβ| ${linear}, (δβ)² ${squared}`;
      assert.ok(linear < uniform / 2 && squared < uniform / 2, says);
    }
  });
});

test('T8: with the filter, last changes need at most 0.4 of the updates of uniform sampling on real text', async () => {
  const line = `--label year --text text --drop party --alpha-ratio 0.1 --updates independent --tol 0.01 --threads 1`;
  const countUpdates = async (option: string) => {
    const { done } = await trainUntil(['lasso', speeches, ...`${line} ${option}`.split(' ')]);
    assert.ok(done.converged && done.metrics.rejected > 0);
    return done.metrics.updates;
  };
  const [dynamic, random] = [
    await countUpdates('--priority last-change'),
    await countUpdates('--schedule random'),
  ];
  assert.ok(dynamic <= 0.4 * random, `dynamic ${dynamic}, random ${random}`);
});

longTest(
  'T9: U parallel updates need 1/U of the phases if correlations are small or filtered',
  async () => {
    await withDrivenHost((host) => {
      const size = { rows: 400, columns: 128, seed: 4 };
      const loose = createDesign(autoregressive(size, 0.2), 4, { truth: 12 });
      const tight = createDesign(blocks(size, 16, 0.9), 4, { truth: 12 });
      for (const [design, threshold, least] of [
        [loose, 1, 0.7],
        [loose, 0.5, 0.7],
        // Eight blocks: at most eight at once.
        [tight, 0.5, 0.7],
      ] as const) {
        const { value } = optimum(design, 1e-9);
        // Added up over seeds: a single run ends when chance finds the last variable.
        const phases = (phaseSize: number) => {
          const ask: PhasesTestOptions = {
            kind: 'random',
            maxIter: 50,
            ...fine,
            threshold,
            phaseSize,
          };
          const seeds = some([1, 2, 3, 4, 5, 6], 3);
          return seeds.reduce((sum, seed) => {
            return (
              sum + reached(drive(host, design, { ...ask, randomState: seed }), value, 1e-3).phases
            );
          }, 0);
        };
        const alone = phases(1);
        for (const U of all ? [2, 4, 8] : [8]) {
          const gain = alone / phases(U);
          assert.ok(gain >= least * U, `U = ${U}, threshold ${threshold}: ${gain}-fold`);
        }
        const most = alone / phases(64);
        const isTight = design === tight;
        const says = `U = 64, threshold ${threshold}: ${most}-fold`;
        assert.ok(isTight ? most > 5 && most < 12 : most > 20, says);
      }
      const ask: PhasesTestOptions = {
        kind: 'random',
        maxIter: 200,
        ...fine,
        threshold: 1,
        phaseSize: 64,
      };
      const { diverged } = drive(host, tight, ask);
      assert.is(diverged, 1, 'U = 64 without the filter, correlated');
    });
  },
);

test('T10: filtered parallel updates end near the sequential result', async () => {
  await withDrivenHost((host) => {
    for (const seed of [1, 2, 3]) {
      const size = { rows: 400, columns: 96, seed };
      const design = createDesign(blocks(size, 12, 0.9), seed, { truth: 8 });
      /** Error of the coefficients after a pass, as a share of their length. */
      const off = (threshold: number) => {
        const ask: PhasesTestOptions = {
          kind: 'random',
          phaseSize: 8,
          threshold,
          maxIter: 1,
          tol: 0,
          randomState: seed,
        };
        const { dispatched, v } = drive(host, design, ask);
        const ideal = oneByOne(
          design,
          dispatched.flatMap(({ picked }) => picked),
        );
        return Math.hypot(...ideal.map((own, j) => own - v[j]!)) / Math.hypot(...ideal);
      };
      const [filtered, open] = [off(0.1), off(1)];
      const says = `seed ${seed}: ${filtered}, unfiltered ${open}`;
      assert.ok(filtered < 0.1 && open > 5 * filtered, says);
    }
  });
});

test('T11: all pairs of dispatched or in-flight variables have |corr| < ρ', async () => {
  await withDrivenHost((host) => {
    for (const kind of ['dynamic', 'static', 'random', 'cyclic'] as const) {
      for (const pipeline of [0, 2]) {
        const intercept = kind !== 'random';
        // Sparse: products by the rows of rare columns, by columns of the others.
        const storage = pipeline === 0 ? 'f32' : 'csr';
        const rows =
          storage === 'csr'
            ? textLike({ rows: 90, columns: 60, seed: 6 })
            : blocks({ rows: 50, columns: 60, seed: 6 }, 6, 0.6);
        const design = createDesign(rows, 6, { intercept });
        const correlations = computeCorrelations(design);
        const threshold = storage === 'csr' ? 0.15 : 0.3;
        const plan = { phaseSize: 6, maxIter: 10, tol: 0 };
        const ask: PhasesTestOptions = { kind, pipeline, threshold, storage, ...plan };
        const { dispatched, turnedDown, updates } = drive(host, design, ask);
        let pairs = 0;
        for (const { picked, flying } of dispatched) {
          picked.forEach((j, i) => {
            for (const k of [...flying, ...picked.slice(0, i)]) {
              pairs += 1;
              const own = Math.abs(correlations[j]![k]!);
              assert.ok(own < threshold + 1e-12, `${kind}: ${j} and ${k} by ${own}`);
            }
          });
        }
        assert.ok(
          pairs > updates && turnedDown > 0,
          `${kind}: ${pairs} pairs, ${turnedDown} turned down`,
        );
      }
    }
  });
});

test('T12: more than J/ρ(XᵀX) + 1 parallel updates diverge unless they are scheduled', async () => {
  await withDrivenHost((host) => {
    const J = 120;
    const design = createDesign(blocks({ rows: 300, columns: J, seed: 8 }, 24, 0.9), 8, {
      truth: 10,
    });
    const { value } = optimum(design, 1e-10);
    const limit = J / spectralRadius(computeCorrelations(design)) + 1;
    const ask: PhasesTestOptions = { kind: 'random', maxIter: 300, tol: 1e-6 };
    const run = (own: PhasesTestOptions) => drive(host, design, { ...ask, ...own });
    const above = (solved: Solution) => (solved.objective - value) / solved.start;
    const below = run({ threshold: 1, phaseSize: Math.floor(limit) });
    const beyond = run({ threshold: 1, phaseSize: 48 });
    const scheduled = run({ threshold: 0.5, phaseSize: 48 });
    assert.is(below.diverged, 0, `U = ${Math.floor(limit)}`);
    assert.ok(above(below) < 1e-3, `U = ${Math.floor(limit)}: ${above(below)} above`);
    assert.is(beyond.diverged, 1, 'U = 48, unscheduled');
    assert.is(scheduled.diverged, 0, 'U = 48, scheduled');
    assert.ok(scheduled.gap <= 1e-6 * scheduled.start, `U = 48, scheduled: gap ${scheduled.gap}`);
  });
});

longTest(
  "priorities from full gradients reach the same gap in at most a third of random's updates",
  async () => {
    await withDrivenHost((host) => {
      // Random sees its end as soon as it comes.
      const often = { certifyEvery: 0.1 } as const;
      for (const seed of [1, 2, 3]) {
        const rows = autoregressive({ rows: 200, columns: 400, seed }, 0.9);
        const design = createDesign(rows, seed, { truth: 8, share: 0.05 });
        const ask: PhasesTestOptions = {
          phaseSize: 8,
          threshold: 0.3,
          tol: 1e-4,
          maxIter: 200,
          randomState: seed,
        };
        const { updates: random } = drive(host, design, { ...ask, kind: 'random', ...often });
        const own = { certifyEvery: 0.5, refresh: true } as const;
        const { updates, certificates } = drive(host, design, { ...ask, kind: 'dynamic', ...own });
        const says = `seed ${seed}: random ${random}, dynamic ${updates}`;
        assert.ok(random >= 3 * updates, says);
        // A certificate's gradient takes no more than an update of each variable.
        assert.ok(
          random >= 2 * (updates + 400 * certificates),
          `${says}, certificates ${certificates}`,
        );
      }
    });
  },
);

test('results are bit-identical however late the workers report', async () => {
  await withDrivenHost((host) => {
    for (const loss of ['square', 'logistic'] as const) {
      const rows = autoregressive({ rows: 40, columns: 30, seed: 2 }, 0.6);
      const design = createDesign(rows, 2, { loss, intercept: true });
      for (const pipeline of [0, 1, 3]) {
        const ask: PhasesTestOptions = {
          pipeline,
          phaseSize: 3,
          maxIter: 8,
          tol: 0,
          partitions: 4,
        };
        const ends = [undefined, 1, 2, 3].map((late) => {
          const workers = late === undefined ? 1 : late + 1;
          const { v, b, trace, latest } = drive(host, design, { ...ask, late, workers });
          if (late !== undefined) assert.is(latest, pipeline + 1, 'reports were late');
          return JSON.stringify([[...v], b, trace]);
        });
        assert.is(new Set(ends).size, 1, `${loss}, pipeline ${pipeline}`);
      }
    }
  });
});

test.run();
