// No output of any command replaces an input or a model.
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { devNull } from 'node:os';
import { dirname } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { canMakeSymlinks, posixTest } from '../../helpers/platform.ts';
import { commandNames, listCommandOptions } from '../../../src/apps/cli/arguments/commands.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { executeRequest } from '../../../src/apps/cli/command-line.ts';
import type { Environment } from '../../../src/apps/cli/environment.ts';
import { writeFilesAtomic } from '../../../src/base/files/atomic-file.ts';
import { convert, load, pipeline, Ridge, StandardScaler, train } from '../../../src/index.ts';
import { built, withFolder } from '../../helpers/command.ts';
import { createBucketVariables, serveFiles, withVariables } from '../../helpers/file-server.ts';
import { runInProcess } from '../../helpers/jobs-in-process.ts';
import { formatEvents } from '../../helpers/part-folders.ts';
import { trainable } from '../../helpers/registry.ts';

const hasSymlinks = canMakeSymlinks();
const rows = formatEvents(0, 60);
const read = (path: string) => fs.readFileSync(path, 'utf8');

function write(path: string, text = rows): void {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, text);
}

const inFolder = (body: () => Promise<void>) => () =>
  withFolder((folder) => {
    const before = process.cwd();
    process.chdir(folder);
    write('a.csv');
    return body().finally(() => process.chdir(before));
  });

const describe = (work: Promise<unknown>) => work.then(() => 'done', String);
const run = (line: string) => runInProcess(line.split(' '));

/** The environment has nothing to work with, so only a refusal before any work has this message. */
async function assertRefused(line: string, message = /would overwrite|overlaps the input/) {
  const words = line.split(' ');
  const environment = { streams: {}, models: trainable } as unknown as Environment;
  const result = await describe(
    executeRequest(parseCommandLine(words, trainable), environment, words),
  );
  assert.match(result, message, `${line}: ${result}`);
}

/** For each option with a path: the other arguments of a command that both reads and writes the file F. */
const collisions: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  train: {
    'out fallback-out checkpoint record spill log profile page': 'lda F',
    'test vocabulary stop-words warm-start settings secret token-file':
      'lda a.csv --page F --dashboard',
    'validation kernels': 'dnn a.csv --log F',
    'similar dissimilar': 'dml a.csv --log F',
    centers: 'kmeans a.csv --log F',
  },
  predict: {
    out: 'm F',
    page: 'F',
    'vocabulary stop-words program': 'm a.csv --out F',
    secret: 'm ../a.csv --out ./',
  },
  evaluate: {
    page: 'm F',
    'exclude-known vocabulary stop-words secret program': 'm a.csv --page F',
  },
  explain: { 'rows page': 'm F', 'vocabulary stop-words program': 'm a.csv --page F' },
  topics: { page: 'm F', 'vocabulary stop-words': 'm a.csv --page F' },
  map: { 'page out': 'F' },
  recommend: {
    out: 'm --users F',
    'users ratings filter exclude-known program': 'm --user 1 --out F',
    secret: 'm --all-users --out ./',
  },
  view: { out: 'F' },
  rerun: { 'out log': 'F' },
  report: { out: '--data F', data: '--out F' },
  profile: { 'out capture': '-- train lda F' },
  launch: {
    profile: '--local 2 -- train lda F',
    hosts: '-- train lda a.csv --page F',
    'secret token-file': '--local 2 --dashboard -- train lda a.csv --page F',
  },
};

/** Inputs of commands that write nothing; and the demo and rerun, which run `train`. */
const exempt =
  /^(inspect --(vocabulary|stop-words)|profile --against|(rerun|replay) --program|demo --out)$/;

test('every option with a path has a case', () => {
  const uncovered = commandNames.flatMap((command) => {
    const covered = Object.keys(collisions[command] ?? {}).flatMap((names) => names.split(' '));
    const ofModels = command === 'train' ? trainable.flatMap(({ options }) => options) : [];
    return [...listCommandOptions(command), ...ofModels]
      .filter(
        ({ name, placeholder = '' }) =>
          /FILE|DIR|FOLDER|PATH|DATA/.test(placeholder) && !covered.includes(name),
      )
      .map(({ name }) => `${command} --${name}`);
  });
  assert.equal(
    uncovered.filter((option) => !exempt.test(option)),
    [],
  );
});

for (const [command, cases] of Object.entries(collisions)) {
  test(
    `${command} refuses each collision, also through a link`,
    inFolder(async () => {
      write('f.csv');
      if (hasSymlinks) fs.symlinkSync('f.csv', 'link.csv');
      for (const [names, rest] of Object.entries(cases)) {
        for (const name of names.split(' ')) {
          const more = name === 'fallback-out' ? ' --out m' : '';
          for (const path of ['./f.csv', ...(hasSymlinks ? ['link.csv'] : [])])
            await assertRefused(
              `${command} --${name}=${path} ${rest.replace('F', 'f.csv')}${more}`,
            );
        }
      }
    }),
  );
}

test(
  'hard links, the files of folders, programs and models are protected',
  inFolder(async () => {
    for (const path of [
      't/part-0.csv',
      'm/model.json',
      'run/events.jsonl',
      'p/index.html',
      'own.mjs',
      'texts/a.txt',
      'other/net.onnx',
    ])
      write(path);
    write('xgb.json', '{"learner":{}}');
    write('b.csv');
    fs.linkSync('t/part-0.csv', 'hard.csv');
    if (hasSymlinks) {
      fs.symlinkSync('../b.csv', 't/part-1.csv');
      fs.symlinkSync('t', 'alias');
    }
    for (const out of [
      'hard.csv',
      ...(hasSymlinks ? ['b.csv', 'alias/part-0.csv', 'alias/scores/'] : []),
      'm/model.json',
      'xgb.json',
    ])
      await assertRefused(`predict m t --out ${out}`);
    for (const line of [
      'convert m m/model.json',
      'convert m xgb.json',
      'convert m other/net.onnx',
      'convert m/model.json m',
      'view run --out run/events.jsonl',
      'rerun run --log run',
      'train lda p/index.html --profile=p',
      'train lda texts --page texts/a.txt',
      'train lda a.csv --out new --page new/model.json',
      'train own.mjs a.csv --log own.mjs',
      'simulate -- train lda a.csv --page a.csv',
      'explain m a.csv --rows new --page new',
    ])
      await assertRefused(line);
  }),
);

test(
  'a page or an export replaces only a file of its kind, never a table',
  inFolder(async () => {
    await run('train boosting a.csv --n-estimators 1 --out m');
    const tables = ['new.csv', 'new.json', 'new', ...(hasSymlinks ? ['link.html'] : [])];
    for (const table of tables.slice(0, 3)) write(table);
    if (hasSymlinks) fs.symlinkSync('new.csv', 'link.html');
    for (const table of tables) {
      for (const line of [
        'predict m --page',
        'evaluate m a.csv --page',
        'explain m a.csv --page',
        'topics m --page',
        'train lda a.csv --page',
        'map a.csv --page',
        'view log --out',
        'report --out',
        'convert m',
      ])
        await assertRefused(`${line} ${table}`, /would overwrite a file that is not/);
      assert.is(read(table), rows);
    }
    write('old.html', 'a page');
    for (const page of ['old.html', 'page', 'page']) await run(`evaluate m a.csv --page ${page}`);
    assert.match(read('old.html'), /^<!doctype html>/);
  }),
);

test(
  'earlier results are replaced, and a checkpoint folder keeps the model in it',
  inFolder(async () => {
    write('t/part-0.csv');
    await run('train logistic a.csv --out m');
    await run('train logistic a.csv --warm-start m --out m');
    await run('train logistic a.csv --settings m --out m');
    await run('train dnn a.csv --max-iter 1 --out net');
    for (let i = 0; i < 2; i++) {
      await train({
        model: 'boosting',
        data: 'a.csv',
        checkpoint: 'run',
        out: 'run/model',
        threads: 1,
      });
      for (const out of ['p.csv', 'm/p.csv', 't/_p.csv', devNull])
        await run(`predict m t --out ${out}`);
      for (const to of ['model.json', 'model.onnx']) await convert('run/model', to);
      await convert('net', 'net.safetensors');
    }
  }),
);

posixTest(
  'redirected standard streams are guarded, and /dev/stdout appends',
  inFolder(async () => {
    await run('train logistic a.csv --out m');
    const shell = (line: string) =>
      spawnSync('sh', ['-c', `"$0" "$1" predict m ${line}`, process.execPath, built('cli.js')])
        .status;
    write('all.txt', 'before\n');
    assert.equal(
      ['- --out a.csv < a.csv', 'a.csv >> a.csv', 'a.csv --out /dev/stdout >> all.txt'].map(shell),
      [2, 2, 0],
    );
    assert.is(read('a.csv'), rows);
    assert.match(read('all.txt'), /^before\n(\w+\n){60}/);
  }),
);

test(
  'the library is guarded too',
  inFolder(async () => {
    await run('train logistic a.csv --out m');
    assert.match(await describe(convert('m', 'm/weights.safetensors')), 'would overwrite');
    assert.match(
      await describe(train({ model: 'lda', data: 'a.csv', log: 'a.csv' })),
      'would overwrite',
    );
    const [X, y] = [
      [[1], [2], [4]],
      [1, 2, 3],
    ];
    const model = await new Ridge().fit(X, y);
    assert.match(await describe(model.explain(X, { rows: 'm/model.json' })), 'would overwrite');
    const steps = await pipeline(new StandardScaler(), new Ridge()).fit(X, y);
    write('other/pipeline.json', '{"stages":[]}');
    assert.match(await describe(steps.save('other')), 'must be empty');
    for (let i = 0; i < 2; i++) await steps.save('ours');
    assert.equal(fs.readdirSync('ours'), ['model', 'pipeline.json', 'step']);
  }),
);

test(
  'a bucket is guarded like a disk',
  inFolder(async () => {
    const server = await serveFiles({
      'lake/t/part-0.csv': rows,
      'lake/other/weights.safetensors': 'other',
    });
    await withVariables(createBucketVariables(server.url), async () => {
      await run('train logistic a.csv --out s3://lake/m');
      await run('train logistic a.csv --warm-start s3://lake/m --out s3://lake/m');
      await run('predict s3://lake/m a.csv --as csv --out s3://lake/scores/');
      const before = new Map(server.files);
      for (const [data, out] of [
        ['t/part-0.csv', 't/part-0.csv'],
        ['t', 't/./part-0.csv'],
        ['t/*.csv', 't/part-0.csv'],
        ['*/*.csv', 'scores/'],
        ['t', 'm/model.json'],
        ['t', 'other/weights.safetensors'],
      ])
        assert.match(
          await describe(run(`predict s3://lake/m s3://lake/${data} --out s3://lake/${out}`)),
          /would overwrite|overlaps/,
        );
      assert.match(
        await describe(run('train logistic a.csv --out s3://lake/other')),
        'it has other files',
      );
      server.fault = ({ path }, response) =>
        path === '/lake' && Boolean(response.writeHead(403).end());
      assert.match(
        await describe((await load('s3://lake/m')).save('s3://lake/other')),
        'it has other files',
      );
      assert.equal(server.files, before);
    }).finally(server.close);
  }),
);

test(
  'a failed write leaves the previous files, also in a folder that is not writable',
  inFolder(async () => {
    write('locked/b.csv');
    const replace = (text: string, last: string) =>
      writeFilesAtomic(
        'test',
        ['a.csv', 'locked/b.csv', last].map((path) => [path, [text]]),
      );
    fs.chmodSync('locked', 0o555);
    try {
      assert.match(await describe(replace('new', 'absent/c.csv')), 'cannot be written');
      assert.equal([read('a.csv'), read('locked/b.csv')], [rows, rows]);
      for (const text of [`new${rows}`, 'new']) {
        await replace(text, 'c.csv');
        assert.is(read('locked/b.csv'), text);
      }
    } finally {
      fs.chmodSync('locked', 0o755);
    }
  }),
);

test.run();
