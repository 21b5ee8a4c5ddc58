// Training on sharded samples gives the statistics
// and results of a single host.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { defaultPartitionCount, type World } from '../../src/base/world.ts';
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import { createLoaderPool } from '../../src/data/loader-pool.ts';
import { loadSamples } from '../../src/data/load-samples.ts';
import type { JobEvent } from '../../src/jobs/job.ts';
import { copyModelFromHost, copyModelToHost } from '../../src/apps/api/fitted/fitted.ts';
import { mlr } from '../../src/models/linear/mlr/model.ts';
import {
  getDefaultRate,
  measureColumns,
  planSteps,
} from '../../src/models/linear/solvers/sgd/step-sizes.ts';
import { computeMoments } from '../../src/models/core/parallel/moments.ts';
import { buildRowIndex } from '../../src/models/core/parallel/rows.ts';
import type { Session } from '../../src/models/core/model.ts';
import type { JobHost } from '../../src/engine/supervisor/host.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { withHost } from '../helpers/hosts.ts';
import { createTrainRequest, createTestSession, trainOn } from '../helpers/models.ts';
import { reasons, values, closeShares } from '../helpers/shares.ts';
import { all } from '../helpers/long.ts';
import { fakeWorlds, onAll } from '../helpers/worlds.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { runToCompletion } from '../../src/base/steps.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-shares-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await closeShares();
});

let files = 0;
function put(text: string): string {
  const path = join(folder, `data${files++}`);
  writeFileSync(path, text);
  return path;
}

function sparseText(rows: number): string {
  const prng = createTestPrng(rows);
  const line = (row: number) => {
    const columns = Array.from({ length: 30 }, (_, j) => j + 1).filter(() => prng.below(4) === 0);
    const entries = [...columns, 31 + (row % 40)].map((j) => `${j}:${prng.uniform()}`);
    return `${prng.below(3)} ${entries.join(' ')}\n`;
  };
  return Array.from({ length: rows }, (_, row) => line(row)).join('');
}

function denseText(rows: number): string {
  const prng = createTestPrng(rows);
  const line = () => `${prng.uniform()},${prng.uniform()},${prng.below(2) ? 'yes' : 'no'}\n`;
  return Array.from({ length: rows }, line).join('');
}

async function loadInto(
  host: JobHost,
  world: World,
  path: string,
  like?: Samples,
): Promise<Samples> {
  const pool = createLoaderPool({
    arena: host.arena,
    module: host.module,
    threads: 1,
    chunkBytes: 500,
  });
  try {
    return await loadSamples([path], like ? { like } : {}, { arena: host.arena, pool, world });
  } finally {
    await pool.close();
  }
}

type Opened = { readonly session: Session; readonly data: Samples; readonly world: World };

/** `body` on hosts that each hold their share of the file. */
async function onHosts<T>(
  threads: readonly number[],
  path: string,
  body: (opened: Opened) => Promise<T>,
): Promise<T[]> {
  const worlds = fakeWorlds(threads.length, { threads });
  const settled = await onAll(worlds, (world) =>
    withHost(threads[world.rank] ?? 1, async (host) => {
      const data = await loadInto(host, world, path);
      return body({ session: { ...createTestSession(host), world }, data, world });
    }),
  );
  return values(settled);
}

for (const [kind, textOf] of [
  ['sparse', sparseText],
  ['dense', denseText],
] as const) {
  test(`mlr: ${kind}: SGD step sizes match those of a single host`, async () => {
    const options = { lambda: 1e-3, fitIntercept: true, batchSize: 16, limitsDecay: true };
    for (const rows of all ? [2, 700, 1500] : [700]) {
      const path = put(textOf(rows));
      const readSteps = async ({ session, data }: Opened) => {
        const columns = await measureColumns(session, data);
        const learningRate = getDefaultRate(columns);
        const { steps } = await planSteps(session, data, { ...options, ...columns, learningRate });
        const { f32 } = session.host.arena;
        return [learningRate, ...f32.subarray(steps / 4, steps / 4 + 4 * (data.columns + 1))];
      };
      const [alone = []] = await onHosts([1], path, readSteps);
      const shared = await onHosts([1, 2, 1], path, readSteps);
      assert.ok(alone.every((value) => Number.isFinite(value)) && alone[0]! > 0);
      for (const own of shared) {
        assert.equal(own, shared[0], 'the same bits on every host');
        own.forEach((value, at) => {
          const off = Math.abs(value - alone[at]!);
          assert.ok(off <= 1e-6 * Math.abs(alone[at]!), `[${at}]: ${value} and ${alone[at]}`);
        });
      }
    }
  });

  test(`mlr: ${kind}: distributed metrics match those of a single host`, async () => {
    const path = put(textOf(300));
    for (const test of (all ? [1, 2, 300] : [2]).map((rows) => put(textOf(rows)))) {
      const [fitted, alone] = await withHost(2, async (host) => {
        const world = fakeWorlds(1, { threads: [2] })[0]!;
        const session = { ...createTestSession(host), world };
        const data = await loadInto(host, world, path);
        const request = createTrainRequest(
          'mlr',
          data,
          { solver: 'sgd' },
          { audit: false, maxIter: 2 },
        );
        const { trained } = await mlr.train(session, request);
        const copy = runToCompletion(copyModelFromHost(host, trained));
        const scored = await loadInto(host, world, test, data);
        return [copy, await mlr.evaluate(session, trained, scored)] as const;
      });
      const metrics = await onHosts([1, 2, 1], path, async ({ session, data, world }) => {
        const scored = await loadInto(session.host, world, test, data);
        return mlr.evaluate(
          session,
          runToCompletion(copyModelToHost(session.host, fitted)),
          scored,
        );
      });
      for (const own of metrics) {
        assert.is(own['accuracy'], alone['accuracy']);
        assert.ok(Math.abs(own['logLoss']! / alone['logLoss']! - 1) < 1e-12);
      }
    }
  });
}

test('column moments cover the rows of all hosts', async () => {
  const text = sparseText(400);
  const wanted = Array.from({ length: 70 }, () => [0, 0, 0]);
  for (const [, column, value] of text.matchAll(/ (\d+):(\S+)/g)) {
    const x = Math.fround(Number(value));
    [1, x, x * x].forEach((term, m) => (wanted[Number(column) - 1]![m]! += term));
  }
  const found = await onHosts([1, 2, 1], put(text), async ({ session, data }) => {
    const { count, sum, squares } = await computeMoments(session, data);
    return wanted.map((_, j) => [count(j), sum(j), squares(j)]);
  });
  for (const own of found) {
    assert.equal(own, found[0], 'the same bits on every host');
    own.flat().forEach((value, at) => {
      // Parsing may round a value to the f32 next to the nearest.
      const want = wanted.flat()[at]!;
      assert.ok(Math.abs(value - want) <= 1e-6 * want, `${at}: ${value}, want ${want}`);
    });
  }
});

test('indexing rows that another host holds throws', async () => {
  await onHosts([1, 1], put(denseText(40)), async ({ session, data, world }) => {
    const elsewhere = world.rank === 0 ? { first: 10, last: 21 } : { first: 19, last: 30 };
    assert.throws(() => buildRowIndex(session.host, data, elsewhere), /lie on this host/);
    assert.is(
      buildRowIndex(session.host, data, { first: data.first, last: data.first + 20 }).count,
      20,
    );
    return Promise.resolve();
  });
});

test('the default is one partition per worker, and at least 16', () => {
  assert.is(defaultPartitionCount({ threads: [1, 2] }), 16);
  assert.is(defaultPartitionCount({ threads: [16, 8] }), 24);
});

test('distributed regression accepts more distinct targets than the class limit', async () => {
  const data = put(Array.from({ length: 5000 }, (_, i) => `${i % 7},${i * 3}\n`).join(''));
  const job = parseTrainJob(`boosting ${data} --n-estimators 2 --early-stopping=auto`);
  const { objective } = await trainOnSite(job, { threads: [1, 1] }, () => ({}));
  assert.ok(objective > 1e6, `${objective}`);
});

const steady = fileURLToPath(new URL('./steady-program.js', import.meta.url));

test('train: all hosts return the same result, and only rank 0 saves and reports', async () => {
  const data = put(sparseText(100));
  const events: JobEvent[][] = [[], []];
  const out = [0, 1].map((rank) => join(folder, `model${rank}`));
  const worlds = fakeWorlds(2);
  const settled = await onAll(worlds, (world) => {
    const job = {
      data,
      threads: 1,
      out: out[world.rank]!,
      audit: false,
      onEvent: (event: JobEvent) => void events[world.rank]?.push(event),
    };
    return trainOn(steady, job, world);
  });
  const [first, second] = values(settled);
  assert.equal(second, first);
  assert.is(first?.hosts, 2);
  assert.ok(existsSync(out[0]!) && !existsSync(out[1]!), 'rank 0 alone saves');
  assert.match(readFileSync(join(out[0]!, 'model.json'), 'utf8'), /steady/);
  assert.ok(events[0]!.some(({ kind }) => kind === 'facts'));
  const said = new Set(events[1]!.map(({ kind }) => kind));
  assert.equal([...said].sort(), ['load', 'progress'], 'how far it is, and nothing else');
});

test('train: a model that cannot be saved fails on all hosts', async () => {
  const data = put(sparseText(50));
  const settled = await onAll(fakeWorlds(2), (world) =>
    trainOn(steady, { data, threads: 1, out: join(data, 'below'), audit: false }, world),
  );
  const found = await reasons(settled);
  assert.match(found[0] ?? '', /ERR_/);
  assert.is(found[1], found[0]);
});

test.run();
