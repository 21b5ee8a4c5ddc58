// The search of a profile's page, and with `npm run test:all` its use in a browser.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Stacks } from '../../../src/engine/runtime/meter/stacks.ts';
import { sumNodeTimes } from '../../../src/tools/profiler/page/levels.ts';
import { describeMatches } from '../../../src/tools/profiler/page/search.ts';
import { buildTracks } from '../../../src/tools/profiler/tracks.ts';
import { perpetuum, withFolder } from '../../helpers/command.ts';
import { longTest } from '../../helpers/long.ts';
import { createThreadProfile } from '../../helpers/profiles.ts';

test('profile page: the search finds kernels that ran before the sampling, or that it missed', () => {
  const stacks = new Stacks(0, () => false);
  stacks.recordKernels(100, [
    ['f32_dot', 150],
    ['f32_add', 50],
  ]);
  stacks.recordGap(300, 'loading');
  const thread = createThreadProfile({ role: 'worker', number: 0, rank: 0, beganMs: 0 });
  const tracks = buildTracks([{ ...thread, samples: stacks.end() }], 1);
  const totals = sumNodeTimes(tracks, tracks.lanes, () => true);
  const kernels = [
    { name: 'f32_dot', seconds: 0.15 },
    { name: 'u8_sum', seconds: 0.004 },
  ];
  const search = (query: string) =>
    describeMatches({ ...tracks, kernels }, totals, query).replaceAll('\u00a0', ' ');
  assert.match(search('DOT'), /^75 ms in matching frames, 25\.0%; 150 ms timed in f32_dot/);
  assert.match(search('u8_sum'), /^4(\.0)? ms timed in u8_sum/);
  assert.is(search('other'), 'No matching frame or kernel');
});

longTest('profile page: a browser finds each kernel of the table in a short run', async () => {
  const { findBrowser, withBrowser } = await import('../../helpers/browser.ts');
  const browser = findBrowser();
  if (browser === undefined) return void process.stdout.write('SKIPPED: no Chromium here\n');
  await withFolder(async (folder) => {
    const words = ['train', 'mlr', 'examples/data/digits.csv.gz'];
    assert.is((await perpetuum(['profile', '--out', folder, '--', ...words])).code, 0);
    await withBrowser(browser, async (tab) => {
      await tab.open(pathToFileURL(join(folder, 'index.html')).href, { width: 1280, height: 800 });
      const rows = await tab.read('[aria-label="Kernels"] tbody th');
      const names = rows.filter((name) => !name.endsWith(' others'));
      assert.ok(names.length > 1);
      for (const [i, name] of names.entries()) {
        await tab.fill('Search', name);
        const [status = ''] = await tab.read('#said');
        assert.match(status, i === 0 ? /in matching frames.* timed in/ : / timed in/);
        assert.ok((await tab.read('th.found')).includes(name));
      }
      assert.equal([await tab.barriers(), tab.complaints], [[], []]);
    });
  });
});

test.run();
