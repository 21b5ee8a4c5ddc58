// What differs between systems: shells that leave wildcards to the program, and the files that a system leaves in folders.
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { isSystemFile } from '../../../src/base/files/system-files.ts';
import { isSupportedNode } from '../../../src/base/node-versions.ts';
import { expandArguments } from '../../../src/data/data-files.ts';
import { close, pipeline, readTable, Ridge, StandardScaler, train } from '../../../src/index.ts';
import { listJobPaths } from '../../../src/jobs/read/job-files.ts';
import { expandJobWildcards } from '../../../src/jobs/read/job-wildcards.ts';
import { built, packageFolder, perpetuum, withFolder } from '../../helpers/command.ts';
import { runInProcess } from '../../helpers/jobs-in-process.ts';
import { formatEvents } from '../../helpers/part-folders.ts';
import { isWindows, posixTest } from '../../helpers/platform.ts';
import { trainable } from '../../helpers/registry.ts';

function write(path: string, text = formatEvents(0, 30)): void {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, text);
}

const inFolder = (body: () => Promise<void>) => () =>
  withFolder((folder) => {
    const before = process.cwd();
    process.chdir(folder);
    for (const name of ['b', 'a10', 'a2', 'C', 'x/1', 'x0/1']) write(`d/${name}.csv`);
    return body().finally(() => process.chdir(before));
  });

async function expandLine(line: string) {
  const request = parseCommandLine(line.split(' '), trainable);
  if (request.kind !== 'job') throw new Error(`not a job: ${line}`);
  return expandJobWildcards(request.job);
}

const patterns = {
  'd/*.csv': 'd/C.csv d/a10.csv d/a2.csv d/b.csv',
  'd/{b,a?}.csv': 'd/b.csv d/a2.csv',
  'd/[!ab].csv': 'd/C.csv',
  'd/*/1.csv': 'd/x/1.csv d/x0/1.csv',
  'd/*/': 'd/x d/x0',
  'd/none*': 'd/none*',
};

test(
  'wildcards: matches are in the order of a shell, and an existing name stands for itself',
  inFolder(async () => {
    for (const [pattern, expected] of Object.entries(patterns))
      assert.is((await expandArguments([pattern])).join(' '), expected);
    write('d/[b].csv');
    assert.equal(await expandArguments(['d/[b].csv']), ['d/[b].csv']);
    write('d/[x]/2.csv');
    assert.equal(await expandArguments(['d/[x]/*.csv']), ['d/[x]/2.csv']);
    if (isWindows) assert.equal(await expandArguments(['d\\B*.CSV']), ['d/b.csv']);
  }),
);

posixTest(
  'wildcards: bash agrees with the expected matches',
  inFolder(() => {
    const env = { ...process.env, LC_ALL: 'C' };
    for (const [pattern, expected] of Object.entries(patterns)) {
      const { stdout } = spawnSync('bash', ['-c', `echo ${pattern}`], { env, encoding: 'utf8' });
      assert.is(stdout.replace(/\/\s/g, ' ').trim(), expected);
    }
    return Promise.resolve();
  }),
);

test(
  'wildcards: every input of a job is expanded, and no output',
  inFolder(async () => {
    for (const line of [
      'train boosting d/a* --test d/x*/* --validation d/b* --warm-start d/C* --out O',
      'train lda d/a* --vocabulary d/b* --stop-words d/C* --settings d/b* --out O',
      'train dml d/a* --similar d/b* --dissimilar d/C* --out O',
      'predict d/b* d/a* --out O',
      'evaluate d/b* d/a* --top 3 --exclude-known d/a* --page O',
      'recommend d/b* --users d/C* --out O',
      'train kmeans d/a* --centers d/b* --out O',
      'simulate -- train lda d/a* --page O',
      'convert d/b* O',
    ]) {
      const job = await expandLine(line.replace(/O$/, 'd/?.csv'));
      assert.equal(JSON.stringify(job).match(/(?<=[^\\]")d\/[^" ]*[*?]/g), ['d/?'], line);
    }
    assert.equal(listJobPaths(await expandLine('inspect d/b* d/a*')), [
      'd/b.csv',
      'd/a10.csv',
      'd/a2.csv',
    ]);
    const several = await expandLine('train boosting d/b* --validation d/a*').catch(String);
    assert.match(several as string, 'd/a* must match one path, got d/a10.csv, d/a2.csv');
    const hash = async (data: string | string[]) =>
      (await train({ model: 'naive-bayes', data, threads: 1 })).modelHash;
    assert.is(await hash('d/a*.csv'), await hash(['d/a10.csv', 'd/a2.csv']));
    assert.match(await hash('d/none*').catch(String), 'no file matches this pattern');
  }),
);

test(
  'the command expands wildcards before it guards its output, also a redirected one',
  inFolder(async () => {
    const run = (line: string) => perpetuum(line.split(' '), '.');
    assert.match((await run('train naive-bayes d/a*.csv --out m')).err, /\b60 rows/);
    assert.match((await run('predict m d/*.csv --out d/b.csv')).err, 'would overwrite the input');
    const file = fs.openSync('d/x/1.csv', 'a');
    const words = [built('cli.js'), 'predict', 'm', 'd/*/1.csv'];
    const { stderr } = spawnSync(process.execPath, words, { stdio: ['ignore', file, 'pipe'] });
    fs.closeSync(file);
    assert.match(String(stderr), 'would overwrite the input d/x/1.csv');
  }),
);

test('system files: the rule knows those of each system, and none of the user', () => {
  const names = ['.DS_Store', '._a.csv', 'Icon\r', 'a/__MACOSX/', 'Desktop.ini', 'c\\Thumbs.db'];
  for (const name of [
    ...names,
    '$RECYCLE.BIN',
    'a.csv:Zone.Identifier',
    'lost+found',
    '@eaDir',
    '.nfs0000000000a1',
  ])
    assert.ok(isSystemFile(name), name);
  for (const name of [
    '.env',
    '.git',
    'Icon',
    'my-desktop.ini',
    'thumbs.db.csv',
    'lost+found/a.csv',
    '.',
    '/',
  ])
    assert.not(isSystemFile(name), name);
});

const clutter = ['.DS_Store', '._part-0.csv', 'desktop.ini', 'Thumbs.db', 'lost+found/#12'];
const addClutter = (folder: string) => clutter.forEach((name) => write(join(folder, name), 'x'));

test(
  'system files are not read, and neither block an output folder nor are removed from it',
  inFolder(async () => {
    for (const name of ['t/part-0.csv', 't/part-1.csv']) write(name);
    const outputs = ['model', 'log', 'state', 'scores', 'steps'];
    ['t', ...outputs].forEach(addClutter);
    const named = fs.readdirSync('t').map((name) => `t/${name}`);
    for (const source of ['t', 't/*', named]) assert.is((await readTable(source)).length, 60);
    const steps = await pipeline(new StandardScaler(), new Ridge()).fit([[1], [2]], [1, 2]);
    await train({
      model: 'naive-bayes',
      data: 't',
      out: 'model',
      log: 'log',
      checkpoint: 'state',
      threads: 1,
    });
    for (let i = 0; i < 2; i++) {
      await runInProcess('predict model t --out scores/'.split(' '));
      await steps.save('steps');
    }
    for (const folder of outputs)
      for (const name of clutter) assert.ok(fs.existsSync(join(folder, name)), `${folder}/${name}`);
    const refusal = await train({ model: 'naive-bayes', data: 'd/b.csv', out: 't' }).catch(String);
    assert.match(refusal as string, 'it has other files (part-0.csv, part-1.csv)');
  }),
);

test('the start-up check accepts the versions in engines, and no others', () => {
  const { engines } = JSON.parse(fs.readFileSync(join(packageFolder, 'package.json'), 'utf8'));
  const oldest = Number(/^>=(\d+)$/.exec(engines.node)![1]);
  for (let major = 9; major < 40; major++)
    assert.is(isSupportedNode(`${major}.1.0`), major >= oldest, String(major));
  const pretend = `data:text/javascript,Object.defineProperty(process.versions,'node',{value:'22.2.0'})`;
  const { status, stderr } = spawnSync(process.execPath, [
    '--import',
    pretend,
    built('cli.js'),
    'models',
  ]);
  assert.is(status, 2);
  assert.match(String(stderr), '26 or newer, found 22.2.0');
});

test.after(() => close());
test.run();
