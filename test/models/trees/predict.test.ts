// Many rows are scored with compiled trees, few with the stored ones. The scores are bit-identical.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { boosting } from '../../../src/models/trees/boosting/model.ts';
import { randomForest } from '../../../src/models/trees/forest/model.ts';
import { scoreRows } from '../../../src/models/trees/score.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestSession, createTrainRequest, placeSamples } from '../../helpers/models.ts';

const [few, classes] = [300, 3];

const cases = [
  { model: boosting, storage: 'f32', trees: 30, rows: 1500, columns: 9, compiles: true },
  { model: boosting, storage: 'csr', trees: 30, rows: 1500, columns: 9, compiles: true },
  { model: randomForest, storage: 'f32', trees: 30, rows: 1500, columns: 9, compiles: true },
  { model: randomForest, storage: 'csr', trees: 30, rows: 1500, columns: 9, compiles: true },
  // Converting the inputs of so few trees would cost more than it saves.
  { model: randomForest, storage: 'f32', trees: 2, rows: 11_000, columns: 80, compiles: false },
] as const;

for (const { model, storage, trees, rows, columns, compiles } of cases) {
  test(`${model.name}: ${rows} ${storage} rows score the same in large and small batches`, () =>
    withHost(2, async (host) => {
      const prng = createPrng(8);
      const draw = () => [NaN, 0, 0, prng.uniform(), -prng.uniform()][prng.below(5)]!;
      const values = upTo(few).map(() => upTo(columns).map(draw));
      const targets = values.map(([a]) => (a! > 0 ? 2 : prng.below(2)));
      const place = (count: number) => {
        const repeat = <T>(list: readonly T[]) => upTo(count).map((row) => list[row % few]!);
        const samples = { values: repeat(values), targets: repeat(targets), columns, classes };
        return placeSamples(host.arena, { ...samples, scale: 1, storage });
      };
      const session = createTestSession(host);
      const options = {
        'n-estimators': trees,
        ...(model === boosting && { 'early-stopping': false }),
      };
      const { trained } = await model.train(
        session,
        createTrainRequest(model.name, place(few), options),
      );
      const score = async (count: number) => {
        const run = await scoreRows(session, trained, { data: place(count) });
        const scores = run.buffers.scores.slice(0, count * (classes + 1));
        return {
          clocks: run.clocks,
          first: run.buffers.compiled[0],
          scores,
        };
      };
      const [stored, many] = [await score(few), await score(rows)];
      assert.equal([stored.clocks, many.clocks, many.first !== 0], [1, 2, compiles]);
      assert.is(
        many.scores.findIndex((x, i) => x !== stored.scores[i % stored.scores.length]),
        -1,
      );
    }));
}

test.run();
