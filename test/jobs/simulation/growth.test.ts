// On many hosts, no host sends and receives much more than the others.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allReduceBits, collective } from '../../../src/base/collective.ts';
import { SystemError } from '../../../src/base/errors.ts';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { scanHosts } from '../../../src/models/core/parallel/host-scan.ts';
import { withFolder } from '../../helpers/command.ts';
import { measureHostTraffic } from '../../helpers/host-traffic.ts';
import { writeRatings } from '../../helpers/large-rows.ts';
import { parseTrainJob } from '../../helpers/resumed.ts';
import { fakeWorlds } from '../../helpers/worlds.ts';

test('kmeans on 64 hosts: no host exceeds twice the mean traffic, and all get the result', () =>
  withFolder(async (folder) => {
    const [path, prng] = [join(folder, 'rows.svm'), createPrng(1)];
    const lines = upTo(2000).map(
      () =>
        `0 ${upTo(40)
          .map((j) => `${j + 1}:${prng.below(100)}`)
          .join(' ')}\n`,
    );
    writeFileSync(path, lines.join(''));
    const { counts, results } = await measureHostTraffic(
      parseTrainJob(`kmeans ${path} --clusters 100 --passes 3`),
      { hosts: 64 },
    );
    const bytes = counts.sum('bytes');
    const ratio = Math.max(...bytes) / (sumBy(bytes) / 64);
    assert.ok(ratio <= 2, `${ratio}`);
    assert.ok(results[0]!.clusters);
    assert.equal(results[63]!.clusters, results[0]!.clusters);
  }));

test('mf on more hosts than its data has blocks: every host takes part in the rotation', () =>
  withFolder(async (folder) => {
    const path = writeRatings(folder, { ratings: 8000, users: 200, items: 800 });
    const job = parseTrainJob(`mf ${path} --solver sgd --n-components 64 --max-iter 6`);
    const bytes = (await measureHostTraffic(job, { hosts: 11 })).counts.sum('bytes');
    assert.ok(Math.min(...bytes) > sumBy(bytes) / 11 / 2, bytes.join(' '));
  }));

function createCountedWorlds(size: number) {
  const traffic = { messages: 0, sent: upTo(size).fill(0) };
  const onMessage = (from: number, _: number, bytes: number) => {
    traffic.messages += 1;
    traffic.sent[from]! += bytes;
  };
  return { traffic, worlds: fakeWorlds(size, { onMessage }) };
}

test('scan: a host sends the vector about twice, in three messages to each other host', async () => {
  const { traffic, worlds } = createCountedWorlds(16);
  const all = await Promise.all(
    worlds.map((world) =>
      scanHosts(world, 1001, (sums) => sums.forEach((_, i) => (sums[i]! += i))),
    ),
  );
  const multiples = (factor: number) => Float64Array.from(upTo(1001), (i) => factor * i);
  all.forEach((sums, rank) =>
    assert.equal(sums, { before: multiples(rank), total: multiples(16) }),
  );
  assert.is(traffic.messages, 3 * 16 * 15);
  assert.ok(Math.max(...traffic.sent) <= 2 * 8 * 1001);
});

test('scan: the failure of one host reaches all', async () => {
  const scans = fakeWorlds(4).map((world) =>
    scanHosts(world, 1, () => {
      if (world.rank === 1) throw new SystemError('ERR_DATA', 'bad row');
    }).catch(({ code }: SystemError) => code),
  );
  assert.equal(
    await Promise.all(scans),
    upTo(4).map(() => 'ERR_DATA'),
  );
});

test('OR of bitmaps: a host sends its bitmap about twice', async () => {
  const { traffic, worlds } = createCountedWorlds(7);
  const bitmaps = worlds.map(({ rank }) => Uint8Array.from(upTo(1000), (i) => i & (1 << rank)));
  await Promise.all(
    worlds.map((world) =>
      collective(world, 'bits', (comm) => allReduceBits(world, comm, bitmaps[world.rank]!)),
    ),
  );
  for (const bits of bitmaps)
    assert.equal(
      bits,
      Uint8Array.from(upTo(1000), (i) => i & 127),
    );
  assert.ok(Math.max(...traffic.sent) <= 2 * 1000);
});

test.run();
