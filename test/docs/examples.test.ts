// Every numbered example, run like a reader would run it: it prints the output that its header shows.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { models } from '../helpers/registry.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { trainSimulated } from '../helpers/simulate.ts';
import { example } from '../helpers/manual-files.ts';
import { packageFolder, perpetuum, startScript, withFolder } from '../helpers/command.ts';
import { longTest, some } from '../helpers/long.ts';

const folder = join(packageFolder, 'examples');
const examples = readdirSync(folder).filter((name) => /^\d.*(?<!\.kernel)\.ts$/.test(name));

/** Bit-identity needs several clocks, but no convergence. */
const shortened: Readonly<Record<string, readonly string[]>> = {
  '07-admm.ts': ['--max-iter', '4'],
  '09-word2vec.ts': ['--max-iter', '2'],
  '10-factorization.ts': ['--max-iter', '4'],
  '11-embeddings.ts': ['--max-iter', '3'],
  '12-bpr.ts': ['--max-iter', '2'],
  '13-lasso.ts': ['--max-iter', '2'],
  '14-rotation.ts': ['--max-iter', '2'],
  '15-own-schedule.ts': ['--max-iter', '2'],
};

test('examples are numbered consecutively from 01', () => {
  assert.ok(examples.length >= 4, examples.join(' '));
  examples.forEach((name, i) => assert.is(Number(name.slice(0, 2)), i + 1, name));
});

test('the tutorial on custom algorithms shows the code of its example', () => {
  const read = (path: string) => readFileSync(join(packageFolder, path), 'utf8');
  const page = read('docs/tutorials/custom-algorithm.md');
  const [program, , loop] = [...page.matchAll(/^```typescript\n([^]*?)^```$/gm)].map(
    ([, code]) => code,
  );
  assert.match(read('examples/12-bpr.ts'), program.slice(program.indexOf('export const program')));
  assert.match(read('examples/bpr.kernel.ts').replaceAll(/^ {4}/gm, ''), loop);
});

test('the tutorial on the lasso shows its example, and the short programs have at most 25 lines', () => {
  const read = (path: string) => readFileSync(join(packageFolder, path), 'utf8');
  const findProgram = (page: string, name: string) =>
    new RegExp(`^// ${name}\\n([^]*?)\\n\`\`\`$`, 'm').exec(read(`docs/${page}.md`))![1]!;
  const lasso = findProgram('tutorials/scheduled-lasso', 'lasso.mjs');
  assert.match(read('examples/13-lasso.ts'), lasso);
  for (const code of [lasso, findProgram('distributed/model-parallel', 'factors.mjs')])
    assert.ok(code.split('\n').length <= 25, code);
});

for (const name of examples) {
  const source = readFileSync(join(folder, name), 'utf8');
  const header = source.slice(0, source.search(/^[^/]/m));
  const line = /^\/\/ Prints "(.*)"\.$/m.exec(header)?.[1];
  const command = /^\/\/ +perpetuum (train .*)$/m.exec(header)?.[1];

  test(`examples/${name}: imports only perpetuum and Node, and documents its output or command`, () => {
    const imports = [...source.matchAll(/from '([^']+)'/g)].map(([, from]) => from);
    const packages = imports.filter((from) => from?.startsWith('node:') !== true);
    assert.equal([...new Set(packages)], ['perpetuum']);
    assert.not.match(source, "'../", 'a copy of the folder has other neighbors');
    assert.ok(line !== undefined || command !== undefined, header);
  });

  if (line !== undefined) {
    test(`examples/${name}: prints "${line}"`, async () => {
      const { code, out, err } = await startScript(
        join(packageFolder, 'build/examples', name.replace('.ts', '.js')),
        [],
      ).ended;
      assert.equal([code, out, err], [0, `${line}\n`, '']);
    });
  } else if (command !== undefined) {
    // The dynamic schedule and word vectors take their time on all of the data.
    (/^0[59]/.test(name) ? longTest : test)(`perpetuum ${command}: works`, async () => {
      const { code, out, err } = await perpetuum(command.split(' '));
      assert.is(code, 0, err);
      const said = Number(/objective of (?:about )?([\d.]+\d)/.exec(header)?.[1]);
      const got = Number(/^ +objective +([\d.]+)$/m.exec(out)?.[1]);
      assert.ok(Math.abs(got / said - 1) <= 0.05, `header ${said}, printed ${got}`);
    });
    test(`examples/${name}: is bit-identical on 1, 2 and 3 hosts`, () =>
      withFolder(async (place) => {
        const [, program = '', file = ''] = command.split(' ');
        const data = join(place, 'data.txt');
        const text = file.endsWith('.gz') ? example(basename(file)) : readFileSync(file, 'utf8');
        // A document is far more work than a row.
        writeFileSync(data, file.includes('sotu') ? text.split('\n', 100).join('\n') : text);
        const words = ['train', program, data, '--consistency', 'bsp', ...(shortened[name] ?? [])];
        const request = parseCommandLine(words, models);
        assert.ok(request.kind === 'job' && request.job.command === 'train');
        const found = [];
        const casts = some([[2], [1, 1], [1, 1, 1]], 2);
        for (const threads of casts) {
          const { done } = await trainSimulated(request.job, threads, noFaults);
          found.push([done.modelHash, done.objective]);
        }
        assert.equal(found, Array(casts.length).fill(found[0]));
      }));
  }
}

test.run();
