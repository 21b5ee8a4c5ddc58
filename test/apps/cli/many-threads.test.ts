// Training with more threads than the default number of partitions.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { perpetuum, withFolder } from '../../helpers/command.ts';

test('a table is standardized on 17 threads', () =>
  withFolder(async (folder) => {
    const file = join(folder, 'table.csv');
    const lines = upTo(5000).map((i) =>
      [...upTo(60).map((j) => Math.sin(i * (j + 1)).toFixed(3)), i % 2].join(),
    );
    writeFileSync(file, [[...upTo(60).map((j) => `x${j}`), 'y'].join(), ...lines].join('\n'));
    const { code, err } = await perpetuum([
      'train',
      'fm',
      file,
      ...'--threads 17 --partitions 17 --max-iter 1 --quiet'.split(' '),
    ]);
    assert.is(code, 0, err);
  }));

test.run();
