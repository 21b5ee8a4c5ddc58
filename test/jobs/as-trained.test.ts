// For any table: `evaluate` on the training file gives the same metrics as the training, on the command line and in
// a program.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { close, Lasso, load } from '../../src/index.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import { trainable } from '../helpers/registry.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { fuzzAsync } from '../helpers/fuzz.ts';
import { makeTable } from '../helpers/tables.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-tables-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

/** The scores of a command line, as typed. */
async function runForMetrics(
  ...words: readonly string[]
): Promise<Readonly<Record<string, number>>> {
  const request = parseCommandLine(words, trainable);
  if (request.kind !== 'job') throw new Error(`${words.join(' ')} is no job`);
  const hooks = {
    signal: new AbortController().signal,
    onEvent: () => undefined,
    makeHost: createInlineHost,
  };
  const done = await runJob(request.job, hooks);
  if (done.command === 'train') return done.result.metrics;
  return done.command === 'evaluate' ? done.metrics : {};
}

test('tables: evaluate on the training file gives what training reported', async () => {
  await fuzzAsync({ seeds: 16, seconds: 20 }, async (seed) => {
    const { what, extension, text, label, rows } = makeTable(seed);
    const file = join(folder, `${seed}.${extension}`);
    const model = join(folder, `model${seed}`);
    writeFileSync(file, text);
    const trained = await runForMetrics(
      'train',
      'lasso',
      file,
      '--standardize',
      '--alpha',
      '0.03',
      '--label',
      label,
      '--out',
      model,
    );
    const same = (rmse = NaN, where: string) => {
      const { trainRmse = NaN } = trained;
      const isSame = Math.abs(rmse - trainRmse) <= 1e-3 * trainRmse;
      assert.ok(isSame, `${where}: rmse ${rmse}, ${trainRmse} in training; ${what}`);
    };
    same((await runForMetrics('evaluate', model, file))['rmse'], 'command line');
    if (rows === undefined) return;
    const loaded = await load(model, Lasso);
    same((await loaded.score(rows))['rmse'], 'library');
  });
});

test.run();
