// The custom programs and objectives in docs/, trained with their documented commands,
// are bit-identical on 1, 2 and 3 hosts.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { listAvailableModels } from '../../src/apps/cli/program-options.ts';
import { models } from '../helpers/registry.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { packageFolder } from '../helpers/command.ts';
import { createPageFolder } from '../helpers/manual-files.ts';
import { findCommands, findPrograms, readPages } from '../helpers/manual.ts';
import { trainSimulated } from '../helpers/simulate.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-docs-'));
test.after(() => {
  // Windows removes no folder that a process is in.
  process.chdir(packageFolder);
  rmSync(folder, { recursive: true, force: true });
});

for (const page of readPages()) {
  const { named } = findPrograms(page);
  const commands = findCommands(page).inBlocks.map(({ words }) => words);
  for (const { path, code } of named) {
    // This program is wrong on purpose, for `simulate --check` to find.
    if (page.path.endsWith('checking-programs.md') && path === 'rotate.mjs') continue;
    test(`${page.path}: ${path} is bit-identical on 1, 2 and 3 hosts`, async () => {
      const own = createPageFolder(folder, page, path);
      process.chdir(own);
      writeFileSync(path, code);
      const isTrain = (words: readonly string[]) =>
        words[0] === 'train' && words.includes(`./${path}`);
      const words = [...(commands.find(isTrain) ?? []), '--consistency', 'bsp'];
      const request = parseCommandLine(words, await listAvailableModels(words, models));
      assert.ok(request.kind === 'job' && request.job.command === 'train', words.join(' '));
      const found = [];
      for (const threads of [[2], [1, 1], [1, 1, 1]]) {
        const { done } = await trainSimulated(
          { ...request.job, out: undefined },
          threads,
          noFaults,
        );
        found.push([done.modelHash, done.objective]);
      }
      assert.equal(found, Array(3).fill(found[0]));
    });
  }
}

test.run();
