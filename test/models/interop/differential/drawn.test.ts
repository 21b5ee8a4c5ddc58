// An import or an export predicts what its source does, or is refused. The long test draws models in the real libraries.
// test/testdata/foreign-models.json.gz has some of its draws; INTEROP_RECORD=1 writes them again.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { test } from 'uvu';
import { close } from '../../../../src/index.ts';
import { packageFolder, withFolder } from '../../../helpers/command.ts';
import { fuzzAsync } from '../../../helpers/fuzz.ts';
import { longTest } from '../../../helpers/long.ts';
import { checkExportAgain, checkImport, checkOwnExport, importDraw, type Draw } from './check.ts';
import { findPythons, formatJson, startLibraries } from './libraries.ts';

test.after(close);

const fixtures = join(packageFolder, 'test/testdata/foreign-models.json.gz');
const recordedSeeds = [2, 5, 10, 14, 25, 26, 27, 30, 700_097];

const readFixtures = (): Draw[] => JSON.parse(gunzipSync(readFileSync(fixtures)).toString());

test('imports: recorded models of other libraries predict the same on every route', async () => {
  for (const draw of readFixtures())
    await withFolder(async (folder) => checkImport(draw, (await importDraw(draw, folder))!));
});

longTest('imports and exports: drawn models predict the same in the real libraries', () =>
  withFolder(async (root) => {
    const all = findPythons(root).map(startLibraries);
    if (all.length === 0)
      return void process.stdout.write('SKIPPED: set INTEROP_PYTHONS, or put micromamba on PATH\n');
    const counts = { refused: 0, imported: 0, json: 0, onnx: 0 };
    const pick = (seed: number) => all[seed % all.length]!;
    try {
      if (process.env['INTEROP_RECORD'] !== undefined) {
        const draws = [];
        for (const seed of recordedSeeds) draws.push(await pick(seed).ask({ seed }));
        writeFileSync(fixtures, gzipSync(formatJson(draws), { level: 9 }));
      }
      await fuzzAsync({ seeds: 140, seconds: 60, concurrency: 8 }, (seed) =>
        withFolder(async (folder) => {
          const draw: Draw = await pick(seed).ask({ seed });
          const directory = await importDraw(draw, folder);
          counts[directory === undefined ? 'refused' : 'imported'] += 1;
          if (directory === undefined) return;
          await checkImport(draw, directory);
          const written = await checkExportAgain(draw, directory, pick(seed));
          if (seed % 5 === 0)
            written.push(...(await checkOwnExport(draw, folder, seed, pick(seed))));
          for (const format of written) counts[format] += 1;
        }),
      );
      process.stdout.write(`${JSON.stringify(counts)}\n`);
    } finally {
      await Promise.all(all.map((libraries) => libraries.close()));
    }
  }),
);

test.run();
