// The global model in the course of a simulated run: observed without changing the run, and evaluated by
// the program's own formula.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { Observer, type ObservedHost } from '../../../src/engine/simulator/observer.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { createPolicy } from '../../../src/engine/parameter-server/freshness.ts';
import { packageFolder, withFolder } from '../../helpers/command.ts';
import { a9aJob, policies, simulate, trainSimulated } from '../../helpers/simulate.ts';
import { longTest } from '../../helpers/long.ts';

/** Two hosts with a table of 5 rows of 16 bytes: rows 0 and 1 are of host 0, the others of host 1. */
function pair() {
  const table = { id: 0, rows: 5, rowBytes: 16, at: 32, layout: 'dense' };
  return [0, 1].map((rank) => {
    const u8 = new Uint8Array(256).fill(100 + rank);
    const plan = { tables: [table], cluster: { rank, size: 2 } };
    return { u8, clock: 0, observed: { arena: { u8 }, plan, clock: 0 } as unknown as ObservedHost };
  });
}

test('observer: reads each row from the host that owns it', () => {
  const hosts = pair();
  const observer = new Observer(
    hosts.map(({ observed }) => observed),
    10,
  );
  observer.observe(0);
  hosts[1]!.u8.fill(7, 32 + 3 * 16, 32 + 4 * 16);
  hosts[0]!.u8.fill(8, 32 + 3 * 16, 32 + 4 * 16); // a copy that is ahead of its owner
  observer.observe(4); // too early
  const seen = observer.end(12).map(({ atMs, tables }) => ({ atMs, first: byRow(tables[0]!) }));
  assert.equal(seen, [
    { atMs: 0, first: [100, 100, 101, 101, 101] },
    { atMs: 12, first: [100, 100, 101, 7, 101] },
  ]);
});

const byRow = (bytes: Uint8Array) => Array.from({ length: 5 }, (_, row) => bytes[row * 16]);

test('observer: keeps a bounded number of evenly spaced snapshots', () => {
  const observer = new Observer(
    pair().map(({ observed }) => observed),
    1,
  );
  for (let ms = 0; ms < 100_000; ms++) observer.observe(ms);
  const times = observer.end(100_000).map(({ atMs }) => atMs);
  assert.ok(
    times.length > limits.observationsMax / 2 && times.length <= limits.observationsMax + 1,
  );
  const steps = new Set(times.slice(1, -1).map((ms, i) => ms - times[i]!));
  assert.is(steps.size, 1, [...steps].join(' '));
});

longTest('observer: a run has the same trace whether it is observed or not', async () => {
  const train = a9aJob({ maxIter: 1, ...createPolicy('essp', 2) });
  const { runs, done } = await trainSimulated(train, [1, 1, 1], noFaults);
  const only = { train, hosts: 3, push: '1ms', policies: policies('essp:2'), objective: 0.4 };
  const [row] = (await simulate(only)).policies;
  assert.is(row?.traceHash, runs[0]?.traceHash);
  assert.is(row?.modelHash, done.modelHash);
  assert.ok((row?.objectives.length ?? 0) > 20, 'it was observed');
});

longTest('simulate: the objective tracks the global model from start to finish', async () => {
  const done = await simulate({ network: { straggler: '3x' }, policies: policies('bsp essp:4') });
  for (const { objectives, objective, seconds, secondsToObjective, clocks } of done.policies) {
    const [first, last] = [objectives[0], objectives.at(-1)];
    // Two classes and weights of 0.
    assert.ok(Math.abs((first?.objective ?? 0) - Math.LN2) < 1e-6, `${first?.objective}`);
    assert.equal({ ...last }, { seconds, clocks, objective, clocksMean: clocks });
    const had = objectives.find((each) => each.objective <= done.target!);
    assert.is(secondsToObjective === null, had === undefined);
    assert.ok((secondsToObjective ?? 0) <= (had?.seconds ?? 0));
  }
});

/** Least squares with steps that stay: after two passes of four it is where two alone would end. */
const steady = `import { defineSamples } from 'perpetuum';
export const program = defineSamples({
  labels: 'number',
  batch: 4,
  tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],
  push(ctx) {
    const w = ctx.table('w').get(0);
    const step = new Float32Array(w.length);
    let loss = 0;
    for (const row of ctx.rows()) {
      const error = row.y - row.dot(w);
      row.addTo(step, error / 500);
      loss += error * error;
    }
    ctx.table('w').inc(0, step);
    ctx.sum({ loss, rows: ctx.rows().count });
  },
});`;

test('simulate: the objective of a custom program is its loss at the global model', async () => {
  await withFolder(async (folder) => {
    const [model, data] = [join(folder, 'steady.mjs'), join(folder, 'data.svm')];
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(packageFolder, join(folder, 'node_modules/perpetuum'), 'junction');
    writeFileSync(model, steady);
    const rows = Array.from({ length: 320 }, (_, i) => `${i % 7} 1:${(i % 7) / 7} 2:${i % 3}\n`);
    writeFileSync(data, rows.join(''));
    const run = async (passes: number) => {
      const train = { ...a9aJob({ maxIter: passes }), model, data: [data], options: {} };
      const { policies: all } = await simulate({ train, hosts: 2, policies: policies('bsp') });
      return all[0]!;
    };
    const [short, long] = [await run(2), await run(4)];
    const end = short.objectives.at(-1)!;
    const there = long.objectives.filter(({ clocks }) => clocks === end.clocks);
    assert.ok(there.length > 0, long.objectives.map(({ clocks }) => clocks).join(' '));
    assert.ok(
      there.some(({ objective }) => Math.abs(objective / end.objective - 1) < 1e-9),
      `${there.map(({ objective }) => objective).join(' ')}, not ${end.objective}`,
    );
    // The losses that pushes saw on their way were higher than that of the final model.
    assert.ok(end.objective < short.epochs.at(-1)!.loss || short.epochs.length === 0);
  });
});

test.run();
