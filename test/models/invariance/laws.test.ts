// The laws that every estimator, transformer and tool of the library obeys, on drawn jobs. laws/README.md lists them.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { importLibrary } from '../../../bench/quality/library.ts';
import * as current from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { fuzzAsync } from '../../helpers/fuzz.ts';
import { checkDraw, drawCase } from './laws/draw.ts';
import { sortExports } from './laws/exports.ts';
import { selection } from './table.ts';

const project = process.env['PERPETUUM_PROJECT'];
const library = project === undefined ? current : await importLibrary(project);
const sorted = sortExports(library);

// The library's warnings about the drawn tables would bury the results.
process.removeAllListeners('warning');

test('laws: every export is drawn, or is listed as no subject of a law', () => {
  assert.equal(sorted.unknown, []);
});

test('laws: hold in drawn jobs', () =>
  withFolder(async (root) => {
    const broken: string[] = [];
    let checked = 0;
    await fuzzAsync({ seeds: 200, quickSeeds: 30, seconds: 300 }, async (seed) => {
      const draw = drawCase(seed, sorted);
      if (selection !== undefined && !new RegExp(selection).test(draw.name)) return;
      const folder = join(root, String(seed));
      mkdirSync(folder);
      checked += 1;
      const finding = await checkDraw(draw, { library, folder, exports: sorted });
      if (finding === undefined) return;
      broken.push(`${seed} | ${finding}`);
      process.stdout.write(`BROKEN ${broken.at(-1)}\n`);
    });
    process.stdout.write(`\n${broken.length} of ${checked} draws break a law\n`);
    assert.is(broken.length, 0, broken.slice(0, 5).join('\n'));
  }));

test.after(() => library.close());
test.run();
