// Solvers on wide data, with megabytes of sums and parameters: results are bit-identical to one
// host's, and traffic is balanced.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadSamples } from '../../src/data/load-samples.ts';
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import { kmeans } from '../../src/models/clusters/kmeans.ts';
import type { Session } from '../../src/models/core/model.ts';
import { computeMoments } from '../../src/models/core/parallel/moments.ts';
import { createLoaderPool, measureTraffic } from '../helpers/fit-cluster.ts';
import { withCluster } from '../helpers/joined-hosts.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { createTestSession, createTrainRequest, hashTensors } from '../helpers/models.ts';

const [rows, columns, entries] = [128, 16_384, 4096];
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-wide-sums-'));
const path = join(folder, 'wide.svm');
const prng = createTestPrng(1);
/** Row i has every fourth column, from column i mod 4 on. */
const values = Array.from({ length: rows }, () =>
  Array.from({ length: entries }, () => 1 + prng.below(9)),
);
const formatRow = (row: readonly number[], i: number) =>
  `0 ${row.map((x, j) => `${4 * j + (i % 4) + 1}:${x}`).join(' ')}\n`;
writeFileSync(path, values.map(formatRow).join(''));
test.after(() => rmSync(folder, { recursive: true }));

/** Runs `body` on hosts of a thread each; returns their results, and the bytes that each sent. */
const runOnHosts = <T>(size: number, body: (session: Session, data: Samples) => Promise<T>) =>
  withCluster(Array<number>(size).fill(1), (hosts) =>
    Promise.all(
      hosts.map(async (host) => {
        const { world, arena } = host;
        const data = await loadSamples(
          [path],
          {},
          { arena, pool: createLoaderPool(host, 200_000), world },
        );
        return measureTraffic(host, () => body({ ...createTestSession(host), world }, data));
      }),
    ),
  );

const momentBytes = columns * 4 * 8;

test('moments: each of 4 hosts gets the global moments, and sends under twice their size', async () => {
  const hosts = await runOnHosts(4, async (session, data) => {
    const { count, sum, squares } = await computeMoments(session, data);
    return [count(columns - 1), sum(columns - 1), squares(columns - 1)];
  });
  const column = values.filter((_, i) => i % 4 === 3).map((row) => row.at(-1));
  const expected = [0, 1, 2].map((power) => column.reduce((sum, x) => sum + x ** power, 0));
  for (const { result, sent } of hosts) {
    assert.equal(result, expected);
    assert.ok(sent < 2 * momentBytes, `${sent}`);
  }
});

test('kmeans: 4 hosts match one, each sending under twice the sums and centers per pass', async () => {
  const [clusters, passes] = [16, 3];
  const train = async (session: Session, data: Samples) => {
    const start = createTrainRequest(
      'kmeans',
      data,
      { 'n-clusters': clusters, 'n-init': 1 },
      { maxIter: 1, audit: false },
    );
    const { trained: from } = await kmeans.train(session, start);
    const request = { ...start, from, maxIter: passes, tol: 0 };
    const { result, sent } = await measureTraffic(session.host, () =>
      kmeans.train(session, request),
    );
    return { hash: hashTensors(session.host, result), nIter: result.nIter, sent };
  };
  const [[alone], hosts] = [await runOnHosts(1, train), await runOnHosts(4, train)];
  const centreBytes = clusters * columns * 4;
  for (const [rank, { result }] of hosts.entries()) {
    assert.is(result.hash, alone!.result.hash);
    // Sums are f64, and rank 0 sends the final centres to three hosts.
    const passBytes = 1.5 * (2 * centreBytes + centreBytes);
    const bound = result.nIter * passBytes + 2 * momentBytes + (rank === 0 ? 3 * centreBytes : 0);
    assert.ok(result.sent < bound, `rank ${rank}: ${result.sent} of ${bound}`);
  }
});

test.run();
