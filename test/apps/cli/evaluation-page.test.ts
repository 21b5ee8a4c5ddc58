// `evaluate --page`: the terminal and JSON stay as they are, and a page is written beside them.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { perpetuum, withFolder } from '../../helpers/command.ts';

test('evaluate --page matches the terminal scores, and rejects unsupervised models', () =>
  withFolder(async (folder) => {
    const inFolder = (name: string) => join(folder, name);
    const rows = Array.from(
      { length: 60 },
      (_, i) => `${i % 7},${i % 5},${i % 7 > 3 ? 'yes' : 'no'}`,
    );
    writeFileSync(inFolder('a.csv'), `x,y,bought\n${rows.join('\n')}\n`);
    const run = (...args: string[]) => perpetuum([...args, '--quiet']);
    await run('train', 'logistic', inFolder('a.csv'), '--out', inFolder('good'));
    await run(
      'train',
      'kmeans',
      inFolder('a.csv'),
      '--drop',
      'bought',
      '--out',
      inFolder('groups'),
    );
    const plain = await run('evaluate', inFolder('good'), inFolder('a.csv'));
    const page = inFolder('new/report.html');
    const drawn = await run('evaluate', inFolder('good'), inFolder('a.csv'), '--page', page);
    assert.is(drawn.out, plain.out);
    const loud = await perpetuum(['evaluate', inFolder('good'), inFolder('a.csv'), '--page', page]);
    assert.is(loud.out, `${plain.out}\npage: open ${page} in a browser\n`);
    const idle = ['--as', 'csv', '--raw', '--probabilities'];
    const alone = await run('predict', inFolder('good'), '--page', inFolder('c.html'), ...idle);
    assert.equal([alone.code, alone.out], [0, '']);
    const ignored = /^perpetuum: warning: --page ignores --as, --raw and --probabilities: /;
    assert.match(alone.err, ignored);
    const reading = ['--drop', 'x', '--phrases', '--user', 'y'];
    const read = await run('predict', inFolder('good'), inFolder('a.csv'), ...reading);
    const decided = 'logistic ignores --drop and --phrases because that was fixed during training';
    assert.match(read.err, decided);
    assert.match(read.err, 'logistic ignores --user because it trains on rows');
    const [, title = ''] = /<h1>(.*?)<\/h1>/.exec(readFileSync(page, 'utf8')) ?? [];
    const [score] = title.replaceAll('\u00a0', ' ').split(' on ');
    assert.match(plain.out, `\n${score} (baseline `);
    const other = await run(
      'evaluate',
      inFolder('groups'),
      inFolder('a.csv'),
      '--page',
      inFolder('b.html'),
    );
    assert.is(other.code, 2);
    assert.match(other.err, /ERR_CONFIG --page \S+ needs a classifier or a regressor/);
    assert.not.ok(existsSync(inFolder('b.html')));
  }));

test.run();
