// What `perpetuum profile` says about the files that it writes.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { perpetuum, withFolder } from '../../helpers/command.ts';

test('profile: the output names the page with the flame graph', () =>
  withFolder(async (folder) => {
    const training = ['train', 'mlr', 'test/testdata/states/classes.csv', '--threads', '1'];
    const { out } = await perpetuum(['profile', '--out', folder, '--', ...training]);
    const page = join(folder, 'index.html');
    assert.match(out, `Flame graph: ${page}\n`);
    assert.ok(existsSync(page));
  }));

test.run();
