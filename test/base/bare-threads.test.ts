// Threads of the library in a process with a module loader, such as tsx: the threads start without the loader.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { built, withFolder } from '../helpers/command.ts';

test('a module loader from the command line or NODE_OPTIONS does not run in threads', async () => {
  await withFolder((folder) => {
    const loads = join(folder, 'loads');
    const loader = (name: string): string => {
      const path = join(folder, `${name}.mjs`);
      const say = `appendFileSync(${JSON.stringify(loads)}, '${name} ')`;
      writeFileSync(path, `import { appendFileSync } from 'node:fs';\n${say};\n`);
      return `--import=${pathToFileURL(path).href}`;
    };
    const library = pathToFileURL(built('index.js')).href;
    const program = join(folder, 'program.mjs');
    const fit = 'await new Lasso({ threads: 2 }).fit([[1], [2], [4]], [1, 2, 4]);';
    writeFileSync(program, `import { Lasso } from '${library}';\n${fit}\n`);
    const env = { ...process.env, NODE_OPTIONS: loader('variable') };
    const done = spawnSync(process.execPath, [loader('argument'), program], {
      env,
      encoding: 'utf8',
      timeout: 60_000,
    });
    assert.equal([done.status, done.stderr], [0, '']);
    assert.equal(readFileSync(loads, 'utf8').trim().split(' ').sort(), ['argument', 'variable']);
    return Promise.resolve();
  });
});

test.run();
