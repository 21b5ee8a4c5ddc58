// Real hosts move partitions in the middle of a training, by a policy that does not depend on their speeds.
import { appendFileSync, copyFileSync, existsSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy } from '../../../src/base/lists.ts';
import type { JobEvent, JobHooks } from '../../../src/jobs/job.ts';
import type { Move, Situation } from '../../../src/jobs/rebalance/policy.ts';
import { SystemError } from '../../../src/base/errors.ts';
import { formatMessage } from '../../../src/base/message.ts';
import type { Host } from '../../../src/engine/supervisor/host.ts';
import { openBalancer } from '../../../src/jobs/rebalance/balancer.ts';
import { probeHosts } from '../../../src/jobs/rebalance/probe-hosts.ts';
import type { LooseModel } from '../../../src/models/core/model.ts';
import { findModel } from '../../../src/models/registry.ts';
import { trainJob } from '../../../src/jobs/train/train.ts';
import { withCluster, withNewCluster } from '../../helpers/joined-hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { some } from '../../helpers/long.ts';
import { parseTrainJob } from '../../helpers/resumed.ts';
import { startSlowProxy, type SlowProxy } from '../../helpers/slow-proxy.ts';
import { smallData } from '../../helpers/small-data.ts';

const files = smallData('moves');
const { broad, broadClasses, classes, numbers, texts, wide } = files;

/** Leaves one partition on rank 0, and then two on rank 1. */
function moveTwice({ shares: before, moves }: Situation): Move | undefined {
  const total = sumBy(before);
  const shares = [
    [1, total - 1],
    [total - 2, 2],
  ][moves];
  return shares && { before, shares, speeds: [1, 1] };
}

/**
 * The hosts talk through this thread, with a delay until the first move. A proposal takes two round trips and a training
 * many more, so it cannot end before the balancer, which also runs on this thread, has had its turn.
 */
const link = { delayMs: 0, jitterMs: 0, prng: createTestPrng(1) };
const proxies: SlowProxy[] = [];
test.after(() => proxies.forEach((proxy) => proxy.close()));

async function openProxy(port: number) {
  const proxy = await startSlowProxy(port, link);
  proxies.push(proxy);
  return proxy.port;
}

const withHosts = <T>(body: (hosts: readonly Host[]) => Promise<T>, threads = [1, 2]) =>
  withCluster(threads, body, openProxy);

type OnMove = (host: Host) => void;

async function trainOn(
  hosts: readonly Host[],
  line: string,
  policy = moveTwice,
  onMove?: OnMove,
  onProgress?: (iteration: number) => unknown,
) {
  const events: JobEvent[] = [];
  const jobs = hosts.map(async (host) => {
    const hooks: JobHooks = {
      onEvent(event) {
        events.push(event);
        if (event.kind === 'progress') onProgress?.(event.values['iteration'] ?? 0);
        if (event.kind !== 'rebalance') return;
        if (event.shares.length === 2) link.delayMs = 0;
        onMove?.(host);
      },
      signal: new AbortController().signal,
      // The next test uses the same threads.
      makeHost: () => Object.assign(host, { close: () => Promise.resolve() }),
      rebalancing: { policy, intervalMs: 1 },
    };
    const job = { ...parseTrainJob(line), threads: host.threads };
    return trainJob(job, hooks).finally(() => Reflect.deleteProperty(host, 'close'));
  });
  await Promise.allSettled(jobs);
  const [done] = await Promise.all(jobs);
  return { ...done!, events, moves: events.filter((event) => event.kind === 'rebalance') };
}

function train(line: string, policy = moveTwice, onMove?: OnMove) {
  link.delayMs = line.includes('--no-rebalance') ? 0 : 10;
  // A host takes a stop request only until its first model is trained, so `onMove` gets hosts of its own.
  return withHosts((hosts) => trainOn(hosts, line, policy, onMove), onMove && [1, 1]);
}

const exact = '--consistency bsp --partitions 16';
const boosting = `boosting ${classes} --n-estimators 12 --early-stopping=auto --max-depth 2 ${exact}`;

const lines = [
  `boosting ${classes} --n-estimators 12 --early-stopping=auto --max-depth 2 --validation ${classes} --test ${classes}`,
  `kmeans ${wide} --n-clusters 6 --n-init 4 --standardize`,
  `fm ${numbers} --max-iter 12`,
  `svm ${broad} --tol 1e-6`,
  `mlr ${classes} --solver sgd --max-iter 40`,
  `logistic ${broad} --lambda 1e-4`,
  `mlr ${broadClasses} --lambda 2e-3 --class-weight balanced`,
  `svr ${numbers} --loss epsilon_insensitive --tol 1e-6`,
  `lda ${texts} --n-components 8 --max-iter 12`,
  `medlda ${texts} --n-components 4 --max-iter 8 --samples 3`,
  `pca ${files.sparse} --n-components 3 --tol 0 --max-iter 20`,
  `sparse-coding ${wide} --n-components 3 --batch-size 30 --max-iter 15 --tol 0`,
  `dml ${classes} --n-components 2 --tol 0 --max-iter 8`,
];
const quickLines = [`nmf ${wide} --n-components 2 --max-iter 12 --tol 0`];

for (const line of [...some(lines, 3), ...quickLines]) {
  test(`rebalancing does not change the model: ${line.replace(/\/\S*\//g, '')}`, async () => {
    const still = await train(`${line} ${exact} --no-rebalance`);
    const moved = await train(`${line} ${exact} --rebalance`);
    assert.equal(still.moves, []);
    assert.equal(moved.moves[0]?.shares, [1 / 16, 15 / 16]);
    assert.equal([moved.modelHash, moved.nIter], [still.modelHash, still.nIter]);
  });
}

/** Waits for the training: loading has no overhead. */
const leaveAlone = ({ shares: before, periods }: Situation): Move | undefined =>
  periods.at(-1)!.overheadMs === undefined
    ? undefined
    : { before, shares: [sumBy(before), 0], speeds: [1, 1] };

const portable = [...lines, ...quickLines].filter((line) => /^(?!fm|sv|mlr|logistic)/.test(line));

for (const line of some(portable, 1)) {
  test(`rank 0 finishes alone with the same model: ${line.replace(/\/\S*\//g, '')}`, async () => {
    const still = await train(`${line} ${exact} --no-rebalance`);
    const moved = await train(`${line} ${exact} --rebalance`, leaveAlone);
    assert.equal(
      moved.moves.map(({ shares }) => shares),
      [[1, 0]],
    );
    assert.equal([moved.modelHash, moved.nIter], [still.modelHash, still.nIter]);
  });
}

/** Leaves out rank 1, and then the host that has taken its place. */
function leaveOutTwice({ shares: before, periods }: Situation): Move | undefined {
  if (periods.at(-1)!.overheadMs === undefined || before.length === 2) return undefined;
  const shares = before.with(0, before[0]! + before[1]!).with(1, 0);
  return { before, shares, speeds: before.map(() => 1) };
}

for (const line of some(portable, 1)) {
  test(`some hosts finish with the same model: ${line.replace(/\/\S*\//g, '')}`, async () => {
    const still = await train(`${line} ${exact} --no-rebalance`);
    const checkpoint = `--checkpoint ${classes}.members --checkpoint-interval 0.01s`;
    link.delayMs = 10;
    const moved = await withNewCluster(
      [1, 1, 2, 1],
      (hosts) => trainOn(hosts, `${line} ${exact} --rebalance ${checkpoint}`, leaveOutTwice),
      openProxy,
      { isPatient: true },
    );
    assert.equal(
      moved.moves.map(({ text }) => /waiting for rank (\d)/.exec(text)?.[1]),
      ['1', '2'],
    );
    assert.equal([moved.modelHash, moved.nIter, moved.hosts], [still.modelHash, still.nIter, 4]);
  });
}

/** Hosts that meet on a slow link each run a copy of the schedule. No other test has these threads. */
function trainReplicated(line: string) {
  link.delayMs = 2;
  return withHosts((hosts) => trainOn(hosts, line), [2, 1]);
}

const replicable = [5, 0, 1, 3, 8, 9, 10].map((i) => lines[i]!);

for (const line of some(replicable, 1)) {
  test(`copies of a schedule save and pause together: ${line.replace(/\/\S*\//g, '')}`, async () => {
    const still = await train(`${line} ${exact} --no-rebalance`);
    const checkpoint = `--checkpoint ${classes}.copies --checkpoint-interval 0.01s`;
    const moved = await trainReplicated(`${line} ${exact} --rebalance ${checkpoint}`);
    assert.ok(moved.moves.length > 0);
    assert.equal([moved.modelHash, moved.nIter], [still.modelHash, still.nIter]);
  });
}

const endedJobs = [
  `boosting ${classes} --n-estimators 40 --no-early-stopping --max-depth 2`,
  `mf ${files.ratings} --solver sgd --n-components 4 --max-iter 40`,
  `mf ${files.ratings} --solver als --n-components 4 --max-iter 40 --tol 0`,
  `lda ${texts} --n-components 8 --max-iter 40`,
  `medlda ${texts} --n-components 4 --max-iter 40 --samples 3`,
];

for (const [i, job] of some(endedJobs, 1).entries()) {
  test(`copies of a schedule end together, with a checkpoint, when any host is asked to: ${job.replace(/\/\S*\//g, '')}`, async () => {
    const line = `${job} ${exact} --no-rebalance`;
    const saving = `${line} --checkpoint ${classes}.ended-${i} --checkpoint-interval 1h`;
    const whole = await train(line);
    link.delayMs = 2;
    const stopped = await withNewCluster(
      [1, 1],
      (hosts) => {
        const onProgress = (iteration: number) => iteration === 2 && hosts[1]!.endEarly('SIGTERM');
        return trainOn(hosts, saving, moveTwice, undefined, onProgress);
      },
      openProxy,
      { isPatient: true },
    );
    assert.ok(stopped.stoppedEarly === 'SIGTERM' && stopped.nIter < 40, `${stopped.nIter}`);
    const listRounds = ({ events }: typeof whole) =>
      events.flatMap((event) =>
        event.kind === 'progress' ? (event.values['iteration'] ?? []) : [],
      );
    assert.is(new Set(listRounds(stopped)).size, listRounds(stopped).length, 'only rank 0 reports');
    const resumed = await trainReplicated(saving);
    assert.ok(listRounds(resumed)[0]! > 2);
    assert.is(resumed.modelHash, whole.modelHash);
  });
}

test('probes show how long a host takes to answer', async () => {
  link.delayMs = 10;
  const meanMs = await withHosts(async ([host]) => {
    let end = () => {};
    const take = probeHosts(host!.world, new Promise<void>((resolve) => (end = resolve)));
    let means = take();
    for (; means[1] === 0; means = take()) await sleep(20);
    end();
    return means;
  });
  assert.ok(meanMs[0] === 0 && meanMs[1]! >= link.delayMs, meanMs.join());
});

test('rebalancing repeats no epoch or message, even with checkpoints', async () => {
  const folder = `${classes}.state`;
  const still = await train(`${boosting} --no-rebalance`);
  const moved = await train(
    `${boosting} --rebalance --checkpoint ${folder} --checkpoint-interval 0.01s`,
  );
  const summarize = ({ events }: typeof still) =>
    events.flatMap((event): unknown[] =>
      event.kind === 'progress'
        ? [event.values['iteration']]
        : event.kind === 'facts' || event.kind === 'warning'
          ? [event.kind]
          : [],
    );
  assert.ok(moved.moves.length > 0);
  assert.equal(summarize(moved), summarize(still));
  assert.is(moved.modelHash, still.modelHash);
  assert.not(existsSync(folder));
});

test('models that are not bit-identical end with nearly the same objective', async () => {
  for (const line of [
    `lasso ${wide} --path 9`,
    `mlr ${classes} --solver sgd --max-iter 60 --staleness 2`,
  ]) {
    const still = await train(`${line} --partitions 16 --no-rebalance`);
    const moved = await train(`${line} --partitions 16 --rebalance`);
    assert.ok(moved.moves.length > 0, line);
    assert.ok(Math.abs(moved.objective / still.objective - 1) < 0.05, line);
  }
});

test('fm, which has a partition for each worker, splits them to move rows', async () => {
  const line = `fm ${classes} --max-iter 16 --batch-size 45`;
  const still = await train(`${line} --no-rebalance`);
  const moved = await train(`${line} --rebalance`);
  assert.equal(moved.moves[0]?.before, [8 / 24, 16 / 24]);
  assert.equal(moved.moves[0]?.shares, [1 / 24, 23 / 24]);
  assert.ok(moved.moves[0]!.iteration > 0, 'during the training');
  const listPasses = ({ events }: typeof still) =>
    events.flatMap((event) => (event.kind === 'progress' ? event.values['iteration']! : []));
  assert.equal(listPasses(moved), listPasses(still));
  // The staleness of reads varies with the machine's load, so the baseline is the median of three runs.
  const objectives = [still.objective];
  while (objectives.length < 3) objectives.push((await train(`${line} --no-rebalance`)).objective);
  const baseline = objectives.toSorted((a, b) => a - b)[1]!;
  assert.ok(Math.abs(moved.objective / baseline - 1) < 0.05, `${moved.objective} ${baseline}`);
  const stillInSync = await train(`${line} --consistency bsp --no-rebalance`);
  const movedInSync = await train(`${line} --consistency bsp --rebalance`);
  assert.ok(movedInSync.moves.length > 0);
  assert.is(movedInSync.objective, stillInSync.objective);
});

test('rebalancing is skipped if an input file has changed', async () => {
  const path = `${classes}.copy.csv`;
  copyFileSync(classes, path);
  const { moves } = await train(`${boosting.replace(classes, path)} --rebalance`, (situation) => {
    appendFileSync(path, '0,0,0,low\n');
    return moveTwice(situation);
  });
  assert.ok(statSync(path).size > statSync(classes).size, 'a move was proposed');
  assert.equal(moves, []);
});

test('--rebalance warns if it has no effect', async () => {
  const { events, moves } = await train(`${boosting} --rebalance --audit`);
  assert.equal(moves, []);
  assert.ok(
    events.some(
      (event) =>
        event.kind === 'warning' && formatMessage(event.text).includes('no effect with --audit'),
    ),
  );
});

test('a host that loads slowly loses rows before the training begins', async () => {
  const job = parseTrainJob(`${boosting} --rebalance`);
  const model = (await findModel('boosting')) as LooseModel;
  const load = async (host: Host) => {
    const speed = host.world.rank === 0 ? 100 : 1;
    const read = async ({ signal, onEvent }: JobHooks) => {
      for (let step = 1; !signal.aborted; step++) {
        assert.ok(step < 1000, 'the load is cancelled');
        onEvent({
          kind: 'load',
          bytesDone: step * speed,
          bytesTotal: 1000 * speed,
        });
        await sleep(20);
      }
      throw new SystemError('ERR_ABORTED', 'cancelled');
    };
    const hooks = { onEvent: () => undefined, signal: new AbortController().signal };
    const balancer = (await openBalancer({ job, model, host, hooks, world: host.world }))!;
    return balancer.repeat(async ({ shares }, own) => shares ?? balancer.load(own, read));
  };
  for (const shares of await withHosts((hosts) => Promise.all(hosts.map(load))))
    assert.equal(shares, [14, 2]);
});

// lda has no preliminary run that the move could fall into.
test('a stop request during rebalancing still produces a model', async () => {
  const { moves, nIter, stoppedEarly } = await train(
    `lda ${texts} --n-components 8 --max-iter 60 ${exact} --rebalance`,
    moveTwice,
    (host) => host.endEarly('SIGTERM'),
  );
  assert.equal([moves.length, stoppedEarly], [1, 'SIGTERM']);
  assert.ok(nIter <= moves[0]!.iteration + 1, `${nIter} passes`);
});

test.run();
