// Selection of logged lines: few of a long run, without losing anything important.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import type { EventLine, LogLine } from '../../../src/tools/dashboard/log-line.ts';
import { LogDownsampler } from '../../../src/tools/dashboard/log-downsampler.ts';

const progress = (at: number, rank = 0): EventLine => ({
  at,
  rank,
  kind: 'progress',
  clock: Math.round(at * 1000),
  values: { loss: 1 / (1 + at) },
});
const end: LogLine = { at: 1e6, kind: 'end', exitCode: 0 };

/** Logged lines of progress that comes four times a second, for `seconds`. */
function collectWritten(seconds: number): readonly LogLine[] {
  const thinner = new LogDownsampler();
  const lines: LogLine[] = [];
  for (let at = 0; at < seconds; at += 0.25) lines.push(...thinner.step(progress(at)));
  return [...lines, ...thinner.step(end)];
}

test('log: line count grows logarithmically with run time, and the last line is kept', () => {
  const [hour, week] = [collectWritten(3600), collectWritten(7 * 24 * 3600)];
  assert.ok(hour.length > limits.logLinesDense, `${hour.length} lines an hour`);
  assert.ok(week.length < 10 * limits.logLinesDense, `${week.length} lines a week`);
  assert.is(week.at(-1), end);
  assert.is(week.at(-2)?.at, 7 * 24 * 3600 - 0.25);
  // A share of the time so far, and up to a quarter second more.
  const gaps = week.slice(1, -2).map(({ at }, i) => (at - week[i]!.at) / at);
  assert.ok(Math.max(...gaps.slice(limits.logLinesDense)) <= 0.002, 'evenly over the logarithm');
});

test('log: each host and event kind is downsampled separately', () => {
  const thinner = new LogDownsampler();
  for (let n = 0; n < 3 * limits.logLinesDense; n++) thinner.step(progress(1000 + n / 1000));
  assert.is(thinner.step(progress(1003, 1)).length, 1, 'the first of another host');
  const warning: LogLine = { at: 1003, rank: 0, kind: 'warning', text: 'careful' };
  assert.equal(thinner.step(warning), [warning], 'a warning is always there');
});

test('log: dropped schedule phases are counted in the next logged one', () => {
  const thinner = new LogDownsampler();
  const phases = 3 * limits.logLinesDense;
  let told = 0;
  const count = (lines: readonly LogLine[]) => {
    for (const line of lines) if (line.kind === 'schedule') told += 1 + line.skipped;
  };
  const phase = { kind: 'schedule', size: 1, picked: [1], priorities: [1] } as const;
  for (let n = 0; n < phases; n++) {
    const rest = { clock: n, phase: n, rejected: [], rejectedCount: 0, skipped: 2 };
    count(thinner.step({ at: 50 + n / 10_000, rank: 0, ...phase, ...rest }));
  }
  count(thinner.step(end));
  assert.is(told, 3 * phases);
});

test('log: program output is capped in size', () => {
  const thinner = new LogDownsampler();
  const written: LogLine[] = [];
  const line = 'x'.repeat(limits.messageBytesMax);
  for (let n = 0; n < 1000; n++) {
    written.push(...thinner.step({ at: n, rank: 0, kind: 'log', thread: 0, line }));
  }
  const characters = JSON.stringify(written).length;
  assert.ok(characters < 1.01 * limits.logTextMax, `${characters} characters`);
  assert.match(JSON.stringify(written.at(-1)), /dropping further ones/);
});

test.run();
