// Every benchmark runs at its smoke size: the quickest always, the others with the long suites.
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { all } from './helpers/long.ts';

const here = fileURLToPath(new URL('./', import.meta.url));
const quick = ['blas.bench.js'];
const benches = readdirSync(here).filter(
  (file) => file.endsWith('.bench.js') && (all || quick.includes(file)),
);

for (const file of benches) {
  test(`${file.replace('.bench.js', '')} benchmark: runs at its smoke size and prints a table`, () => {
    const done = spawnSync(process.execPath, [here + file, '--smoke'], { encoding: 'utf8' });
    assert.is(done.status, 0, done.stderr);
    assert.match(done.stdout, /^\| ---/m, 'a table');
    assert.not.match(done.stdout, /NaN|undefined/, 'every cell has a value');
  });
}

test('benchmarks: the benchmark files are found', () => {
  assert.ok(benches.length >= quick.length, benches.join());
});

test('benchmark results: each report names its commit', () => {
  const folder = `${here}../../bench/results/`;
  const unnamed = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.md'))
    .filter(
      (file) => !/^- commit: [\da-f]{7,}\b(?!-dirty)/m.test(readFileSync(folder + file, 'utf8')),
    );
  assert.equal(unnamed, []);
});

test.run();
