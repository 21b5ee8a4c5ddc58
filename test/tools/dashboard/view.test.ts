// perpetuum view: runs from their folders, and folders that have none.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { posixTest } from '../../helpers/platform.ts';
import { readLog } from '../../../src/tools/dashboard/read-log.ts';
import type { LogLine, PageData } from '../../../src/tools/dashboard/log-line.ts';
import { perpetuum, start, withFolder } from '../../helpers/command.ts';
import { createEndLine, createLogLines } from '../../helpers/watched.ts';

const lines = createLogLines({ clockMs: [50, 80], staleness: 1, clocks: 50 });
const completeLog = [...lines, createEndLine(lines)];

const formatJsonLines = (some: readonly object[]) =>
  some.map((line) => `${JSON.stringify(line)}\n`).join('');

function write(folder: string, text: string, name = 'events.jsonl'): string {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, name), text);
  return folder;
}

function readPageData(page: string): PageData {
  const json = /<script type="application\/json" id="data">(.*?)<\/script>/s.exec(page)?.[1] ?? '';
  return JSON.parse(json) as PageData;
}

test('view --out writes several runs to one page under distinct names', () =>
  withFolder(async (folder) => {
    const runs = ['a/run', 'b/run'].map((name) =>
      write(join(folder, name), formatJsonLines(completeLog)),
    );
    const out = join(folder, 'page.html');
    const { code, err } = await perpetuum(['view', ...runs, '--out', out]);
    assert.is(code, 0, err);
    const data = readPageData(readFileSync(out, 'utf8'));
    assert.equal(
      data.runs.map(({ name }) => name),
      ['a/run', 'b/run'],
    );
    assert.equal(data.runs[1]!.lines, completeLog);
  }));

posixTest('view: the page is served until Ctrl-C', () =>
  withFolder(async (folder) => {
    const run = write(join(folder, 'a'), formatJsonLines(completeLog));
    const { child, ended, waitForText } = start(['view', run]);
    await waitForText('\n');
    child.kill('SIGINT');
    const { code, out } = await ended;
    assert.is(code, 0);
    assert.match(out, /^http:\/\/127\.0\.0\.1:\d+\/[\w-]{22}\n$/);
  }),
);

const refused = async (folder: string) => {
  const error = await readLog(folder).then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  return error as { code: string; message: string };
};

test('readLog ignores a truncated last line', () =>
  withFolder(async (folder) => {
    write(folder, formatJsonLines(lines) + '{"at":9,"kind":"sta');
    assert.equal(await readLog(folder), lines);
  }));

test('readLog reports a run that was killed before its first line', () =>
  withFolder(async (folder) => {
    for (const text of ['', '{"at":0,"ki']) {
      const { code, message } = await refused(write(folder, text));
      assert.match(`${code} ${message}`, /^ERR_DATA .*events.jsonl: the run was killed before/);
    }
  }));

test('readLog rejects a missing log, and an invalid line with its line number', () =>
  withFolder(async (folder) => {
    assert.match((await refused(join(folder, 'none'))).message, /contains no run log/);
    const faults: readonly (readonly [string, number])[] = [
      ['{"name": "thesis"}\n', 1],
      [formatJsonLines(lines.slice(1)), 1],
      [`${formatJsonLines(lines.slice(0, 3))}{"at":1,\n${formatJsonLines(lines.slice(3))}`, 4],
      [formatJsonLines([lines[0]!, { at: 1, kind: 'status', rank: 0 }]), 2],
      ['null\n', 1],
    ];
    for (const [text, line] of faults) {
      const { code, message } = await refused(write(folder, text));
      assert.is(code, 'ERR_DATA');
      assert.match(message, `events.jsonl:${line}: must be a line of a run, got "`, text);
    }
  }));

test('readLog merges per-host logs into one run', () =>
  withFolder(async (folder) => {
    const createHostLines = (rank: number, later: number): readonly LogLine[] => {
      const startedAt = new Date(1e12 + 1000 * later).toISOString();
      const begin = { ...lines[0]!, hosts: [{ rank, host: `node${rank}` }], startedAt } as LogLine;
      return [begin, { at: 1, rank, kind: 'warning', text: 'hot' }, createEndLine(lines)];
    };
    write(folder, formatJsonLines(createHostLines(0, 0)));
    write(folder, formatJsonLines(createHostLines(1, 2)), 'events-1.jsonl');
    const [begin, ...rest] = await readLog(folder);
    assert.equal(begin?.kind === 'begin' && begin.hosts.map(({ host }) => host), [
      'node0',
      'node1',
    ]);
    assert.equal(
      rest.map(({ at, kind }) => [at, kind]),
      [
        [1, 'warning'],
        [3, 'warning'],
        [createEndLine(lines).at, 'end'],
      ],
    );
  }));

test.run();
