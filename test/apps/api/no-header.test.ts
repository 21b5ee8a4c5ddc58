// Single rows for a model whose training file had no header.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';

test.after(P.close);

const cellKinds = {
  id: (i) => `k${1000 + i}`,
  number: (i) => (i % 11 === 5 ? '' : `${(i * 7) % 13}.5`),
  category: (i) => ['red', 'green', 'blue'][i % 3],
  date: (i) => `2021-0${1 + (i % 9)}-1${i % 10}`,
  'later date': (i) => `2022-0${1 + (i % 7)}-1${i % 9}`,
  pressure: (i) => `${110 + (i % 20)}/${70 + (i % 9)}`,
  unit: (i) => `${1 + (i % 8)}.2 kg`,
};

for (let seed = 1; seed <= 8; seed++) {
  test(`without a header, predictOne takes the cells by position, and agrees with predict (seed ${seed})`, () =>
    withFolder(async (folder) => {
      const draw = createPrng(seed);
      const kinds = Object.keys(cellKinds)
        .map((kind) => ({ kind, order: draw.below(100) }))
        .filter(({ kind, order }) => order > 15 || kind === 'category')
        .sort((a, b) => a.order - b.order)
        .map(({ kind }) => kind);
      const label = draw.below(kinds.length + 1);
      const cells = Array.from({ length: 90 }, (_, i) => kinds.map((kind) => cellKinds[kind](i)));
      const lines = cells.map((line, i) => line.toSpliced(label, 0, `${(i % 9) + (i % 3)}.25`));
      const [data, out] = [join(folder, 'data.csv'), join(folder, 'model')];
      writeFileSync(data, lines.join('\n'));
      // A network has weights even for a feature that is constant.
      const options = { model: 'dnn', options: { hiddenLayerSizes: [3], maxIter: 2 }, threads: 1 };
      await P.train({ ...options, data, header: false, label: String(label), out });
      const model = await P.load(out);
      const expected = await model.predict(await P.readTable(data, { header: false }));
      const { required } = P.jsonSchemaOf(model);
      for (const i of [0, 5, 17, 44]) {
        const keyed = Object.fromEntries(required.map((key) => [key, lines[i][key]]));
        for (const row of [keyed, lines[i], cells[i]]) {
          const error = Math.abs(model.predictOne(row) - expected[i]);
          assert.ok(error < 1e-3, `${kinds.join()}: ${JSON.stringify(row)} is off by ${error}`);
        }
      }
    }));
}

test.run();
