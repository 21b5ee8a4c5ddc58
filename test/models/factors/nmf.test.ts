// Non-negative factors: planted ones are found, passes never make it worse, and the objective is that of the
// formula in float64, for any loss, solver, storage and missing values.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, load, NMF, type NMFOptions } from '../../../src/index.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { nmf } from '../../../src/models/factors/nmf/model.ts';
import { fitSamples, type Fitted } from '../../helpers/fit-cluster.ts';
import { some } from '../../helpers/long.ts';
import { runLine } from '../../helpers/run-line.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-nmf-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

type Rows = readonly (readonly number[])[];

/** Sums of `rank` parts, of small integers. */
function drawRows(count: number, d: number, rank: number): number[][] {
  const prng = createPrng(count + d);
  const parts = Array.from({ length: rank }, (_, t) =>
    Array.from({ length: d }, (_, j) => (j % rank === t ? 1 + prng.below(5) : 0)),
  );
  return Array.from({ length: count }, () => {
    const own = parts.map(() => Math.max(0, prng.below(7) - 2));
    return Array.from({ length: d }, (_, j) =>
      parts.reduce((sum, part, t) => sum + own[t]! * part[j]!, 0),
    );
  });
}

const penalty = (values: Iterable<number>, { lambda = 0, l1Ratio = 0 }: NMFOptions) => {
  let sum = 0;
  for (const x of values) sum += lambda * (l1Ratio * x + ((1 - l1Ratio) / 2) * x * x);
  return sum;
};

/** The objective in float64 at the saved model. */
async function check(X: Rows, options: NMFOptions) {
  const falls: number[] = [];
  const onProgress = ({ objective }: Readonly<Record<string, number>>) =>
    objective !== undefined && falls.push(objective);
  const model = await new NMF({ threads: 2, ...options, onProgress }).fit(X);
  falls.forEach((value, i) => {
    // Products are rounded to f32, so its error is relative to the first objective.
    assert.ok(i === 0 || value <= falls[i - 1]! + 1e-6 * falls[0]!, falls.join(' '));
  });
  const W = await model.transform(X);
  const H = model.components;
  let objective =
    penalty(
      W.flatMap((w) => [...w]),
      options,
    ) +
    penalty(
      H.flatMap((h) => [...h]),
      options,
    );
  X.forEach((row, i) =>
    row.forEach((x, j) => {
      const y = H.reduce((sum, part, t) => sum + W[i]![t]! * part[j]!, 0);
      if (options.betaLoss !== 'kullback-leibler') objective += (x - y) ** 2 / 2;
      else objective += y + (x > 0 ? x * Math.log(x / y) - x : 0);
    }),
  );
  const own = model.summary.objective;
  const near = Math.abs(own - objective) <= 1e-3 * Math.abs(objective) + 1e-3;
  assert.ok(near, `${own}, in float64 ${objective}`);
  return model;
}

test('NMF recovers planted components', async () => {
  const X = drawRows(400, 30, 5);
  const model = await check(X, { nComponents: 5, tol: 1e-9, maxIter: 500 });
  assert.ok(model.summary.metrics['error']! < 1e-3, `error ${model.summary.metrics['error']}`);
  for (const part of model.components) {
    const most = Math.max(...part);
    const columns = [...part.keys()].filter((j) => part[j]! > 0.01 * most);
    assert.is(new Set(columns.map((j) => j % 5)).size, 1, `columns ${columns.join()}`);
  }
  // The example of the original's manual: blocks of 1, 2 and 3.
  const blocks = Array.from({ length: 9 }, (_, i) =>
    Array.from({ length: 9 }, (_, j) =>
      Math.floor(i / 3) === Math.floor(j / 3) ? 1 + Math.floor(i / 3) : 0,
    ),
  );
  const exact = await check(blocks, { nComponents: 3, tol: 1e-9 });
  assert.ok(exact.summary.objective < 1e-6, `${exact.summary.objective}`);
});

for (const options of [
  { betaLoss: 'frobenius', solver: 'multiplicative' },
  { betaLoss: 'frobenius', lambda: 2, l1Ratio: 0.5 },
  { betaLoss: 'kullback-leibler' },
  { betaLoss: 'kullback-leibler', lambda: 1, l1Ratio: 1, init: 'random' },
] as const) {
  test(`the objective matches the reference: ${JSON.stringify(options)}`, async () => {
    const X = drawRows(150, 20, 7);
    await check(X, { nComponents: 4, maxIter: 40, ...options });
  });
}

test('training stops at a small error if the data factorizes exactly', async () => {
  const prng = createPrng(5);
  const parts = Array.from({ length: 8 }, () => Array.from({ length: 30 }, prng.uniform));
  const X = Array.from({ length: 200 }, () => {
    const shares = parts.map(() => prng.uniform());
    return parts[0]!.map((_, j) => parts.reduce((sum, part, k) => sum + shares[k]! * part[j]!, 0));
  });
  const { summary } = await new NMF({ nComponents: 8 }).fit(X);
  const explicit = await new NMF({ nComponents: 8, tol: 1e-5 }).fit(X);
  assert.ok(summary.converged && summary.nIter < 150, `${summary.nIter} passes`);
  assert.is(summary.nIter, explicit.summary.nIter);
  assert.ok(summary.metrics['error']! < 0.01, `error ${summary.metrics['error']}`);
});

test('byte, float and sparse storage give the same components, on threads and hosts', async () => {
  const X = drawRows(300, 24, 6);
  const options = { nComponents: 6, threads: 2, tol: 1e-7 };
  const dense = await new NMF(options).fit(X);
  const entries = X.map((row) => row.flatMap((x, j) => (x === 0 ? [] : [[j, x] as const])));
  const rowStart = entries.reduce((all, row) => [...all, (all.at(-1) ?? 0) + row.length], [0]);
  const index = entries.flat().map(([column]) => column);
  const value = entries.flat().map(([, x]) => x);
  const sparse = await new NMF(options).fit({ columns: 24, rowStart, index, value });
  const [a, b] = [dense, sparse].map(({ summary }) => summary.metrics['error']!);
  assert.ok(a! < 1e-2 && b! < 1e-2, `errors ${a}, ${b}`);
  writeFileSync(join(folder, 'bytes.csv'), `${X.map((row) => row.join(',')).join('\n')}\n`);
  const results: Fitted[] = [];
  const casts = some([[1], [3], [1, 2]], 2);
  for (const loss of ['frobenius', 'kullback-leibler']) {
    const fit = {
      data: join(folder, 'bytes.csv'),
      options: { 'n-components': 4, 'beta-loss': loss },
    };
    for (const threads of casts) results.push(await fitSamples(nmf, threads, fit));
  }
  results.forEach(({ hash }, i) => assert.is(hash, results[i - (i % casts.length)]!.hash));
});

test('missing values are ignored in training and imputed from the components', async () => {
  const X = drawRows(300, 12, 3);
  const isMissing = (i: number, j: number) => (i * 5 + j * 7) % 11 === 0;
  const rows = X.map((row, i) =>
    Object.fromEntries(row.map((x, j) => [`c${j}`, isMissing(i, j) ? null : x])),
  );
  const options = { nComponents: 3, threads: 2, tol: 1e-6, maxIter: 300 };
  for (const loss of ['frobenius', 'kullback-leibler'] as const) {
    const model = await new NMF({ ...options, betaLoss: loss }).fit(rows);
    const W = await model.transform(rows);
    let [off, all] = [0, 0];
    X.forEach((row, i) =>
      row.forEach((x, j) => {
        if (!isMissing(i, j)) return;
        const y = model.components.reduce((sum, part, t) => sum + W[i]![t]! * part[j]!, 0);
        off += (x - y) ** 2;
        all += x ** 2;
      }),
    );
    assert.ok(off < 0.01 * all, `${loss}: ${off} of ${all}`);
  }
});

test('NMF saves and loads, describes components by column, and rejects negative values', async () => {
  const rows = drawRows(60, 3, 3).map(([river, boat, tax]) => ({ river, boat, tax }));
  const model = await new NMF({ nComponents: 2, threads: 2 }).fit(rows);
  assert.equal(model.columns, ['river', 'boat', 'tax']);
  await model.save(join(folder, 'saved'));
  const again = await load(join(folder, 'saved'), NMF);
  assert.equal(await again.transform(rows), await model.transform(rows));
  const refused = await new NMF().fit([[1, -2]]).then(
    () => 'nothing',
    (error: Error) => error.message,
  );
  assert.match(refused, /all values must be non-negative/);
});

test('topics warns that NMF can rank words only by weight', async () => {
  const lines = drawRows(40, 4, 2).map((row) => `${row.join()}\n`);
  writeFileSync(join(folder, 'counts.csv'), `river,boat,tax,law\n${lines.join('')}`);
  await runLine(folder, 'train nmf @counts.csv --n-components 2 --out @parts');
  for (const [order, isTold] of [
    ['', false],
    [' --by weight', false],
    [' --by lift', true],
    [' --by relevance', true],
  ] as const) {
    const { said } = await runLine(folder, `topics @parts${order}`);
    assert.is(said.includes('nmf ignores --by because'), isTold, order);
  }
});

test('nmf: features of many scales are fitted sooner and better than from singular vectors', async () => {
  const prng = createPrng(3);
  const X = Array.from({ length: 300 }, () =>
    Array.from({ length: 24 }, (_, j) => (1 + prng.uniform()) * 1.5 ** j),
  );
  const fit = async (init?: 'nndsvd') =>
    (await new NMF({ threads: 1, nComponents: 12, ...(init && { init }) }).fit(X)).summary;
  const [usual, svd] = [await fit(), await fit('nndsvd')];
  assert.ok(usual.objective < svd.objective, `${usual.objective}, ${svd.objective}`);
  assert.ok(usual.nIter < svd.nIter, `${usual.nIter}, ${svd.nIter}`);
});

test.run();
