// Rating and topic models keep the reading of Parquet values that they were trained with. eda83ea8 rounded long decimals
// and read binary values as text; d6218617 does neither. jobs/stored-models.test.ts covers the commands that predict.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, load, MatrixFactorization } from '../../../src/index.ts';
import { readIdMaps } from '../../../src/models/factors/mf/ids.ts';
import type { ModelCard } from '../../../src/models/store/card.ts';
import { withFolder } from '../../helpers/command.ts';
import { releases } from '../../helpers/releases.ts';
import { answerTo } from '../../helpers/transcript.ts';

test.after(close);

function readSizes(directory: string) {
  const { facts } = JSON.parse(readFileSync(join(directory, 'model.json'), 'utf8')) as ModelCard;
  return ['users', 'items', 'classes', 'words'].map((name) => facts[name]);
}

/** The first user of ratings.parquet. */
const user = 1234567890123456789n;

for (const release of ['eda83ea8', 'd6218617']) {
  const locate = (name: string) => join(releases, release, 'ids', name);
  const ratings = `"${locate('ratings.parquet')}"`;
  const files = {
    mf: `${ratings} --n-components 2`,
    medlda: `"${locate('labelled.parquet')}" --label subject --n-components 2`,
  };

  for (const [model, data] of Object.entries(files)) {
    test(`stored ids: repeated warm starts find no new ids (${release}, ${model})`, () =>
      withFolder(async (folder) => {
        let from = locate(model);
        for (const out of [join(folder, 'first'), join(folder, 'second')]) {
          await answerTo(
            `$ perpetuum train ${model} ${data} --warm-start "${from}" --out "${out}" --max-iter 2`,
          );
          assert.equal(readSizes(out), readSizes(from));
          from = out;
        }
      }));
  }

  test(`stored ids: a model that is saved again predicts the same (${release})`, () =>
    withFolder(async (folder) => {
      await (await load(locate('mf'), MatrixFactorization)).save(folder);
      const predicted = await answerTo(`$ perpetuum predict "${folder}" ${ratings}`);
      assert.is(predicted, await answerTo(`$ perpetuum predict "${locate('mf')}" ${ratings}`));
    }));

  test(`stored ids: the library finds users by their exact ids, also after a warm start (${release})`, () =>
    withFolder(async (folder) => {
      const warmStart = await load(locate('mf'), MatrixFactorization);
      assert.is(warmStart.rowOf('users', user), 0);
      const batch = { users: [user, 2n * user], items: ['new', 'new'], ratings: [1, 5] };
      const model = await new MatrixFactorization({ warmStart, threads: 1 }).fit(batch);
      await model.save(folder);
      for (const updated of [model, await load(folder, MatrixFactorization)]) {
        assert.equal(
          batch.users.map((id) => updated.rowOf('users', id)),
          [0, 4],
        );
      }
    }));
}

test('stored ids: an old model with exact ids does not round them', () => {
  const values = new TextEncoder().encode(`${Number(user)}\n${user}\n`);
  const facts = { users: 2, legacyTypes: true };
  const { users } = readIdMaps({ facts, tensors: [{ name: 'userIds', values }] });
  assert.equal([users.rowOf(user), users.rowOf(user + 1n)], [1, -1]);
});

test.run();
