// The `initial` function of a custom table, on real threads.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { close, run } from '../../../src/index.ts';
import { built } from '../../helpers/command.ts';

test.after(close);

test('initial: a function with state is called for the rows in order (2 threads)', async () => {
  const target = upTo(400);
  const data = target.map((x) => [x]);
  const { tables } = await run(built('counting-initial.js'), { data, target, threads: 2 });
  assert.equal(
    upTo(8).map((row) => tables['counts']![row]![0]),
    upTo(8),
  );
});

test.run();
