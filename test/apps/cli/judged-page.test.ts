// `evaluate --page`: the terminal and JSON stay as they are, and a page is written beside them.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { perpetuum, withFolder } from '../../helpers/command.ts';

test('evaluate --page has the scores of the terminal, and refuses models without labels', () =>
  withFolder(async (folder) => {
    const place = (name: string) => join(folder, name);
    const rows = Array.from(
      { length: 60 },
      (_, i) => `${i % 7},${i % 5},${i % 7 > 3 ? 'yes' : 'no'}`,
    );
    writeFileSync(place('a.csv'), `x,y,bought\n${rows.join('\n')}\n`);
    const run = (...args: string[]) => perpetuum([...args, '--quiet']);
    await run('train', 'logistic', place('a.csv'), '--out', place('good'));
    await run('train', 'kmeans', place('a.csv'), '--drop', 'bought', '--out', place('groups'));
    const plain = await run('evaluate', place('good'), place('a.csv'));
    const page = place('new/report.html');
    const drawn = await run('evaluate', place('good'), place('a.csv'), '--page', page);
    assert.is(drawn.out, plain.out);
    const loud = await perpetuum(['evaluate', place('good'), place('a.csv'), '--page', page]);
    assert.is(loud.out, `${plain.out}\npage: open ${page} in a browser\n`);
    const idle = ['--as', 'csv', '--raw', '--probabilities'];
    const alone = await run('predict', place('good'), '--page', place('c.html'), ...idle);
    assert.equal([alone.code, alone.out], [0, '']);
    const ignored = /^perpetuum: warning: --page ignores --as, --raw and --probabilities: /;
    assert.match(alone.err, ignored);
    const reading = ['--drop', 'x', '--phrases', '--user', 'y'];
    const read = await run('predict', place('good'), place('a.csv'), ...reading);
    const decided = 'logistic ignores --drop and --phrases because its training has decided that';
    assert.match(read.err, decided);
    assert.match(read.err, 'logistic ignores --user because it learns from rows');
    const [, title = ''] = /<h1>(.*?)<\/h1>/.exec(readFileSync(page, 'utf8')) ?? [];
    assert.ok(plain.out.startsWith(title.replaceAll('\u00a0', ' ')), title);
    const other = await run('evaluate', place('groups'), place('a.csv'), '--page', place('b.html'));
    assert.is(other.code, 2);
    assert.match(other.err, /ERR_CONFIG --page \S+ needs predicted classes or numbers/);
    assert.not.ok(existsSync(place('b.html')));
  }));

test.run();
