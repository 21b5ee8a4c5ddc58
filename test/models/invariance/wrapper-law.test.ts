// The law of laws/wrappers.ts, on drawn chains. It takes the settings of laws.test.ts.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { importLibrary } from '../../../bench/quality/library.ts';
import * as current from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { fuzzAsync } from '../../helpers/fuzz.ts';
import { sortExports } from './laws/exports.ts';
import { checkChain, drawChain } from './laws/wrappers.ts';
import { selection } from './table.ts';

const project = process.env['PERPETUUM_PROJECT'];
const library = project === undefined ? current : await importLibrary(project);
const sorted = sortExports(library);
// A release may have further names for its classes.
const exports = { ...sorted, subjects: sorted.subjects.filter(({ name }) => name in current) };

process.removeAllListeners('warning');

test('laws: a trivial wrapper changes nothing', () =>
  withFolder(async (root) => {
    const [broken, counts] = [[] as string[], { checked: 0, refused: 0 }];
    await fuzzAsync({ seeds: 300, quickSeeds: 24, seconds: 120 }, async (seed) => {
      const draw = drawChain(seed, { library, exports });
      if (selection !== undefined && !new RegExp(selection).test(draw.name)) return;
      const context = { library, exports, folder: join(root, String(seed)) };
      const isChecked = await checkChain(draw, context).catch(({ message }: Error) => {
        broken.push(`${seed} | ${draw.name} | ${message.replaceAll(/\s+/g, ' ').slice(0, 200)}`);
        return process.stdout.write(`BROKEN ${broken.at(-1)}\n`) || true;
      });
      counts[isChecked ? 'checked' : 'refused'] += 1;
    });
    const { checked, refused } = counts;
    process.stdout.write(
      `\n${broken.length} of ${checked} draws break it; ${refused} are refused\n`,
    );
    assert.is(broken.length, 0, broken.slice(0, 5).join('\n'));
    assert.ok(refused <= 1 + checked / 5, 'too many draws are refused');
  }));

test.after(() => library.close());
test.run();
