// On many hosts, no host sends and receives much more than the others.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { withFolder } from '../../helpers/command.ts';
import { measureHostTraffic } from '../../helpers/host-traffic.ts';
import { writeRatings } from '../../helpers/large-rows.ts';
import { parseTrainJob } from '../../helpers/resumed.ts';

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

test.run();
