// Many rows are scored with compiled trees, few with the stored ones. Both get the same bits.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { bufferAddress } from '../../../src/models/core/run.ts';
import { boosting } from '../../../src/models/trees/boosting/model.ts';
import { randomForest } from '../../../src/models/trees/forest/model.ts';
import { scoreRows } from '../../../src/models/trees/score.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestSession, createTrainRequest, placeSamples } from '../../helpers/models.ts';

const prng = createPrng(8);
const [rows, few, columns, classes] = [1500, 300, 9, 3];
const values = upTo(rows).map(() =>
  upTo(columns).map(() => [NaN, 0, 0, prng.uniform(), -prng.uniform()][prng.below(5)]!),
);
const targets = values.map(([a, b]) => (a! > 0 ? 2 : Number((b! || 0) + prng.uniform() > 0.5)));

for (const model of [boosting, randomForest]) {
  for (const storage of ['f32', 'csr'] as const) {
    test(`${model.name}: many ${storage} rows get the scores of few`, () =>
      withHost(2, async (host) => {
        const session = createTestSession(host);
        const place = (count: number) =>
          placeSamples(host.arena, {
            values: values.slice(0, count),
            targets: targets.slice(0, count),
            columns,
            classes,
            scale: 1,
            storage,
          });
        const options = { trees: 30, ...(model === boosting && { 'early-stopping': 'no' }) };
        const { trained } = await model.train(
          session,
          createTrainRequest(model.name, place(few), options),
        );
        const score = async (count: number) => {
          const run = await scoreRows(session, trained, { data: place(count) });
          const at = bufferAddress(run, 'scores') / 4;
          return { clocks: run.clocks, scores: host.arena.f32.slice(at, at + few * (classes + 1)) };
        };
        const [stored, compiled] = [await score(few), await score(rows)];
        assert.equal([stored.clocks, compiled.clocks], [1, 2]);
        assert.equal(compiled.scores, stored.scores);
      }));
  }
}

test.run();
