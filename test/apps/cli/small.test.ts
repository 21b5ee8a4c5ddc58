// Small jobs run in the process of the command, with the same results and exit codes as other jobs.
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { readFileSync, statSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadCompiled } from '../../../src/base/code-cache.ts';
import { limits } from '../../../src/base/limits.ts';
import { isInputSmall } from '../../../src/base/small-files.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { isSmallJob } from '../../../src/apps/cli/small-job.ts';
import { packageFolder } from '../../helpers/command.ts';
import { models } from '../../helpers/registry.ts';
import { some } from '../../helpers/long.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-small-'));
test.after(() => rmSync(folder, { recursive: true, force: true }));
const file = (name: string, text: string | Uint8Array) => {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};

// More than `limits.computeInlineBytesLimit`.
const rows = Array.from({ length: 300 }, (_, i) => `${i % 7},${(i * i) % 11},${i % 3}`).join('\n');
const table = file('table.csv', rows);
const command = fileURLToPath(new URL('./cli.js', import.meta.url));

function perpetuum(...args: string[]) {
  const run = spawnSync(process.execPath, [command, ...args], {
    encoding: 'utf8',
    timeout: 60_000,
    // A quick machine prints more than the usual megabyte in a second.
    maxBuffer: 2 ** 28,
  });
  const last = run.stdout.trim().split('\n').at(-1) ?? '';
  return {
    ...run,
    done: last.startsWith('{') ? (JSON.parse(last) as Record<string, unknown>) : {},
  };
}

test('small: file size determines a small job, and a compressed file may count as large', () => {
  const most = 4096;
  assert.ok(isInputSmall([table], most));
  assert.ok(isInputSmall([table, folder], most), 'a folder is its files');
  assert.not(isInputSmall([file('large.csv', '1,2\n'.repeat(most / 4 + 1))], most));
  const zeros = (lines: number) => [file('zeros.csv.gz', gzipSync('0,0\n'.repeat(lines)))];
  assert.ok(isInputSmall(zeros(most / 4), most), 'gzip says how much there is');
  assert.not(isInputSmall(zeros(most / 4 + 1), most));
  const parts = Buffer.concat([gzipSync(randomBytes(most)), gzipSync('0,0\n')]);
  assert.not(isInputSmall([file('parts.csv.gz', parts)], most), 'but only of its last part');
  assert.not(isInputSmall([file('some.csv.bz2', 'BZh91AY&SY')], most));
  assert.not(isInputSmall([join(folder, 'nothing')], most));
  for (const name of ['large.csv', 'zeros.csv.gz', 'parts.csv.gz', 'some.csv.bz2'])
    rmSync(join(folder, name));
});

test('small: fast models run in-process on larger files, unless options add work', () => {
  const large = file('large.csv', `a,b,y\n${'1,2,3\n2,1,4\n'.repeat(limits.smallJobBytes / 8)}`);
  const isSmall = (...args: string[]) => {
    const request = parseCommandLine(['train', ...args], models);
    return request.kind === 'job' && isSmallJob(request);
  };
  assert.ok(isSmall('logistic', large));
  assert.ok(isSmall('logistic', large, '--threads', '1'));
  assert.ok(isSmall('logistic', large, '--threads', '2'), 'all defaults: at most two threads');
  for (const more of [
    ['--threads', '2', '--lambda', '0.1'],
    ['--threads', '2', '--max-iter', '1000'],
    ['--path', '5'],
    ['--updates', 'independent'],
  ]) {
    assert.not(isSmall('logistic', large, ...more), more.join(' '));
  }
  assert.ok(isSmall('kmeans', large, '--n-clusters', '2'));
  assert.not(isSmall('svm', large, '--kernel', 'rbf'));
  assert.not(isSmall('boosting', large));
  rmSync(large);
});

const lines = [
  ['lasso', '--alpha', '0.1'],
  ['mlr', '--consistency', 'bsp'],
  ['kmeans', '--n-clusters', '3'],
  ['pca', '--n-components', '2'],
  ['dml', '--max-iter', '20'],
];
for (const line of some(lines, 2)) {
  test(`small: ${line[0]} gives the same model in-process as on threads`, () => {
    const [model = '', ...options] = line;
    const args = ['train', model, table, ...options, '--json', '--quiet'];
    const small = perpetuum(...args);
    const threaded = perpetuum(...args, '--threads', '2');
    assert.is(small.status, 0, small.stderr);
    assert.is(small.done['modelHash'], threaded.done['modelHash']);
    assert.is(small.done['objective'], threaded.done['objective']);
  });
}

test('small: deadlines, usage errors and failures end the run as in other jobs', () => {
  const endless = ['mlr', table, '--solver', 'sgd', '--max-iter', '100000000', '--quiet'];
  // A busy machine takes more than a second to begin.
  const late = perpetuum('train', ...endless, '--deadline', '3', '--json');
  assert.is(late.status, 124, late.stderr);
  assert.is(late.done['stoppedEarly'], 'deadline', late.stderr);
  const wrong = perpetuum('train', 'lasso', file('wrong.csv', '1,2\n"3,4\n'));
  assert.is(wrong.status, 3, wrong.stderr);
  assert.match(wrong.stderr, /ERR_DATA .*wrong\.csv:2/);
});

type Coverage = {
  result: { functions: { functionName: string; ranges: { count: number }[] }[] }[];
};

/** Source files of models that a command evaluates. In the bundle, each is a function that is named after its path. */
function listLoadedModelFiles(...args: string[]): readonly string[] {
  const reports = mkdtempSync(join(folder, 'coverage-'));
  const env = { ...process.env, NODE_V8_COVERAGE: reports };
  const run = spawnSync(process.execPath, [command, ...args], { env });
  assert.is(run.status, 0, String(run.stderr));
  return readdirSync(reports)
    .flatMap((name) => (JSON.parse(readFileSync(join(reports, name), 'utf8')) as Coverage).result)
    .flatMap(({ functions }) => functions.filter(({ ranges }) => ranges[0]!.count > 0))
    .flatMap(
      ({ functionName }) => /^src\/models\/(?!metrics|anywhere)(.*)/.exec(functionName)?.[1] ?? [],
    );
}

test('small: a command loads only the code of its model', () => {
  const files = listLoadedModelFiles('train', 'lasso', table);
  assert.ok(
    files.includes('linear/solvers/working-set/solver.ts'),
    'the code of the model is seen',
  );
  const others =
    /^(trees\/(forest|boosting)|nets\/program|clusters|neighbours\/model|topics\/lda|auto)/;
  assert.equal(
    files.filter((name) => others.test(name)),
    [],
  );
  const source = join(packageFolder, 'src/models');
  const countBytes = (names: readonly string[]) =>
    names.reduce((sum, name) => sum + statSync(join(source, name)).size, 0);
  const all = readdirSync(source, { recursive: true, encoding: 'utf8' });
  const share = countBytes(files) / countBytes(all.filter((name) => name.endsWith('.ts')));
  assert.ok(share <= 0.3, `${share} of the source of all models`);
  // `map` declares its options by the tables of its models.
  const tables = /^((cluster-map|hdbscan|umap)\/options|neighbours\/metric)\.ts$/;
  const isParser = (name: string) =>
    /^(core\/options\/|core\/settings\/sources|traits\/)/.test(name) || tables.test(name);
  const forHelp = listLoadedModelFiles('train', '--help').filter((name) => !isParser(name));
  assert.ok(forHelp.length <= 8, `help trains nothing: ${forHelp.join()}`);
});

test('small: the V8 code cache is saved, and reused only for identical source', () => {
  const own = mkdtempSync(join(tmpdir(), 'perpetuum-compiled-'));
  const path = join(own, 'program.cjs');
  const url = pathToFileURL(path);
  const program = (value: number, hash: string) =>
    `(function (module) { module.exports.now = () => ${value}; })\n// ${hash}\n`;
  const run = () => {
    const { exports, keep } = loadCompiled<{ now(): number }>(url, 'job');
    const value = exports.now();
    keep();
    return value;
  };
  writeFileSync(path, program(1, 'first'));
  assert.is(run(), 1);
  const kept = readdirSync(own).filter((name) => name.includes('first'));
  assert.is(kept.length, 1, 'a copy is there');
  assert.is(run(), 1, 'and runs');
  writeFileSync(path, program(2, 'other'));
  assert.is(run(), 2, 'another text of the same length');
  // A copy that is damaged, or of another V8, is not used.
  copyFileSync(path, join(own, kept[0] ?? ''));
  writeFileSync(path, program(3, 'first'));
  assert.is(run(), 3);
  rmSync(own, { recursive: true });
});

test('small: only the first run of a task adds its functions to the code cache', () => {
  const own = mkdtempSync(join(folder, 'tasks-'));
  const path = join(own, 'program.cjs');
  writeFileSync(
    path,
    '(function (module) { module.exports = [() => 0, () => 1, () => 2]; })\n// hash\n',
  );
  const [first, second, repeated] = ['lasso', 'svm', 'lasso'].map((task, i) => {
    const { exports, keep } = loadCompiled<(() => number)[]>(pathToFileURL(path), 'job');
    exports[i]!();
    keep(task);
    return statSync(
      join(
        own,
        readdirSync(own).find((name) => name.endsWith(process.arch))!,
      ),
    ).size;
  });
  assert.ok(second! > first!, `${first} and ${second} bytes`);
  assert.is(repeated, second);
});

test('small: a script removed by a concurrent build is reported with a remedy', () => {
  assert.throws(
    () => loadCompiled(pathToFileURL(join(folder, 'threads.cjs')), 'job'),
    (error: Error & { readonly code: string }) =>
      error.code === 'ERR_CONFIG' &&
      /threads\.cjs no longer exists: .*\nrun the command again$/.test(error.message),
  );
});

test('small: no code cache is written to a temporary host folder', () => {
  const own = mkdtempSync(join(tmpdir(), 'perpetuum-host-'));
  const dist = join(own, 'build/dist');
  mkdirSync(dist, { recursive: true });
  const path = join(dist, 'program.cjs');
  writeFileSync(path, '(function () {})\n// hash\n');
  loadCompiled(pathToFileURL(path), 'job').keep();
  assert.equal(readdirSync(dist), ['program.cjs']);
  rmSync(own, { recursive: true });
});

test('threads: worker and scheduler code caches are saved after a run', () => {
  // A schedule that is ahead of its workers has a thread of its own.
  const ahead = ['--updates', 'independent', '--pipeline', '1'];
  const trained = perpetuum('train', 'lasso', table, ...ahead, '--threads', '2', '--quiet');
  assert.is(trained.status, 0, trained.stderr);
  const beside = readdirSync(new URL('.', import.meta.url));
  for (const role of ['worker', 'scheduler']) {
    const copy = new RegExp(`^threads\\.cjs\\.\\w+\\.${role}\\.\\d+\\..*\\.${process.arch}$`);
    assert.ok(
      beside.some((name) => copy.test(name)),
      role,
    );
  }
});

test.run();
