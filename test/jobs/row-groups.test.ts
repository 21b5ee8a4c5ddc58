// Masking group IDs makes known groups look unseen.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadSamples } from '../../src/data/load-samples.ts';
import { maskCategories } from '../../src/jobs/evaluate/row-groups.ts';
import { readCategories } from '../../src/models/core/holdout/row-groups.ts';
import { readColumn } from '../../src/engine/dataset/rows/columns.ts';
import { put, startHost } from '../helpers/loading.ts';

const host = startHost(1, 64 * 2 ** 20);
test.after(() => host.close());

/** 300 visits of 50 patients, or of so many others. */
const visits = (patient: string) => {
  const rows = Array.from({ length: 300 }, (_, i) => `${i % 9},${patient}${i % 50},${i % 7}.5`);
  return put(host, ['day,patient,height', ...rows, ''].join('\n'));
};

for (const coded of [true, false]) {
  test(`masked groups are encoded as unseen, ${coded ? 'as ordinal codes' : 'in one-hot columns'}`, async () => {
    const data = await loadSamples([visits('p')], { coded, labels: 'number' }, host);
    const later = await loadSamples([visits('new')], { coded, like: data }, host);
    const patient = data.schema?.features.find(({ name }) => name === 'patient');
    assert.ok(patient?.kind === 'code' || patient?.kind === 'category');
    assert.is(new Set(readCategories(host.arena, data, patient)).size, 50);
    const forgotten = maskCategories(host.arena, data, patient);
    assert.ok(readCategories(host.arena, forgotten, patient).every((category) => category < 0));
    for (let column = 0; column < data.columns; column++) {
      const [own, read] = [forgotten, later].map((samples) =>
        readColumn(host.arena, samples, column).join(),
      );
      assert.is(own, read, `column ${column}`);
    }
  });
}

test.run();
