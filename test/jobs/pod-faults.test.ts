// A Kubernetes Job ends with the same model after any fault, at any time. Its pods are containers with the manifest's
// command line and restart rules; states and model are saved in parts, in a shared folder or in a bucket.
// Each Job meets four faults.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { attempt } from '../../src/base/attempt.ts';
import type { ModelCard } from '../../src/models/store/card.ts';
import { listChildProcesses } from '../../src/tools/report/run-command.ts';
import { withFolder } from '../helpers/command.ts';
import { fuzzAsync } from '../helpers/fuzz.ts';
import { createBucketVariables, serveFiles, type FileServer } from '../helpers/file-server.ts';
import { canRunPods, startJob, type RunningJob } from '../helpers/job-controller.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { longTest } from '../helpers/long.ts';

const lines = [
  'mf ratings.csv --n-components 8 --max-iter 5',
  'lda texts.txt --n-components 8 --max-iter 5',
];

function writeData(folder: string): void {
  const prng = createTestPrng(7);
  const rows = Array.from(
    { length: 2000 },
    (_, i) => `${i % 200},${prng.below(100)},${1 + prng.below(5)}`,
  );
  writeFileSync(join(folder, 'ratings.csv'), `user,item,rating\n${rows.join('\n')}\n`);
  const drawWord = () => `word${String.fromCharCode(97 + prng.below(20), 97 + prng.below(20))}`;
  const texts = Array.from({ length: 200 }, () => Array.from({ length: 30 }, drawWord).join(' '));
  writeFileSync(join(folder, 'texts.txt'), `${texts.join('\n')}\n`);
}

/** Where states and model are saved. */
type Storage = {
  readonly prefix: string;
  readonly server?: FileServer;
  list(name: 'state' | 'model'): readonly string[];
  read(path: string): Uint8Array;
};

const openFolder = (folder: string): Storage => ({
  prefix: '',
  list: (name) => attempt(() => readdirSync(join(folder, name))) ?? [],
  read: (path) => readFileSync(join(folder, path)),
});

const openBucket = (server: FileServer): Storage => ({
  prefix: 's3://bucket/',
  server,
  list: (name) =>
    [...server.files.keys()].flatMap((path) => path.split(`/bucket/${name}/`).slice(1)),
  read: (path) => server.files.get(`/bucket/${path}`)!,
});

/** The files that have appeared since the last fault, and whether a pod has succeeded. */
type Progress = {
  readonly states: readonly string[];
  readonly model: readonly string[];
  readonly hasSucceeded: boolean;
};

/** When a fault strikes, in the order of a training. */
const moments = {
  'at the start': () => true,
  'during a checkpoint': ({ states }) => states.some((name) => name.includes('.parts')),
  'after a checkpoint': ({ states }) => states.some((name) => name.endsWith('.state')),
  'during the final save': ({ model }) => model.some((name) => name.startsWith('weights')),
  'when the model is saved': ({ model }) => model.includes('model.json'),
  'when a pod has succeeded': ({ hasSucceeded }) => hasSucceeded,
} satisfies Record<string, (progress: Progress) => boolean>;

const podFaults = [
  'lost pod',
  'lost pod',
  'killed host',
  'eviction',
  'freeze',
  'all pods lost',
] as const;
const bucketFaults = ['bucket outage', 'bucket errors'] as const;

function drawCase(seed: number) {
  const prng = createTestPrng(seed);
  const pick = <const T>(items: readonly T[]) => items[prng.below(items.length)]!;
  const isBucket = seed % 2 === 0;
  const hosts = pick([2, 2, 2, 3]);
  const drawFault = (moment: keyof typeof moments) => {
    const isLast = moment === 'when a pod has succeeded';
    return {
      moment,
      kind: isLast ? 'lost pod' : pick([...podFaults, ...(isBucket ? bucketFaults : [])]),
      victim: isLast ? 0 : prng.below(hosts),
      delayMs: prng.uniform() * (moment === 'at the start' ? 800 : 10),
      /** Some freezes outlast the timeout after which a peer counts as lost. */
      lastsMs: pick([2000, 16_000]),
    };
  };
  const planned = [
    drawFault(pick(['at the start', 'during a checkpoint'])),
    drawFault(pick(['during a checkpoint', 'after a checkpoint'])),
    drawFault(pick(['after a checkpoint', 'during the final save', 'during the final save'])),
    drawFault(pick(['when the model is saved', 'when a pod has succeeded'])),
  ];
  const extra: readonly string[] = pick([[], ['--fresh'], ['--log', 'log']]);
  return { isBucket, hosts, line: pick(lines), extra, planned };
}

type Case = ReturnType<typeof drawCase>;
type Fault = Case['planned'][number];

const signal = (pid: number | undefined, name: NodeJS.Signals) =>
  pid !== undefined && attempt(() => process.kill(pid, name));

async function disturbBucket({ kind }: Fault, server: FileServer): Promise<void> {
  if (kind === 'bucket outage') await server.close();
  server.fault = (_, response, count) => {
    const [status, code] = count % 2 === 0 ? [503, 'SlowDown'] : [400, 'RequestTimeout'];
    if (count % 3 === 0) response.destroy();
    else response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
    return true;
  };
  await sleep(2000);
  server.fault = undefined;
  if (kind === 'bucket outage') await server.reopen();
}

/** Resolves to false if the fault came too late: its victim had ended. */
async function strike(fault: Fault, { server }: Storage, { pods }: RunningJob): Promise<boolean> {
  const pod = pods[fault.victim]!;
  if (pod.code !== undefined) return false;
  const [monitor] = attempt(() => listChildProcesses(pod.child.pid!)) ?? [];
  const [host] = (monitor && attempt(() => listChildProcesses(monitor))) || [];
  switch (fault.kind) {
    case 'lost pod':
      return pod.child.kill('SIGKILL');
    case 'all pods lost':
      return pods.map(({ child }) => child.kill('SIGKILL')).includes(true);
    case 'killed host':
      return signal(host, 'SIGKILL') || pod.child.kill('SIGKILL');
    case 'eviction':
      pod.isEvicted = true;
      return signal(monitor, 'SIGTERM') || pod.child.kill('SIGKILL');
    case 'freeze':
      for (const pid of [monitor, host]) signal(pid, 'SIGSTOP');
      await sleep(fault.lastsMs);
      for (const pid of [monitor, host]) signal(pid, 'SIGCONT');
      return monitor !== undefined;
    case 'bucket outage':
    case 'bucket errors':
      return disturbBucket(fault, server!).then(() => true);
  }
}

/** Checks that the card's parts are whole, and returns the model's hash. */
function readModelHash({ read }: Storage): string {
  const card = JSON.parse(Buffer.from(read('model/model.json')).toString()) as ModelCard;
  assert.is(card.training['stoppedEarly'], undefined);
  assert.ok(card.parts !== undefined && card.parts.length > 1, 'the model is in parts');
  const hash = createHash('sha256').update(card.modelHash);
  for (const { file } of card.parts) hash.update(read(`model/${file}`));
  return hash.digest('hex');
}

const start = (
  { line, hosts, extra }: Pick<Case, 'line' | 'hosts' | 'extra'>,
  folder: string,
  { prefix, server }: Storage,
) => {
  writeData(folder);
  const saving = `--out ${prefix}model --checkpoint ${prefix}state --checkpoint-interval 0.001s`;
  const words = `train ${line} --consistency bsp --partitions 6 ${saving}`.split(' ');
  const variables = server ? createBucketVariables(server.url) : {};
  return startJob({ line: [...words, ...extra], hosts, folder, variables });
};

const references = new Map<string, Promise<string>>();

/** The hash of the model of a Job without faults. */
function trainReference({ line, hosts }: Pick<Case, 'line' | 'hosts'>): Promise<string> {
  const train = async (folder: string) => {
    const job = await start({ line, hosts, extra: [] }, folder, openFolder(folder));
    assert.is(await job.ended, 'Complete', job.readLog());
    assert.not.match(job.readLog(), 'cannot be written');
    return readModelHash(openFolder(folder));
  };
  const key = `${hosts} ${line}`;
  if (!references.has(key)) references.set(key, withFolder(train));
  return references.get(key)!;
}

const totals = { jobs: 0, faults: 0, resumes: 0, endsAfterSave: 0 };

/** Strikes each fault at its moment, once its victim runs. Returns the number of those that came in time. */
async function strikeAll({ planned }: Case, storage: Storage, job: RunningJob): Promise<number> {
  let [isOver, struck] = [false, 0];
  void job.ended.then(() => (isOver = true));
  for (const fault of planned) {
    const known = new Set([...storage.list('state'), ...storage.list('model')]);
    const listNew = (name: 'state' | 'model') =>
      storage.list(name).filter((file) => !known.has(file));
    const isDue = () => {
      const hasSucceeded = job.pods.some(({ code }) => code === 0);
      const progress = { states: listNew('state'), model: listNew('model'), hasSucceeded };
      return (
        job.pods[fault.victim]!.code === undefined &&
        (hasSucceeded || moments[fault.moment](progress))
      );
    };
    while (!isOver && !isDue()) await sleep(10);
    await sleep(fault.delayMs);
    struck += Number(await strike(fault, storage, job));
  }
  return struck;
}

async function check(drawn: Case, folder: string, storage: Storage): Promise<void> {
  const expected = await trainReference(drawn);
  const job = await start(drawn, folder, storage);
  const struck = await strikeAll(drawn, storage, job);
  const outcome = await job.ended;
  const log = job.readLog();
  assert.is(outcome, 'Complete', log);
  assert.is(readModelHash(storage), expected, log);
  assert.equal(
    storage.list('state').filter((name) => /\.(state|parts)/.test(name)),
    [],
    log,
  );
  if (drawn.extra.includes('--log')) assert.ok(existsSync(join(folder, 'log', 'run.json')), log);
  totals.jobs += 1;
  totals.faults += struck;
  totals.resumes += log.split('resuming ').length - 1;
  totals.endsAfterSave += Number(log.includes('has already saved'));
  process.stdout.write(`passed so far: ${JSON.stringify(totals)}\n`);
}

async function checkInBucket(drawn: Case, folder: string): Promise<void> {
  const server = await serveFiles();
  await check(drawn, folder, openBucket(server)).finally(() => server.close());
}

const canRun = canRunPods();
if (!canRun) process.stdout.write('SKIPPED faults of pods: unshare makes no namespaces here\n');

async function checkSeed(seed: number): Promise<void> {
  const drawn = drawCase(seed);
  const { hosts, isBucket, line, extra, planned } = drawn;
  const where = `${[line, ...extra].join(' ')}, ${hosts} pods, in a ${isBucket ? 'bucket' : 'folder'}`;
  const what = planned.map(({ kind, victim, moment }) => `${kind} (${victim}) ${moment}`);
  const run = (folder: string) =>
    isBucket ? checkInBucket(drawn, folder) : check(drawn, folder, openFolder(folder));
  process.stdout.write(`Job ${seed}: ${where}: ${what.join(', ')}\n`);
  await withFolder(run);
}

longTest('pods: a Job recovers from random faults, and produces the same model', async () => {
  // Consecutive seeds alternate between a folder and a bucket.
  if (canRun) await fuzzAsync({ seeds: 2, seconds: 45, concurrency: 2 }, checkSeed);
});

test('pods: a fault-free Job saves sharded checkpoints and a sharded model', async () => {
  if (canRun) await trainReference({ line: lines[0]!, hosts: 2 });
});

test.run();
