// Closed pipes and full disks: a run whose output could not be written must not report
// success.
import { spawn, spawnSync } from 'node:child_process';
import {
  closeSync,
  cpSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { built, packageFolder, perpetuum, withFolder } from '../../helpers/command.ts';
import { longTest } from '../../helpers/long.ts';

const stored = join(packageFolder, 'test/testdata/releases/1e4a981/mlr-table');
const predict = ['predict', join(stored, 'model'), join(stored, 'data.csv'), '--quiet'];

/** Runs a shell line in which "$@" is the command; returns its exit code and its output. */
function shell(line: string, args: readonly string[], out: number | 'ignore' = 'ignore') {
  const words = ['-c', line, 'sh', process.execPath, built('cli.js'), ...args];
  const child = spawn('sh', words, { stdio: ['ignore', out, 'pipe'] });
  let err = '';
  child.stderr?.on('data', (text: Buffer) => (err += text.toString()));
  return new Promise<{ code: number | null; err: string }>((resolve) => {
    child.on('close', (code) => resolve({ code, err }));
  });
}

test('standard output on a full disk is an error, whatever the command', async () => {
  if (!existsSync('/dev/full')) return void process.stdout.write('SKIPPED: no /dev/full here\n');
  for (const args of [predict, ['models'], ['predict', '--help']]) {
    const full = openSync('/dev/full', 'w');
    const { code, err } = await shell('exec "$@"', args, full);
    closeSync(full);
    assert.is(code, 2, args.join(' '));
    assert.match(
      err,
      /^perpetuum: ERR_LIMIT standard output cannot be written: the disk is full\n/,
    );
  }
});

test('a reader closing the pipe early is not an error', async () => {
  if (process.platform === 'win32') return void process.stdout.write('SKIPPED: there is no sh\n');
  const { code, err } = await shell('"$@" | head -1', predict);
  assert.equal([code, err], [0, '']);
});

test('a partial write to --out fails, and leaves the old file or none', async () => {
  if (process.platform === 'win32') return void process.stdout.write('SKIPPED: no ulimit here\n');
  await withFolder(async (folder) => {
    const data = join(folder, 'rows.csv');
    const lines = ['length,width,petal', ...new Array<string>(20_000).fill('5,3,1')];
    writeFileSync(data, lines.join('\n'));
    cpSync(join(stored, 'model'), join(folder, 'm'), { recursive: true });
    const args = ['predict', join(folder, 'm'), data, '--quiet', '--as', 'csv'];
    const before = readdirSync(folder);
    const limited = 'ulimit -f 20 && exec "$@"';
    const toFile = await shell(limited, [...args, '--out', join(folder, 'p')]);
    assert.equal([toFile.code, readdirSync(folder)], [2, before], toFile.err);
    assert.match(toFile.err, /ERR_LIMIT --out .* would be larger than this system allows/);
    const out = openSync(join(folder, 'p'), 'w');
    const toOutput = await shell(limited, args, out);
    closeSync(out);
    assert.is(toOutput.code, 2);
    assert.match(toOutput.err, /ERR_LIMIT standard output cannot be written/);
    assert.ok(statSync(join(folder, 'p')).size <= 20 * 1024);
  });
});

longTest('an unwritable temporary file is reported with the cause', async () => {
  if (process.platform === 'win32') return void process.stdout.write('SKIPPED: no ulimit here\n');
  await withFolder(async (folder) => {
    const data = join(folder, 'data');
    writeFileSync(data, '1 1:1 2:2 3:3 5:1 8:1\n'.repeat(5_000));
    const quick = ['--quiet', '--threads', '1', '--max-iter', '1'];
    const cases = [
      [
        'ulimit -f 20 && "$@"',
        ['lda', data, '--spill', folder],
        'LIMIT .*: data cannot be written.* ulimit -f',
      ],
      ['"$@"', ['lda', data, '--spill', join(data, 'x')], 'CONFIG --spill .* a file, not a folder'],
      [`ulimit -f 20 && "$@" < ${data}`, ['mlr', '-'], 'LIMIT a temporary file .* ulimit -f'],
      // Root could create a folder that is merely missing.
      [
        `TMPDIR=${data}/none "$@" < ${data}`,
        ['mlr', '-'],
        'CONFIG a temporary .*/none .* a file, not a folder',
      ],
    ] as const;
    for (const [line, args, wanted] of cases) {
      const { code, err } = await shell(line, ['train', ...args, ...quick]);
      assert.is(code, 2, err);
      assert.match(err, new RegExp(`^perpetuum: ERR_${wanted}`, 'ms'));
    }
    assert.equal(readdirSync(folder), ['data']);
  });
});

test("demo never overwrites the user's model or page", async () => {
  await withFolder(async (folder) => {
    cpSync(join(stored, 'model'), join(folder, 'model'), { recursive: true });
    const before = readFileSync(join(folder, 'model/model.json'), 'utf8');
    const kept = await perpetuum(['demo'], folder);
    assert.equal([kept.code, readFileSync(join(folder, 'model/model.json'), 'utf8')], [2, before]);
    assert.match(kept.err, /model already contains a model, .*\n {2}use perpetuum demo --out/);
    writeFileSync(join(folder, 'topics.html'), '<title>My letters</title>');
    const page = await perpetuum(['demo', '--out', 'other'], folder);
    assert.match(page.err, /topics\.html already exists here/);
    assert.equal(readdirSync(folder).sort(), ['model', 'topics.html']);
  });
});

test('nmf output for a table refers to columns, not words', async () => {
  await withFolder(async (folder) => {
    const flowers = join(folder, 'flowers.csv');
    const rows = Array.from({ length: 30 }, (_, i) => `${1 + (i % 5)}.5,${2 + (i % 3)}.25`);
    writeFileSync(flowers, ['petal,sepal', ...rows].join('\n'));
    const out = join(folder, 'parts');
    const { out: trained } = await perpetuum([
      'train',
      'nmf',
      flowers,
      '--n-components',
      '2',
      '--out',
      out,
    ]);
    assert.match(trained, /share {2}columns\n/);
    assert.match((await perpetuum(['topics', out])).out, /share {2}columns\n/);
    assert.match(
      (await perpetuum(['topics', out, '--topic', '1'])).out,
      /of all values\n {2}column /,
    );
  });
});

test('--out is checked before anything is read', async () => {
  await withFolder(async (folder) => {
    const missing = join(folder, 'no-data.csv');
    const train = await perpetuum(['train', 'mlr', missing, '--out', stored]);
    assert.is(train.code, 2);
    assert.match(train.err, /--out .* must be a new directory or one with a saved model/);
    const scored = await perpetuum(['predict', 'no-model', missing, '--out', join(folder, 'x/p')]);
    assert.match(scored.err, /--out .* cannot be written: its folder does not exist/);
    const failed = await perpetuum(['train', 'mlr', missing, '--out', join(folder, 'a/b')]);
    assert.equal([failed.code, readdirSync(folder)], [3, []], 'a folder without a model is gone');
  });
});

test('output: suggested commands match how the CLI was invoked', () =>
  withFolder((folder) => {
    const data = join(packageFolder, 'examples/data/customers.csv');
    const words = [built('cli.js'), 'train', 'logistic', data, '--out', 'm'];
    const nextAfter = (variables: NodeJS.ProcessEnv) => {
      const env = { ...process.env, ...variables };
      const { stdout } = spawnSync(process.execPath, words, { cwd: folder, env });
      return /Next: .*/.exec(stdout.toString())?.[0] ?? '';
    };
    assert.match(nextAfter({ npm_command: 'exec' }), /^Next: {2}npx perpetuum explain m /);
    assert.match(nextAfter({ npm_command: '' }), /^Next: {2}perpetuum explain m /);
  }));

test.run();
