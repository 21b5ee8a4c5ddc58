// `npm run bench`: a run resumes without mixing results, and the manual shows exactly what was measured.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder, withFolder } from '../helpers/command.ts';

const pages = ['docs/benchmarks.md', 'docs/further-benchmarks.md'];

const read = (folder: string, path: string) => readFileSync(join(folder, path), 'utf8');

function write(folder: string, path: string, text: string): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), text);
}

const copy = (folder: string, path: string) =>
  cpSync(join(packageFolder, path), join(folder, path), { recursive: true });

const evaluate = (code: string) =>
  execFileSync(process.execPath, ['--eval', `(async () => {${code}})()`], { cwd: packageFolder });

/** Three jobs. The second can hang, or die in the middle of its line, alone or with the runner. */
const benchmark = `
  const journal = require('./journal.cjs').openJournal();
  const [name, fault] = process.argv.slice(2);
  (async () => {
    for (const id of [name + 1, name + 2, name + 3]) await journal.measure(id, async () => {
      if (fault === 'hang') await new Promise((resolve) => setTimeout(resolve, 60000));
      else if (fault && id.endsWith(2)) {
        require('node:fs').appendFileSync(process.env.PERPETUUM_BENCH_JOURNAL, '{"id":');
        if (fault === 'interrupt') process.kill(process.ppid, 'SIGKILL');
        process.exit(1);
      }
      console.log('ran ' + id);
      return {};
    });
  })();`;

const runner = `
  const { runSteps } = await import('./build/benchmarks/run.mjs');
  const { fault = '', node = 26 } = JSON.parse(process.argv[2]);
  const steps = [
    { name: 'a', benchmark: 'a', args: ['step.cjs', 'a', fault], minutes: fault === 'hang' ? 0.001 : 1 },
    { name: 'b', benchmark: 'b', args: ['step.cjs', 'b'], minutes: 1 },
  ];
  for (const { journal, failure } of await runSteps(steps, { conditions: { node }, minutes: 5 })) {
    for (const line of journal.split('\\n').filter(Boolean)) console.log('has ' + JSON.parse(line).id);
    if (failure) console.log('failure ' + failure);
  }`;

/** A project with the real runner and journal, and two steps. Returns a function that runs them. */
function createProject(folder: string) {
  for (const name of [
    'setup.mjs',
    'incremental.mjs',
    'imports.mjs',
    'benchmarks',
    '../package.json',
  ])
    copy(folder, `build/${name}`);
  const outfile = join(folder, 'journal.cjs');
  const options = { entryPoints: ['bench/journal.ts'], bundle: true, platform: 'node', outfile };
  evaluate(`await require('esbuild').build(${JSON.stringify(options)});`);
  for (const name of ['a', 'b']) write(folder, join('bench', `${name}.bench.ts`), '');
  write(folder, 'step.cjs', benchmark);
  write(folder, 'runner.mjs', runner);
  return (settings = {}) => {
    const args = ['runner.mjs', JSON.stringify(settings)];
    const { stdout } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
    const list = (word: string) =>
      stdout.match(new RegExp(`(?<=^${word} ).*`, 'gm'))?.join(' ') ?? '';
    return { ran: list('ran'), has: list('has'), failure: list('failure') };
  };
}

const [first, second] = ['a1 a2 a3', 'b1 b2 b3'];
const both = `${first} ${second}`;

test('npm run bench: an interrupted run resumes, unless what it measures has changed', () =>
  withFolder((folder) => {
    const run = createProject(folder);
    assert.is(run({ fault: 'interrupt' }).has, '');
    assert.equal(run(), { ran: `a2 a3 ${second}`, has: both, failure: '' });
    for (const path of [
      'README.md',
      'src/data/README.md',
      'test/bench.test.ts',
      'build/docs/svg.mjs',
    ])
      write(folder, path, 'changed');
    assert.equal(run(), { ran: '', has: both, failure: '' });
    write(folder, join('bench', 'b', 'peer.py'), 'changed');
    assert.equal(run(), { ran: second, has: both, failure: '' });
    assert.equal(run({ node: 28 }), { ran: both, has: both, failure: '' });
    write(folder, 'src/index.ts', 'changed');
    assert.equal(run(), { ran: both, has: both, failure: '' });
  }));

test('npm run bench: a step that hangs or fails does not stop the next', () =>
  withFolder((folder) => {
    const run = createProject(folder);
    assert.equal(run({ fault: 'hang' }), { ran: second, has: second, failure: 'out of time' });
    assert.equal(run({ fault: 'crash' }), { ran: 'a1', has: `a1 ${second}`, failure: 'exit 1' });
  }));

/** Generates the pages in `folder` from the committed results, with these steps' jobs and these reports replaced. */
function generatePages(
  folder: string,
  steps: Record<string, object[]> = {},
  reports: Record<string, string> = {},
): void {
  copy(folder, 'bench/results');
  const results = join(folder, 'bench/results');
  for (const [step, jobs] of Object.entries(steps)) {
    write(results, `${step}.jsonl`, jobs.map((job) => JSON.stringify(job)).join('\n'));
    write(results, 'run.json', JSON.stringify({ machine: 'Z80', peers: {}, incomplete: [] }));
  }
  for (const [name, text] of Object.entries(reports)) write(results, `${name}.md`, text);
  evaluate(
    `(await import('./build/docs/benchmarks/pages.mjs')).writePages(${JSON.stringify(folder)});`,
  );
}

test('benchmarks page: a speedup compares the runs of one turn, and a failed job counts as slowest', () =>
  withFolder((folder) => {
    const turn = (one: number, two: number) => ({
      model: 'mf',
      runs: { '1 thread': { seconds: one }, '2 hosts': { seconds: two } },
    });
    const job = (ratio: number | string) => ({
      job: { model: 'pca' },
      ours: {},
      peer: { missed: ratio !== 0.5 },
      ratios: { ours: ratio },
    });
    generatePages(folder, {
      'scale-out': [turn(10, 8), turn(20, 10), turn(30, 20)],
      'sweep-first': [0.5, 2, 'Infinity'].map(job),
    });
    const page = read(folder, 'docs/benchmarks.md');
    assert.match(page, '| `mf` | 20 | – | 1.50 (1.25 to 2.00) |');
    assert.match(page, '| 3 | 2.00 (0.50 to failed) | failed | 1 | 1 |');
    // One cross is the legend's. The other is the failed job, which is not a dot at the end of the axis.
    assert.is(read(folder, 'docs/images/benchmarks.svg').match(/#bf3989/g)?.length, 2);
    assert.match(read(folder, 'docs/images/scale-out.svg'), 'median and range');
  }));

test('benchmarks page: the chart of speedups claims no range for a single run', () =>
  withFolder((folder) => {
    const runs = { '1 thread': { seconds: 10 }, '2 hosts': { seconds: 8 } };
    generatePages(folder, { 'scale-out': [{ model: 'mf', runs }] });
    assert.match(read(folder, 'docs/images/scale-out.svg'), 'one run of each job');
  }));

test('benchmarks page: the time of an unfinished run is labelled as a bound', () =>
  withFolder((folder) => {
    const job = (ours, peer, ratio) => ({
      job: { model: 'pca' },
      ours,
      peer: { name: 'PCA', ...peer },
      ratios: { ours: ratio },
    });
    generatePages(folder, {
      'sweep-first': [
        job({ seconds: 25.1, capped: true }, { seconds: 2 }, 'Infinity'),
        job({ seconds: 24 }, { seconds: 8, missed: true, capped: true }, 3),
      ],
      'sweep-second': [],
      'sweep-third': [],
    });
    const page = read(folder, 'docs/benchmarks.md');
    assert.match(page, '| over 25 | 2 (PCA) | failed |');
    assert.match(page, '| 24 | over 8 (PCA) | at most 3.00 |');
  }));

test('benchmarks page: short and long jobs are apart, and a peer that misses our loss gives no ratio', () =>
  withFolder((folder) => {
    const job = (peer, ratio) => ({
      job: { model: 'pca' },
      ours: {},
      peer,
      ratios: { ours: ratio },
    });
    generatePages(folder, {
      'sweep-first': [job({ seconds: 3 }, 0.8), job({ seconds: 1, missed: true, loss: 7 }, 9)],
      'sweep-long': [job({ seconds: 3.1 }, 0.2), job({ seconds: 9 }, 0.4)],
      ...{ 'sweep-second': [], 'sweep-third': [], 'sweep-small': [] },
    });
    const page = read(folder, 'docs/benchmarks.md');
    assert.match(page, '| short: up to 3 s | 1 | 0.80');
    assert.match(page, '| long: over 3 s | 2 | 0.30 (0.20 to 0.40)');
    assert.match(page, "no peer reached Perpetuum's loss: 1 of 4 jobs.");
  }));

test('benchmarks page: the summaries take their medians from the run, and name only clear cases', () =>
  withFolder((folder) => {
    const jobs = (model, data, seconds, ratios) =>
      ratios.map((ours) => ({
        job: { model, data },
        ours: {},
        peer: { seconds },
        ratios: { ours },
      }));
    generatePages(folder, {
      // Six wins of six are significant, and five of five are not.
      'sweep-first': [
        ...jobs('mlr', 'tall', 1, [0.5, 0.5, 0.5, 0.6, 0.6, 0.9]),
        ...jobs('pca', 'wide', 1, [2, 2, 3]),
        ...jobs('nmf', 'wide', 1, [2, 3, 3]),
      ],
      'sweep-long': jobs('svm', 'sparse', 9, [0.1, 0.2, 0.2, 0.2, 0.3]),
      ...{ 'sweep-second': [], 'sweep-third': [], 'sweep-small': [] },
    });
    const readme = read(folder, 'README.md');
    assert.match(readme, /takes 0\.60 times as long as .*median of 17 /);
    assert.match(readme, 'over 3 s, the ratio is 0.20; on shorter jobs it is 1.45.');
    const page = read(folder, 'docs/benchmarks.md');
    assert.match(page, 'It is clearly faster for softmax regression, and on tall tables.');
    assert.match(page, 'It is clearly slower on wide tables.');
    assert.match(page, '| wide | 6 | 2.50 (2.00 to 3.00) | 3.00 | 0 |');
  }));

test('benchmarks page: it names one commit', () => {
  assert.is(read(packageFolder, 'docs/benchmarks.md').match(/commit [\da-f]{7}/g)?.length, 1);
});

test('benchmarks page: weak scaling comes from its own report, and names its commit', () =>
  withFolder((folder) => {
    const head = '- machine: Z80\n- Node 26\n- commit: abc1234\n\n## Times\n\n| job |\n| --- |';
    const row = '| fm | 1,000 | 16 | 8 | 0.75 | 512 | 60 | 7 | 0.4 |';
    generatePages(folder, {}, { 'weak-scaling': `${head}\n${row}\n` });
    const page = read(folder, 'docs/further-benchmarks.md');
    assert.match(page, '| `fm` | 1,000 | 16 | 8 | 0.75 | 512 | 60 |\n');
    assert.match(page, 'weak-scaling.md): commit abc1234');
  }));

test('benchmarks page: it, its charts and the README agree with the committed results', () =>
  withFolder((folder) => {
    generatePages(folder);
    const charts = readdirSync(join(folder, 'docs/images')).map((file) => `docs/images/${file}`);
    const stale = ['README.md', ...pages, ...charts].filter(
      (path) => read(folder, path) !== read(packageFolder, path),
    );
    assert.equal(stale, [], 'run node build/docs/pictures.mjs benchmarks');
  }));

test('benchmarks page: no figure is outside the generated blocks', () => {
  for (const path of pages) {
    const prose = read(packageFolder, path).replaceAll(/<!-- measured [^]*?<!-- end -->/g, '');
    assert.equal(prose.match(/.*\b\d.*/g), null);
  }
});

test('benchmarks page: every block has results of full size', () => {
  for (const path of ['README.md', ...pages]) {
    const page = read(packageFolder, path);
    assert.ok(page.includes('<!-- measured '), path);
    assert.equal(page.match(/Not measured\.|--smoke|NaN|undefined/g), null, path);
  }
});

test.run();
