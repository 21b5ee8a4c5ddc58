// Boosting trains on as many rows of 4 columns as its memory has room for at 32 bytes each, all fixed costs included.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { withFolder } from '../../helpers/command.ts';
import { measureHostTraffic } from '../../helpers/host-traffic.ts';
import { parseTrainJob } from '../../helpers/resumed.ts';

/** Enough for the scratch of the trees, which stops growing at 10 MB. */
const rows = 4_000_000;

function formatRows(toLabel: (score: number) => number): string {
  const { below } = createPrng(1, 0);
  const lines = upTo(1000).map(() => {
    const cells = upTo(4).map(() => below(100) / 10);
    return `${cells.join()},${toLabel(cells[0]! + below(5))}\n`;
  });
  return `a,b,c,d,y\n${lines.join('').repeat(rows / lines.length)}`;
}

for (const [task, toLabel] of [
  ['classification', (score: number) => Number(score > 7)],
  ['regression', (score: number) => Math.round(10 * score) / 10],
] as const) {
  test(`boosting: rows fit into a memory of 32 bytes each (${task})`, () =>
    withFolder(async (folder) => {
      const [path, memory] = [join(folder, 'rows.csv'), 32 * rows];
      writeFileSync(path, formatRows(toLabel));
      const job = parseTrainJob(`boosting ${path} --task ${task} --n-estimators 1 --max-depth 2`);
      const { arenaBytes } = (await measureHostTraffic({ ...job, memory }, { hosts: 1 })).counts;
      const bytes = Math.max(...Object.values(arenaBytes).flat());
      assert.ok(bytes > 28 * rows && bytes <= memory, `${bytes / rows} bytes`);
    }));
}

test.run();
