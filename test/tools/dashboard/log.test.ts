// `--log DIR` through the real command line: the contents of the folder after every end of a run.
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { LogLine } from '../../../src/tools/dashboard/log-line.ts';
import { perpetuum, withFolder } from '../../helpers/command.ts';

const digits = 'examples/data/digits.csv.gz';

const readLogLines = (log: string): LogLine[] =>
  readFileSync(join(log, 'events.jsonl'), 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as LogLine);

test('--log records a two-host run from start to result', () =>
  withFolder(async (folder) => {
    const log = join(folder, 'runs/a');
    const line = ['train', 'mlr', digits, '--solver', 'sgd', '--max-iter', '4', '--log', log];
    const { code, out, err } = await perpetuum(['launch', '--local', '2', '--', ...line, '--json']);
    assert.is(code, 0, err);
    const lines = readLogLines(log);
    const [first, last] = [lines[0], lines.at(-1)];
    assert.is(first?.kind === 'begin' && first.hosts.length, 2);
    const done = JSON.parse(out.trimEnd().split('\n').at(-1) ?? '') as { modelHash: string };
    assert.is(last?.kind === 'end' && last.done?.modelHash, done.modelHash);
    for (const rank of [0, 1]) {
      const clocks = lines.filter((one) => one.kind === 'progress' && one.rank === rank);
      assert.is(clocks.length, 4, `passes of rank ${rank}`);
    }
    const card = JSON.parse(readFileSync(join(log, 'run.json'), 'utf8')) as {
      files: { sha256: string }[];
    };
    assert.match(card.files[0]?.sha256 ?? '', /^[0-9a-f]{64}$/);
    const names = readdirSync(log).sort().join(' ');
    assert.match(names, /^events\.jsonl events\.out\.tfevents\.\d+\.0 run\.json$/);

    const again = await perpetuum([...line]);
    assert.is(again.code, 2);
    assert.match(again.err, /must be empty, it has the log of another run\n {2}use a new folder/);
  }));

test('--log rejects a non-empty folder and leaves it unchanged', () =>
  withFolder(async (folder) => {
    const log = join(folder, 'thesis');
    mkdirSync(log);
    writeFileSync(join(log, 'chapter.txt'), 'It was a dark night.');
    const { code, err } = await perpetuum(['train', 'mlr', digits, '--log', log]);
    assert.is(code, 2);
    assert.match(err, /thesis must be empty, it has other files \(chapter\.txt\)/);
    assert.equal(readdirSync(log), ['chapter.txt']);
  }));

test('--log leaves no folder if the run fails before training', () =>
  withFolder(async (folder) => {
    const log = join(folder, 'a');
    const { code } = await perpetuum(['train', 'mlr', join(folder, 'none.csv'), '--log', log]);
    assert.is(code, 3);
    assert.not(existsSync(log));
  }));

test.run();
