// Default parameters of regression losses, computed from the labels of all hosts.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMemory, openArena } from '../../src/engine/memory/arena.ts';
import { planLayout } from '../../src/engine/memory/layout.ts';
import { collective } from '../../src/base/collective.ts';
import { fitLabelScaling, sampleLabels } from '../../src/data/label-scaling.ts';
import { noData } from '../helpers/hosts.ts';
import { runLine } from '../helpers/run-line.ts';
import { fakeWorlds } from '../helpers/worlds.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-number-loss-'));
test.after(() => rmSync(folder, { recursive: true }));

test("Huber's δ of many rows is the same on any number of hosts", async () => {
  const rows = 250_001;
  // Every third row is looked at: its numbers are ten times as large.
  const labels = Float32Array.from({ length: rows }, (_, i) => (i % 3 === 0 ? 10 : 1) * (i % 100));
  const layout = planLayout(1, 2 ** 24);
  const found = await Promise.all(
    [1, 2, 3].map(async (size) => {
      const deltas = fakeWorlds(size).map((world) => {
        const arena = openArena(createMemory(layout.bytes), layout, true);
        const [first, last] = [world.rank, world.rank + 1].map((n) =>
          Math.floor((n * rows) / size),
        );
        const own = labels.subarray(first, last);
        const target = arena.allocate(own.byteLength);
        arena.f32.set(own, target / 4);
        const block = {
          rows: own.length,
          nonzeros: 0,
          target,
          x: 0,
          rowStart: 0,
          index: 0,
          value: 0,
        };
        const data = { ...noData, labels: 'number', rows, first: first!, blocks: [block] } as const;
        return collective(world, 'labels', async ({ gather }) => {
          const sample = await sampleLabels(arena, data, { size: 100_000, gather });
          return fitLabelScaling(sample).labelScale;
        });
      });
      return Promise.all(deltas);
    }),
  );
  const [alone = NaN, ...others] = found.flat();
  assert.ok(Math.abs(alone - 250) <= 10, `${alone}`);
  assert.equal(others, new Array<number>(5).fill(alone));
});

test("Huber's δ ignores rows of weight 0", async () => {
  const rows = Array.from({ length: 200 }, (_, i) => {
    return { x: (i * 37) % 101, w: i % 2, y: i % 2 === 0 ? 1e6 * i : ((i * 7) % 83) + 0.5 };
  });
  const write = (name: string, some: typeof rows) => {
    const lines = some.map(({ x, w, y }) => `${x},${w},${y}\n`);
    writeFileSync(join(folder, name), `x,w,y\n${lines.join('')}`);
  };
  write('all.csv', rows);
  write(
    'some.csv',
    rows.filter(({ w }) => w > 0),
  );
  for (const model of ['elastic-net', 'boosting --n-estimators 3 --early-stopping=auto']) {
    const trainForDelta = async (name: string) => {
      await runLine(folder, `train ${model} @${name} --sample-weight w --loss huber --out @model`);
      const card = readFileSync(join(folder, 'model', 'model.json'), 'utf8');
      return /"delta": ?([\d.]+)/.exec(card)?.[1];
    };
    const wanted = await trainForDelta('some.csv');
    assert.ok(Number(wanted) > 1 && Number(wanted) < 83, `${model}: ${wanted}`);
    assert.is(await trainForDelta('all.csv'), wanted, model);
  }
});

test.run();
