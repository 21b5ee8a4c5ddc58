// Reads the lines of a run from its folder (run-directory.ts).
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import { printable } from '../../base/printable.ts';
import type { RunStartLine, LogLine } from './log-line.ts';
import { fromStoredLine } from './stored-line.ts';

const logNamePattern = /^events(-(\d+))?\.jsonl$/;

/** Fields of lines that their readers rely on, with types. */
const fields: Readonly<Record<LogLine['kind'], Readonly<Record<string, string>>>> = {
  begin: { model: 'string', options: 'object', data: 'array', hosts: 'array', startedAt: 'string' },
  end: { exitCode: 'number' },
  fault: { rank: 'number', fault: 'object' },
  load: { rank: 'number', bytesDone: 'number', bytesTotal: 'number' },
  log: { rank: 'number', line: 'string' },
  facts: { rank: 'number', text: 'string' },
  rebalance: { rank: 'number', text: 'string' },
  resize: { rank: 'number', text: 'string' },
  restart: { rank: 'number', restart: 'number', text: 'string' },
  warning: { rank: 'number', text: 'string' },
  progress: { rank: 'number', clock: 'number', values: 'object' },
  schedule: { rank: 'number', priorities: 'array', picked: 'array' },
  status: {
    rank: 'number',
    atMs: 'number',
    workers: 'array',
    hostClocks: 'array',
    staleness: 'array',
    links: 'array',
    tables: 'array',
  },
};

const jsonType = (value: unknown) => (Array.isArray(value) ? 'array' : typeof value);

function isLine(value: unknown): value is LogLine {
  if (typeof value !== 'object' || value === null) return false;
  const record = value as Record<string, unknown>;
  const needed = Object.entries(fields).find(([kind]) => kind === record['kind'])?.[1];
  if (needed === undefined || typeof record['at'] !== 'number') return false;
  return Object.entries(needed).every(([name, type]) => jsonType(record[name]) === type);
}

function damagedLineError(location: string, text: string): SystemError {
  const got = printable(text.length > 60 ? `${text.slice(0, 60)}…` : text);
  const next = 'pass a log folder written by this version of perpetuum train --log';
  return new SystemError('ERR_DATA', `${location}: must be a line of a run, got "${got}"\n${next}`);
}

/** @throws ERR_DATA */
function parseLog(text: string, path: string): readonly [RunStartLine, ...LogLine[]] {
  const texts = text.split('\n');
  // The last line is incomplete if the run was killed while writing it.
  texts.pop();
  if (texts.length === 0) {
    const rule = `${path}: the run was killed before it wrote a complete line`;
    throw new SystemError('ERR_DATA', `${rule}\nstart it again`);
  }
  const lines = texts.map((one, i) => {
    const line = attempt(() => JSON.parse(one) as unknown);
    if (!isLine(line)) throw damagedLineError(`${path}:${i + 1}`, one);
    return line;
  });
  const [first, ...rest] = lines;
  if (first?.kind !== 'begin') throw damagedLineError(`${path}:1`, texts[0] ?? '');
  const upgrade = <Line extends LogLine>(line: Line) => fromStoredLine(line, first.model) as Line;
  return [upgrade(first), ...rest.map(upgrade)];
}

/** Merges the separate logs of several hosts, on the time axis of the first. */
function mergeLogs(logs: readonly (readonly [RunStartLine, ...LogLine[]])[]): readonly LogLine[] {
  const [[begin, ...firstLines], ...others] = logs as [(typeof logs)[0], ...typeof logs];
  const otherLines = others.flatMap(([theirs, ...lines]) => {
    const offset = (Date.parse(theirs.startedAt) - Date.parse(begin.startedAt)) / 1000;
    const events = lines.filter(({ kind }) => kind !== 'end');
    return events.map((line): LogLine => ({ ...line, at: Math.max(0, line.at + offset) }));
  });
  const hosts = logs.flatMap(([one]) => one.hosts);
  return [{ ...begin, hosts }, ...[...firstLines, ...otherLines].sort((a, b) => a.at - b.at)];
}

/** All lines of the run in `directory`. @throws ERR_DATA if there is no complete log */
export async function readLog(directory: string): Promise<readonly LogLine[]> {
  const names = await readdir(directory).catch(() => []);
  const logs = names
    .filter((name) => logNamePattern.test(name))
    .sort(
      (a, b) => Number(logNamePattern.exec(a)![2] ?? 0) - Number(logNamePattern.exec(b)![2] ?? 0),
    );
  if (logs.length === 0) {
    const next = 'pass a log folder written by perpetuum train --log';
    throw new SystemError('ERR_DATA', `${directory} contains no run log\n${next}`);
  }
  const texts = logs.map(async (name) => {
    const path = join(directory, name);
    return parseLog(await readFile(path, 'utf8'), path);
  });
  return mergeLogs(await Promise.all(texts));
}
