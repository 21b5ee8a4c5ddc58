// The generated parts of the reference match the code: options, errors, limits and the API.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import * as library from '../../src/index.ts';
import { packageFolder } from '../helpers/command.ts';

/** Runs a generator of pages without writing; it prints what is wrong. */
function assertUpToDate(script: string): void {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [join(packageFolder, script), '--check'],
    { encoding: 'utf8' },
  );
  assert.is(stderr, '');
  assert.is(stdout, '', `run node ${script} to update the pages`);
  assert.is(status, 0);
}

test('reference: documented options, errors and limits match the code', () =>
  assertUpToDate('build/docs/reference.mjs'));

test('reference: the API page matches the declarations, and every export has a doc comment', () =>
  assertUpToDate('build/docs/api-reference.mjs'));

test('reference: every exported value is on the API page', () => {
  const page = readFileSync(join(packageFolder, 'docs/reference/api.md'), 'utf8');
  const isListed = (name: string) =>
    [`\n### ${name}\n`, `\n### ${name} function\n`, `Alias: \`${name}\``].some((text) =>
      page.includes(text),
    );
  assert.equal(
    Object.keys(library).filter((name) => !isListed(name)),
    [],
  );
});

test('reference: the API page describes the types that custom kernels work with', () => {
  const page = readFileSync(join(packageFolder, 'docs/reference/api.md'), 'utf8');
  for (const name of ['Arena', 'Reducer', 'SampleBlock']) assert.match(page, `### ${name} type`);
  assert.match(page, /^- `kernel`: .*count: i32, rowBytes: i32/m);
});

test.run();
