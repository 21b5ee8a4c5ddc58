// The out-of-bag rows of a weighted forest are a resample of limited size.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { singleHostWorld } from '../../../src/base/world.ts';
import { loadSamples } from '../../../src/data/load-samples.ts';
import { allocateCleared } from '../../../src/engine/memory/arena.ts';
import type { Session } from '../../../src/models/core/model.ts';
import { resampleBags } from '../../../src/models/trees/forest/out-of-bag.ts';
import { put, startHost } from '../../helpers/loading.ts';

const host = startHost(1);
test.after(() => host.close());

test('rows are repeated by their weights, up to maxRows', async () => {
  const path = put(
    host,
    `x,w,y\n${upTo(20)
      .map((i) => `${(7 * i) % 11}.5,${2 + 2 * (i % 2)},${i % 3}\n`)
      .join('')}`,
  );
  const data = await loadSamples([path], { rowColumns: { weights: 'w' } }, host);
  const session = { host: { arena: host.arena }, world: singleHostWorld(1) } as Session;
  const bagged = { data, bags: allocateCleared(host.arena, 64), trainingBins: undefined };
  assert.is((await resampleBags(session, bagged, { trees: 1 })).data.rows, 60);
  assert.is((await resampleBags(session, bagged, { trees: 1, maxRows: 25 })).data.rows, 25);
});

test.run();
