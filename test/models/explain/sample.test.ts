// Rows whose cells are changed for an explanation.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  readDenseColumn,
  sampleDenseRows,
  withShuffledColumns,
} from '../../../src/models/explain/sample.ts';
import { withHost } from '../../helpers/hosts.ts';
import { placeSamples, createTestSession } from '../../helpers/models.ts';

test('shuffled cells are restored, also after a failure', () =>
  withHost(1, async (host) => {
    const values = Array.from({ length: 30 }, (_, i) => [i, 100 + i]);
    const plain = { values, targets: values.map(() => 0), columns: 2, classes: 1, scale: 1 };
    const data = placeSamples(host.arena, { storage: 'f32', ...plain });
    const sample = sampleDenseRows(createTestSession(host), data, 30);
    const read = () => Array.from(readDenseColumn(host.arena, sample, 1));
    const before = read();
    const shuffled = { fields: [{ columns: [1] }], repeats: 2 };
    const failed = await withShuffledColumns(host.arena, sample, shuffled, () => {
      assert.not.equal(read(), before);
      return Promise.reject(new Error('it was ended'));
    }).catch((error: Error) => error.message);
    assert.is(failed, 'it was ended');
    assert.equal(read(), before);
  }));

test.run();
