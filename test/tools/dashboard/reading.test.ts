// The dashboard's diagnosis of a run, from synthetic logs of hosts with known speeds.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { computeTrend } from '../../../src/tools/dashboard/reading/trend.ts';
import { listMetrics, listTrials } from '../../../src/tools/dashboard/reading/progress.ts';
import type { TrainDone } from '../../../src/jobs/job.ts';
import type { WaitTarget } from '../../../src/engine/program/events.ts';
import type { RunStartLine, LogLine } from '../../../src/tools/dashboard/log-line.ts';
import {
  describeComparison,
  findDifferences,
  listSettings,
} from '../../../src/tools/dashboard/reading/compare.ts';
import { Run } from '../../../src/tools/dashboard/reading/run.ts';
import { smoothCurve } from '../../../src/tools/dashboard/reading/smooth.ts';
import { DownsampledSeries } from '../../../src/tools/dashboard/reading/downsampled-series.ts';
import {
  toPlainText,
  buildVerdict,
  type Silence,
} from '../../../src/tools/dashboard/reading/verdict.ts';
import {
  formatTimeSpan,
  formatPercent,
  formatNumber,
} from '../../../src/tools/dashboard/reading/format.ts';
import {
  createBeginLine,
  createTrainDone,
  createEndLine,
  createLogLines,
  type Plan,
} from '../../helpers/watched.ts';
import { drawNormal } from '../../../src/base/prng.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { evaluateAllClasses } from '../../helpers/evaluate-classes.ts';
import { isSilent } from '../../../src/tools/dashboard/reading/delay.ts';
import {
  readValidationCurve,
  zoomToRise,
} from '../../../src/tools/dashboard/reading/validation.ts';

const plain = (text: string) => text.replaceAll('\u00a0', ' ');

/** All sentences. */
function describeRun(lines: Iterable<LogLine>, over?: Silence): string {
  const { result, progress, bottleneck } = buildVerdict(Run.of(lines), over);
  return plain(
    [...(result ? [result] : []), progress, bottleneck ?? []].map(toPlainText).join(' '),
  );
}

const even: Plan = { clockMs: [50, 50, 50], staleness: 1, clocks: 200 };

test('verdict: names the straggler and the share of time that others wait for it', () => {
  const slowed = { ...even, clockMs: [50, 50, 80] };
  // The others wait 30 of 80 ms in each clock.
  assert.match(
    describeRun(createLogLines(slowed)),
    /Host 2 is a straggler: the others wait for it 3[5-9]% of/,
  );
  const two = describeRun(createLogLines({ ...even, clockMs: [100, 50] }));
  assert.match(two, /Host 0 is a straggler: host 1 waits for it (4[7-9]|5\d)% of the time\./);
  const past = describeRun([
    ...createLogLines(slowed),
    createEndLine(createLogLines(slowed), { done: createTrainDone(slowed) }),
  ]);
  assert.match(past, /Host 2 was a straggler: the others waited for it 3[5-9]% of/);
});

test('verdict: names a slow host even before others wait for it', () => {
  const text = describeRun(
    createLogLines({ clockMs: [50, 50, 100], staleness: 1000, clocks: 200 }),
  );
  assert.match(text, /Host 2 takes 2\.0 times as long per clock, but the others barely wait/);
});

test('verdict: names an unresponsive host immediately', () => {
  const lines = [...createLogLines(even)];
  const stopped = (lines.at(-1)?.at ?? 0) - 1.5;
  const heard = lines.filter((line) => !('rank' in line) || line.rank !== 1 || line.at < stopped);
  assert.match(
    describeRun(heard),
    /Host 1 \(.*\) has been silent for 1\.\d s: its process may be suspended/,
  );
  const before = Run.of(heard);
  const silent = before.hosts.filter((host) => isSilent(before, host));
  assert.equal(
    silent.map(({ rank }) => rank),
    [1],
  );
  const again: LogLine = {
    at: stopped + 2,
    kind: 'restart',
    rank: 0,
    restart: 1,
    restartsMax: 3,
    hosts: 3,
    text: 'rank 1 is lost\nrestart 1 of 3, on 3 hosts',
  };
  const run = Run.of([...heard, again]);
  assert.not.match(plain(toPlainText(buildVerdict(run).bottleneck ?? [])), /been silent/);
  assert.is(run.restarts.count, 1);
});

test('verdict: reports no bottleneck when all hosts are equally fast', () => {
  assert.match(describeRun(createLogLines(even)), /No bottleneck: workers compute (9\d|100)% of/);
});

test('verdict: distinguishes waiting for the scheduler from waiting for workers', () => {
  const status = (atMs: number, waitsFor: (worker: number) => WaitTarget): LogLine => ({
    at: atMs / 1000,
    kind: 'status',
    rank: 0,
    atMs,
    program: 'p',
    links: [],
    tables: [],
    hostClocks: [atMs],
    staleness: [],
    stalenessBound: null,
    memoryBytes: 1,
    workers: [0, 1].map((worker) => {
      return { clock: atMs, activity: 'wait', waitsFor: waitsFor(worker), waitedMs: 0.6 * atMs };
    }),
  });
  const describeWaits = (waitsFor: (worker: number) => WaitTarget) =>
    describeRun([
      createBeginLine({ ...even, clockMs: [1] }),
      ...[1, 250, 500].map((at) => status(at, waitsFor)),
    ]);
  const forWork = describeWaits(() => ({ scheduler: true }));
  assert.match(forWork, /The scheduler is the bottleneck: workers wait for it 60% of the time\./);
  const mutual = describeWaits((worker) => ({ worker: 1 - worker }));
  assert.match(mutual, /Workers wait for each other 60% of the time: a clock has only 0\.4 ms of/);
});

test('verdict: reports whether the objective converges or diverges', () => {
  const describeProgress = (loss: (pass: number) => number) =>
    describeRun(createLogLines({ ...even, loss }));
  assert.match(
    describeProgress((pass) => 0.98 ** pass),
    /^Converging: loss 0\.6676, falls 2\.0% per pass\./,
  );
  assert.match(
    describeProgress((pass) => 0.5 + 0.01 * pass),
    /^Getting worse: loss 0\.7000, rises 1\.\d% per/,
  );
  assert.match(
    describeProgress((pass) => 0.5 + 1e-6 * (pass % 2)),
    /^Plateaued: loss 0\.5000 has stopped/,
  );
  const dip = describeProgress((pass) => 0.3 + 0.01 * Math.abs(pass - 12));
  assert.match(dip, /^Getting worse: loss 0\.3800, rises .* per pass \(best: 0\.3000\)\./);
  const lost = /^Diverged: loss NaN \(best: 0\.5000\)\./;
  assert.match(
    describeProgress((pass) => (pass < 5 ? 0.5 : NaN)),
    lost,
  );
  const asLogged = createLogLines({ ...even, loss: (pass) => (pass < 5 ? 0.5 : Infinity) });
  assert.match(describeRun(JSON.parse(JSON.stringify(asLogged)) as LogLine[]), lost);
});

test('trend: noise hides no slow fall, and makes no rise', () => {
  const prng = createTestPrng(8);
  const listDirections = (loss: (pass: number) => number) => {
    const steps = Array.from({ length: 2000 }, (_, pass) => {
      const values = { iteration: pass + 1, loss: loss(pass + 1) * (1 + 1e-3 * drawNormal(prng)) };
      return { at: pass, clock: pass, values };
    });
    const ends = Array.from({ length: 60 }, (_, i) => 800 + 20 * i);
    return new Set(ends.map((end) => computeTrend(steps.slice(0, end), 'loss')!.direction));
  };
  assert.equal(
    listDirections((pass) => 0.03 * pass ** -0.02),
    new Set(['better']),
  );
  assert.equal(
    listDirections((pass) => 0.03 + 1 / pass ** 3),
    new Set(['level']),
  );
  assert.equal(
    listDirections((pass) => 1 + 1e-4 * Math.abs(pass - 600)),
    new Set(['worse']),
  );
});

test('trend: an outlier at the end hides no slow fall', () => {
  const prng = createTestPrng(8);
  const losses = Array.from(
    { length: 600 },
    (_, pass) => 1 - 1e-5 * pass + 1e-3 * drawNormal(prng),
  );
  const directions = Array.from({ length: 40 }, (_, errors) => {
    const steps = losses.with(-1, losses.at(-1) + 2.5e-4 * errors).map((loss, pass) => {
      return { at: pass, clock: pass, values: { iteration: pass + 1, loss } };
    });
    return computeTrend(steps, 'loss')!.direction;
  });
  assert.equal([...new Set(directions)], ['better']);
});

test('trend: the passes that a restart repeats are no rise', () => {
  const steps = [1, 2, 3, 4, 5, 6, 7, 8, 9, 4].map((pass, at) => {
    return { at, clock: pass, values: { iteration: pass, loss: 1 / pass + at / 1000 } };
  });
  assert.is(computeTrend(steps, 'loss')!.direction, 'better');
});

test('verdict: a run that a signal has stopped is not finished, although it has a model', () => {
  const lines = createLogLines(even);
  const done = { ...createTrainDone(even), stoppedEarly: 'SIGTERM' } as const;
  const ended = [...lines, createEndLine(lines, { done, exitCode: 143 })];
  assert.is(buildVerdict(Run.of(ended)).state, 'stopped');
  assert.match(describeRun(ended), /^Stopped by SIGTERM: objective/);
});

test('settings: the staleness is the bound that the hosts report', () => {
  const [begin, ...rest] = createLogLines({ ...even, staleness: 8 });
  const run = Run.of([{ ...begin, staleness: 1 } as LogLine, ...rest]);
  assert.is(listSettings(run).get('staleness'), '8');
});

/** A run of 300 passes that reports a falling training loss, and this validation loss. */
function createValidatedRun(validate: (pass: number) => number, isBuiltIn = true): LogLine[] {
  const steps = Array.from({ length: 300 }, (_, pass): LogLine => {
    const loss = 0.1 + 0.6 * 0.98 ** pass;
    const own = isBuiltIn
      ? { iteration: pass, objective: validate(pass), trainLoss: loss }
      : { pass, loss };
    const values = { ...own, validationLoss: validate(pass) };
    return { at: pass / 10, rank: 0, kind: 'progress', clock: pass, values };
  });
  return [createBeginLine(even), ...steps];
}

test('verdict: names overfitting and its best round, even if the rise is slow', () => {
  const slowRise = (pass: number) =>
    0.3 + (pass < 100 ? 4e-5 * (100 - pass) ** 2 : 3e-5 * (pass - 100));
  const text =
    /Overfitting after \w+ 100: the validation loss has risen from 0\.3000 to 0\.3060, while/;
  for (const isBuiltIn of [true, false])
    assert.match(describeRun(createValidatedRun(slowRise, isBuiltIn)), text);
  const lines = createValidatedRun(slowRise);
  assert.match(
    describeRun([...lines, createEndLine(lines, { done: createTrainDone(even) })]),
    text,
  );
  const losses = zoomToRise(readValidationCurve(Run.of(lines).steps)!).map(([, loss]) => loss);
  assert.ok(losses.length > 200 && Math.max(...losses) <= 0.312, `${losses.length} points`);
  const noisyPlateau = (pass: number) => 0.3 + 0.4 * 0.8 ** pass + 1e-3 * Math.sin(pass ** 2);
  assert.not.match(describeRun(createValidatedRun(noisyPlateau)), /Overfitting/);
  assert.match(describeRun(createValidatedRun((pass) => 0.99 ** pass)), /^Converging/);
});

test('verdict: a worker without work does not dilute a wait, and a wait comes with advice', () => {
  const status = (atMs: number): LogLine => ({
    ...createLogLines(even).find((line) => line.kind === 'status')!,
    at: atMs / 1000,
    atMs,
    rank: 0,
    workers: [
      { clock: atMs / 50, activity: 'wait', waitsFor: { worker: 1 }, waitedMs: 0.65 * atMs },
      { clock: atMs / 50, activity: 'push', waitedMs: 0 },
      { clock: 0, activity: 'idle', waitedMs: 0 },
    ],
  });
  const lines = [createBeginLine({ ...even, clockMs: [1] }), ...[0, 250, 500].map(status)];
  assert.match(
    describeRun(lines),
    /Worker 1 is a straggler: worker 0 waits for it 65% of the time/,
  );
  assert.match(toPlainText(buildVerdict(Run.of(lines)).advice!), /--partitions/);
});

test('verdict: reports how a run ended, or its current stage', () => {
  const lines = createLogLines(even);
  const fault = { code: 'ERR_NOT_FINITE', message: 'weights[3] is NaN\nlower the rate' } as const;
  assert.match(
    describeRun([...lines, createEndLine(lines, { exitCode: 5, fault })]),
    /^Failed: weights\[3\] is NaN lower the rate$/,
  );
  const stop = { code: 'ERR_ABORTED', message: 'stopped by SIGINT at clock 7' } as const;
  assert.match(
    describeRun([...lines, createEndLine(lines, { exitCode: 130, fault: stop })]),
    /^Stopped: /,
  );
  assert.match(
    describeRun(lines, 'lost'),
    /^Connection lost after 10\.0 s: .* Last reported: loss 0\.3200\./,
  );
  assert.match(
    describeRun(lines, 'unfinished'),
    /^Unfinished after 10\.0 s: the run was killed, or is still/,
  );
  assert.is(describeRun([createBeginLine(even)]), 'Starting up: next it reads a9a.gz. ');
  const load: LogLine = { at: 1, rank: 0, kind: 'load', bytesDone: 5e5, bytesTotal: 2e6 };
  assert.is(describeRun([createBeginLine(even), load]), 'Reading a9a.gz: 500.0 kB of 2.0 MB. ');
  const begun = lines.filter(({ kind }) => kind !== 'progress');
  assert.match(describeRun(begun), /^Training has started; the first pass is in progress\. /);
});

test('verdict: starts with the score, preferring held-out data', () => {
  const lines = createLogLines(even);
  const describeResult = (more: Partial<TrainDone>) =>
    describeRun([...lines, createEndLine(lines, { done: { ...createTrainDone(even), ...more } })]);
  const truth = Int32Array.from({ length: 100 }, (_, row) => (row < 30 ? 1 : 0));
  const best = truth.map((label, row) => (row % 10 === 0 ? 1 - label : label));
  const report = evaluateAllClasses({ classes: ['no', 'yes'], truth, best })!;
  const holdout = { source: 'holdout', metrics: { accuracy: 0.9 }, report } as const;
  const metrics = { trainAccuracy: 0.99 };
  assert.match(
    describeResult({ metrics, test: holdout }),
    /^Accuracy 90\.0% ± 7\.4 on 100 rows of the test set; baseline 70\.0% \(always predict "no"\)\. Finished: objective/,
  );
  assert.match(describeResult({ metrics }), /^Accuracy 99\.0% on the training set\. Finished/);
  const trees = { nodes: 70, outOfBagAccuracy: 0.737, outOfBagLogLoss: 0.5 };
  assert.match(describeResult({ metrics: trees }), /^Accuracy 73\.7% on out-of-bag rows/);
  assert.match(
    describeResult({ metrics: { nonzeros: 3, trainRmse: 2.5 } }),
    /^Training RMSE 2\.500\. Finished/,
  );
  assert.match(describeResult({}), /^Finished: objective/);
  assert.match(describeResult({ metrics: { loss: 0.32 } }), /^Finished: objective/, 'said once');
});

test('verdict: ignores waiting in runs shorter than ten seconds', () => {
  const ended = (clocks: number) => {
    const plan = { ...even, clockMs: [50, 100], clocks };
    const lines = createLogLines(plan);
    return describeRun([...lines, createEndLine(lines, { done: createTrainDone(plan) })]);
  };
  assert.match(ended(200), /Host 1 was a straggler: host 0/);
  assert.not.match(ended(50), /held|wait|back/);
});

test('only noisy loss curves are smoothed', () => {
  const points = Array.from({ length: 120 }, (_, i) => [i, 1 / (i + 5)] as const);
  assert.is(smoothCurve(points), undefined);
  const noisy = points.map(([x, y]) => [x, y + (x % 2 ? 0.05 : -0.05)] as const);
  const line = smoothCurve(noisy)!;
  assert.is(line.length, 120);
  // A mean of 2n + 1 values that go up and down by d is off by d / (2n + 1): n is 5 here, less at the ends.
  const off = line.slice(5, -5).map(([, y], i) => Math.abs(y - points[i + 5]![1]));
  assert.ok(Math.max(...off) < 0.05 / 11 + 0.01, `${Math.max(...off)}`);
});

test('comparison: reports the first run to reach a common loss, and differing settings', () => {
  const named = (
    name: string,
    clockMs: number,
    staleness: number,
    more: Partial<RunStartLine> = {},
  ) => {
    const [begin, ...rest] = createLogLines({ clockMs: [clockMs], staleness, clocks: 200 });
    return { name, run: Run.of([{ ...begin, ...more } as LogLine, ...rest]) };
  };
  const runs = [named('slow', 80, 0), named('quick', 40, 1), named('middle', 50, 1)];
  const best =
    'quick reaches loss 0.3200 first, 7.6 s after its first clock; middle, the runner-up, takes 25% longer.';
  assert.is(plain(toPlainText(describeComparison(runs))), best);
  assert.equal(findDifferences(runs), [{ name: 'staleness', values: ['0', '1', '1'] }]);
  const other = [named('a', 50, 1), named('b', 50, 1, { model: 'lda' })];
  assert.is(toPlainText(describeComparison(other)), 'These runs have different models.');
  // Reading took longer, training as long.
  const late = named('late', 50, 1);
  const steps = createLogLines({ clockMs: [50], staleness: 1, clocks: 200 });
  const read = { name: 'read', run: Run.of(steps.map((line) => ({ ...line, at: line.at + 9 }))) };
  assert.match(
    toPlainText(describeComparison([late, read])),
    /^late and read reach .* at about the same time/,
  );
});

test('comparison: runs with different lambda are ranked by score, not objective', () => {
  const named = (name: string, lambda: number | undefined, accuracy: number) => {
    const lines = createLogLines(even);
    const done = { ...createTrainDone(even), metrics: { trainAccuracy: accuracy } };
    const begin = { ...createBeginLine(even), options: lambda === undefined ? {} : { lambda } };
    return { name, run: Run.of([begin, ...lines.slice(1), createEndLine(lines, { done })]) };
  };
  assert.is(
    plain(toPlainText(describeComparison([named('a', 0.1, 0.8), named('b', 0.01, 0.9)]))),
    'b is better: training accuracy 90.0%, a 80.0%.',
  );
  const given = [named('a', 0.1, 0.8), named('b', undefined, 0.9)];
  assert.equal(findDifferences(given), [{ name: 'lambda', values: ['0.1', 'default'] }]);
  assert.match(toPlainText(describeComparison(given)), /^b is better/);
});

test('comparison: settings have their standard names, and penalties are recognized by them', () => {
  const runs = [1, 2].map((seed) => {
    const options = { 'n-estimators': 10 * seed, 'reg-lambda': seed };
    const begin = { ...createBeginLine(even), model: 'boosting', randomState: seed, options };
    return { name: `${seed}`, run: Run.of([begin, ...createLogLines(even).slice(1)]) };
  });
  const names = findDifferences(runs).map(({ name }) => name);
  assert.equal(names, ['random-state', 'n-estimators', 'reg-lambda']);
  assert.match(
    toPlainText(describeComparison(runs)),
    'different reg-lambda have different objectives',
  );
});

test('metrics: the list omits counters and puts rarely reported metrics last', () => {
  const steps = Array.from({ length: 9 }, (_, i) => ({
    at: i,
    clock: i,
    values: { pass: i, drift: 1, custom: 2, ...(i === 8 && { logLikelihood: -9 }) },
  }));
  assert.equal(listMetrics(steps), ['drift', 'custom', 'logLikelihood']);
});

test('a downsampled series is bounded and keeps its first and last points', () => {
  const series = new DownsampledSeries<number>(100);
  for (let i = 0; i < 12_345; i++) series.add(i);
  const { items } = series;
  assert.ok(items.length >= 49 && items.length <= 101, `${items.length} items`);
  assert.is(items[0], 0);
  assert.is(items.at(-1), 12_344);
  const gaps = items.slice(1, -1).map((item, i) => item - items[i]!);
  assert.is(new Set(gaps).size, 1, 'evenly spread');
});

test('numbers, percentages and durations are formatted compactly', () => {
  assert.equal([0.31, 1191688.87, 2e-7, -9.69897, 0].map(formatNumber), [
    '0.3100',
    '1,192,000',
    '2.0e−7',
    '−9.699',
    '0',
  ]);
  assert.equal([999.7, 0.99996].map(formatNumber), ['1,000', '1.000']);
  assert.equal([0.38, 0.024, 0.0003, 0].map(formatPercent).map(plain), [
    '38%',
    '2.4%',
    '0.03%',
    '0%',
  ]);
  const seconds = [0.34, 0.9996, 12.34, 59.97, 250, 11_100];
  const texts = ['340 ms', '1.0 s', '12.3 s', '1 min 0 s', '4 min 10 s', '3 h 5 min'];
  assert.equal(seconds.map(formatTimeSpan).map(plain), texts);
});

test('trials: each is a curve, and the trend is that of the current one or of the final fit', () => {
  const toSteps = (name: string, losses: readonly number[]) =>
    losses.map((loss, pass) => ({ at: 0, clock: pass, values: { iteration: pass, [name]: loss } }));
  const trials = [toSteps('validationLoss', [7, 5, 3, 4]), toSteps('validationLoss', [7, 6])];
  const steps = [...trials.flat(), ...toSteps('trainLoss', [7, 4, 2, 1])];
  assert.equal(listTrials(steps), trials);
  const { direction, best } = computeTrend(trials.flat(), 'validationLoss')!;
  assert.equal([direction, best], ['better', undefined]);
  assert.equal(listMetrics(steps), ['trainLoss']);
  assert.equal(listTrials([{ at: 0, clock: 0, values: { trainLoss: 1, validationLoss: 2 } }]), []);
});

test.run();
