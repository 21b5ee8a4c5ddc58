// The tutorial of a service prints what its page shows, and no warning.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { startScript, withFolder } from '../helpers/command.ts';
import { findPrograms, readPages } from '../helpers/manual.ts';
import { linkPackage } from '../helpers/platform.ts';

test('docs: a model for each tenant is trained, stored and served without a warning', async () => {
  const page = readPages().find(({ path }) => path === 'docs/tutorials/many-tenants.md')!;
  await withFolder(async (folder) => {
    mkdirSync(join(folder, 'node_modules'));
    linkPackage(join(folder, 'node_modules/perpetuum'));
    const program = join(folder, 'service.mjs');
    writeFileSync(program, findPrograms(page).others.join('\n'));
    const { code, out, err } = await startScript(program, []).ended;
    assert.equal({ code, err }, { code: 0, err: '' });
    assert.is(out.trim(), findPrograms(page, ['text']).others.join('').trim());
  });
});

test.run();
