// Transcripts: the output of commands and programs for a user who works in a folder. A `$` begins a command, a `>`
// a row that a program gives to `predictOne` of a saved model; below stands the answer.
//
//     $ perpetuum predict churn new.csv
//     yes
//
//     > churn {"age":33,"city":"Oslo"}
//     "yes"
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { addChecksum } from '../../src/base/checksum.ts';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { formatResult, formatResultJson } from '../../src/apps/cli/result.ts';
import { load } from '../../src/index.ts';
import type { Row } from '../../src/index.ts';
import type { Job, JobEvent } from '../../src/jobs/job.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import { trainable } from './registry.ts';
import { createPooledHost } from './pooled-hosts.ts';
import { perpetuum } from './command.ts';

type Exchange = {
  readonly asked: string;
  readonly answer: string;
};

export function readTranscript(text: string): readonly Exchange[] {
  return text
    .trimEnd()
    .split(/\n+(?=[$>] )/)
    .map((block) => {
      const [asked = '', ...lines] = block.split('\n');
      return { asked, answer: lines.join('\n').trimEnd() };
    });
}

const usesCustomProgram = (job: Job) =>
  'modelDirectory' in job &&
  readFileSync(join(job.modelDirectory, 'model.json'), 'utf8').includes('"program"');

/** Output of a command. Built-in models run in this thread, like the command line's small jobs. */
async function printed(words: readonly string[]): Promise<string> {
  const request = parseCommandLine(words, trainable);
  if (request.kind !== 'job' || request.watch !== undefined) {
    return (await perpetuum(words, process.cwd())).out;
  }
  let text = '';
  const hooks = {
    signal: new AbortController().signal,
    onEvent(event: JobEvent) {
      if (event.kind === 'output') text += event.text;
    },
    ...(!usesCustomProgram(request.job) && { makeHost: createPooledHost }),
  };
  const job = { ...request.job, threads: 1 } as typeof request.job;
  const done = await runJob(job, hooks);
  const result = request.view.json ? formatResultJson(done) : [formatResult(done, job)];
  return text + result.join('');
}

/** The answer of this version, in the current folder. */
export async function answerTo(asked: string): Promise<string> {
  const [kind, name = '', ...rest] = asked.match(/"[^"]*"|\S+/g) ?? [];
  if (kind === '$') {
    return (await printed(rest.map((word) => word.replaceAll('"', '')))).trimEnd();
  }
  const model = await load(name);
  const row = JSON.parse(asked.slice(asked.indexOf('{'))) as Row;
  return JSON.stringify(model.predictOne(row));
}

/** True if a command writes a model or a log, which later releases only read. */
export const isStoring = (asked: string) => /^\$ perpetuum (train|convert|launch) /.test(asked);

/** Removes the folder of a log, which differs for everybody. */
function stripLogFolder(log: string): void {
  const card = join(log, 'run.json');
  if (!existsSync(card)) return;
  const text = readFileSync(card, 'utf8');
  const { checksum: _, ...content } = JSON.parse(text.replaceAll(process.cwd(), '/srv/example'));
  writeFileSync(card, `${JSON.stringify(addChecksum(content), null, 2)}\n`);
}

/** The transcript of the same questions to this version, which writes models and logs anew. */
export async function store(exchanges: readonly Exchange[]): Promise<string> {
  const blocks: string[] = [];
  for (const { asked } of exchanges) {
    if (isStoring(asked)) {
      const [, target = ''] = /(?:--out|--log|convert \S+) (\S+)/.exec(asked) ?? [];
      rmSync(target, { recursive: true, force: true });
      await answerTo(asked);
      stripLogFolder(target);
      blocks.push(`${asked}\n`);
    } else {
      blocks.push(`${asked}\n${await answerTo(asked)}\n`);
    }
  }
  return blocks.join('\n');
}

/** Numbers may differ in their last digits: processors round differently. */
const isNear = (a: number, b: number) => Math.abs(a - b) <= 2e-5 * Math.max(1, Math.abs(b));

/** Objects may have further fields, and nothing else may differ. */
function holdsValue(found: unknown, wanted: unknown): boolean {
  if (typeof found === 'number' && typeof wanted === 'number') return isNear(found, wanted);
  if (typeof found !== 'object' || typeof wanted !== 'object' || !found || !wanted) {
    return found === wanted;
  }
  if (Array.isArray(found) !== Array.isArray(wanted)) return false;
  if (Array.isArray(found) && found.length !== Object.keys(wanted).length) return false;
  const fields = found as Readonly<Record<string, unknown>>;
  return Object.entries(wanted).every(([name, value]) => holdsValue(fields[name], value));
}

function holdsLine(found: string, wanted: string): boolean {
  if (wanted.startsWith('{')) {
    return found.startsWith('{') && holdsValue(JSON.parse(found), JSON.parse(wanted));
  }
  const [cells, others] = [found, wanted].map((line) => line.split(/[\s:,]+/)) as [
    string[],
    string[],
  ];
  const isSame = (cell: string, i: number) =>
    cell === others[i] || isNear(Number(cell), Number(others[i]));
  return cells.length === others.length && cells.every(isSame);
}

/** Fails at the first line that differs from the expected one; JSON may have more fields. */
export function assertTranscriptMatches(found: string, wanted: string): void {
  const [lines, others] = [found.split('\n'), wanted.split('\n')];
  const at = others.findIndex((line, i) => !holdsLine(lines[i] ?? '', line));
  if (at >= 0) assert.is(lines[at], others[at], `line ${at + 1}`);
  assert.is(lines.length, others.length, 'lines');
}
