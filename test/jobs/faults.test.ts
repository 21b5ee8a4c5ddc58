// Fault injection: at a random moment a process is killed or paused, the network is partitioned, or the disk fills
// up. The run resumes with other host and thread counts, repeats no checkpointed work, and produces the same model.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  built,
  isGone,
  lastEvent,
  packageFolder,
  perpetuum,
  startScript,
  withFolder,
  type ProcessResult,
} from '../helpers/command.ts';
import { listChildProcesses } from '../../src/tools/report/run-command.ts';
import { fuzzAsync } from '../helpers/fuzz.ts';
import { createTestPrng } from '../helpers/lab.ts';
import {
  whyNoIsolatedMachine,
  withIsolatedMachine,
  type IsolatedMachine,
} from '../helpers/isolated-machine.ts';

const [digits, a9a, sotu] = ['digits.csv.gz', 'a9a.gz', 'sotu.tsv.gz'].map((name) =>
  join(packageFolder, 'examples/data', name),
);

/** Trainings that last some seconds. If the result depends on partitions, their number is given. */
const lines = [
  `boosting ${digits} --n-estimators 30 --early-stopping=auto --partitions 8`,
  `kmeans ${digits} --n-clusters 30 --n-init 8`,
  `lasso ${digits} --path 100 --tol 1e-9`,
  `random-forest ${digits} --n-estimators 500`,
  `mf ratings.csv --n-components 16 --max-iter 400`,
  `nmf ${digits} --n-components 10 --tol 0 --max-iter 300`,
  `svm ${digits} --tol 1e-6 --partitions 8`,
  `mlr ${digits} --solver sgd --max-iter 150`,
  `lda ${sotu} --n-components 20 --max-iter 20 --partitions 8`,
  `medlda texts.tsv --n-components 8 --max-iter 300 --partitions 8`,
  `sparse-coding ${digits} --n-components 20 --tol 0 --max-iter 60`,
  `mf ratings.csv --solver als --n-components 8 --max-iter 150 --tol 0`,
  `dml ${digits} --n-components 4 --tol 0 --max-iter 300`,
  `mlr ${digits} --lambda 1e-5 --tol 1e-9 --method descent --partitions 8`,
  `logistic ${a9a} --lambda 1e-6 --tol 1e-12 --partitions 8`,
  `svr ${digits} --tol 1e-7 --partitions 8`,
  `pca ${digits} --n-components 8 --tol 0`,
];
/** On another number of hosts it learns something else: it goes on with as many as before. Smaller networks train on rank 0 alone. */
const settled = [`dnn ${digits} --hidden-layer-sizes 1100,1024 --max-iter 8`];

type ClusterShape = { readonly hosts: number; readonly threads: number };

const buildCommand = (line: string, { hosts, threads }: ClusterShape): readonly string[] => {
  const train = ['train', ...line.split(' '), '--consistency', 'bsp', '--json'];
  const own = [...train, '--threads', `${threads}`];
  return hosts === 1 ? own : ['launch', '--local', `${hosts}`, '--', ...own];
};

function putData(folder: string): void {
  const prng = createTestPrng(7);
  const words = ['river', 'bridge', 'boat', 'market', 'price', 'bank'];
  const texts = Array.from({ length: 400 }, (_, i) => {
    const text = Array.from({ length: 30 }, () => words[prng.below(3) + 3 * (i % 2)]);
    return `${i % 2 === 0 ? 'water' : 'money'}\t${text.join(' ')}`;
  });
  writeFileSync(join(folder, 'texts.tsv'), `label\ttext\n${texts.join('\n')}\n`);
  const rows = Array.from({ length: 40_000 }, (_, i) => {
    return `u${i % 800},i${prng.below(400)},${1 + prng.below(5)}`;
  });
  writeFileSync(join(folder, 'ratings.csv'), `user,item,rating\n${rows.join('\n')}\n`);
}

/** A training without a fault: the hash of its model, its last reported clock, and how long it takes. */
type ReferenceRun = { readonly hash: unknown; readonly clock: number; readonly ms: number };
const known = new Map<string, Promise<ReferenceRun>>();
const runReference = (line: string, hosts: number) => {
  const name = `${hosts} ${line}`;
  const found = known.get(name) ?? train(line, hosts);
  known.set(name, found);
  return found;
};
const train = (line: string, hosts: number) =>
  withFolder(async (folder): Promise<ReferenceRun> => {
    putData(folder);
    const end = await perpetuum(buildCommand(line, { hosts, threads: 2 }), folder);
    const done = lastEvent(end);
    const { train: seconds } = done['seconds'] as { readonly train: number };
    return { hash: done['modelHash'], clock: findLastClock(end.out), ms: seconds * 1000 };
  });

/** The last clock that the events of a training name. */
const findLastClock = (out: string): number =>
  Number([...out.matchAll(/^{"event":"clock","clock":(\d+)/gm)].at(-1)?.[1] ?? 0);

const hasState = (folder: string): boolean =>
  existsSync(join(folder, 'state')) &&
  readdirSync(join(folder, 'state')).some((name) => name.endsWith('.state'));
const hasModel = (folder: string): boolean => existsSync(join(folder, 'model', 'model.json'));

const kinds = ['kill', 'kill', 'stop', 'cut', 'full'] as const;

type Case = {
  readonly line: string;
  readonly begins: ClusterShape;
  readonly goesOn: ClusterShape;
  readonly kind: (typeof kinds)[number];
  /** `parent`: the guardian or launcher. */
  readonly victim: 'host' | 'parent';
  /** Share of the training that is over when the fault comes; 1: while it ends. */
  readonly share: number;
  /** The share is one of time, so that the fault may come before the first pass. */
  readonly isEarly: boolean;
  /** Time from the clock of the share to the fault. */
  readonly delayMs: number;
  /** Duration of a fault that passes. */
  readonly lastsMs: number;
};

function drawCase(seed: number): Case {
  const prng = createTestPrng(seed);
  const turn = (seed - 1) % (lines.length + settled.length);
  const drawClusterShape = (hosts = 1 + prng.below(4)): ClusterShape => {
    return { hosts, threads: hosts === 1 ? 1 + prng.below(3) : 1 };
  };
  const begins = drawClusterShape();
  return {
    line: [...lines, ...settled][turn]!,
    begins,
    goesOn: drawClusterShape(turn < lines.length ? undefined : begins.hosts),
    kind: kinds[prng.below(kinds.length)]!,
    victim: prng.below(3) === 0 ? 'parent' : 'host',
    share: prng.below(4) === 0 ? 1 : prng.uniform(),
    isEarly: prng.below(5) === 0,
    delayMs: 300 * prng.uniform(),
    lastsMs: 5000 + 55_000 * prng.uniform() ** 3,
  };
}

/** Where a training runs: on this machine, or on one whose links and disk can fail. */
type TrainingSite = Pick<IsolatedMachine, 'folder' | 'within'> & Partial<IsolatedMachine>;

function signal(pid: number, name: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void {
  try {
    process.kill(pid, name);
  } catch {
    // It has ended, or was given up and killed.
  }
}

/** Starts a fault; the returned function ends it. */
function strike({ kind }: Case, { cut, fill, heal }: TrainingSite, victim: number): () => void {
  if (kind === 'cut') cut?.();
  else if (kind === 'full') fill?.();
  else signal(victim, kind === 'kill' ? 'SIGKILL' : 'SIGSTOP');
  return () => (kind === 'stop' ? signal(victim, 'SIGCONT') : heal?.());
}

/** Starts a training, which meets its fault; how that ended. */
async function meetFault(
  own: Case,
  place: TrainingSite,
  whole: ReferenceRun,
): Promise<ProcessResult> {
  const { folder, within } = place;
  const saving = ['--out', 'model', '--checkpoint', 'state', '--checkpoint-interval', '0.1s'];
  const words = [...buildCommand(own.line, own.begins), ...saving];
  const { child, ended } = startScript(built('cli.js'), words, folder, within);
  let [out, over, isRepeated] = ['', false, false];
  void ended.then(() => (over = true));
  child.stdout?.on('data', (text: Buffer) => {
    out += text.toString();
    isRepeated ||= text.includes('"event":"restart"') && hasModel(folder);
  });
  const isDue = () => findLastClock(out) >= own.share * whole.clock;
  while (!own.isEarly && !over && !isDue()) await sleep(10);
  // On a fast machine, the whole delay would outlast the rest of the training.
  const delayMsMax = own.share < 1 ? ((1 - own.share) * whole.ms) / 2 : Infinity;
  const wait = own.isEarly ? own.share * whole.ms : Math.min(own.delayMs, delayMsMax);
  await Promise.race([ended, sleep(wait)]);
  const hosts = listChildProcesses(child.pid!);
  const host = hosts[Math.min(hosts.length - 1, Math.floor(own.share * hosts.length))];
  const victim = own.victim === 'parent' ? child.pid : host;
  if (!over) {
    const pass = strike(own, place, victim ?? child.pid!);
    await Promise.race([ended, sleep(own.lastsMs, undefined, { ref: false })]);
    pass();
  }
  const end = await ended;
  // Hosts end by themselves when their parent is gone.
  assert.ok((await Promise.all(hosts.map(isGone))).every(Boolean), 'no process is left');
  assert.not(isRepeated, `a saved model is not trained again: ${end.err}`);
  return end;
}

async function check(own: Case, place: TrainingSite): Promise<void> {
  const { line, begins, goesOn } = own;
  const { folder, within } = place;
  const whole = await runReference(line, settled.includes(line) ? begins.hosts : 1);
  putData(folder);
  let end = await meetFault(own, place, whole);
  // If the launcher was killed, the test looks for the model before it repeats the command. Without hosts, a kill meets
  // the launcher.
  const isDone = end.code === null && hasModel(folder);
  if (end.code !== 0 && !isDone) {
    assert.not(hasModel(folder), `a saved model is a success: ${end.err}`);
    const words = [...buildCommand(line, goesOn), '--out', 'model', '--checkpoint', 'state'];
    end = await startScript(built('cli.js'), words, folder, within).ended;
  }
  assert.ok(isDone || end.code === 0, end.err);
  const card = JSON.parse(readFileSync(join(folder, 'model', 'model.json'), 'utf8')) as object;
  assert.is((card as { modelHash?: unknown }).modelHash, whole.hash, end.err);
  if (!isDone) assert.not(hasState(folder), 'a finished training leaves no states');
}

const reason = whyNoIsolatedMachine();
if (reason !== undefined) process.stdout.write(`SKIPPED cut links and full disks: ${reason}\n`);

async function checkSeed(seed: number): Promise<void> {
  const own = drawCase(seed);
  const { begins, goesOn, kind, victim, line, lastsMs, share } = own;
  const needsOwn = kind === 'cut' || kind === 'full';
  if (needsOwn && reason !== undefined) return;
  const seconds = kind === 'kill' ? '' : ` for ${Math.round(lastsMs / 1000)} s`;
  const what = `${kind}${needsOwn ? '' : ` of a ${victim}`}${seconds} at ${Math.round(100 * share)}%`;
  const casts = [begins, goesOn].map(({ hosts, threads }) => `${hosts} × ${threads}`);
  const [model, , ...rest] = line.split(' ');
  process.stdout.write(
    `fault ${seed}: ${what}, ${casts.join(', then ')}: ${[model, ...rest].join(' ')}\n`,
  );
  if (needsOwn) await withIsolatedMachine((machine) => check(own, machine));
  else await withFolder((folder) => check(own, { folder, within: [] }));
}

test('a training recovers from a random fault, and produces the same model', async () => {
  // A training mostly waits for its fault to pass, or for a host to be given up.
  await fuzzAsync({ seeds: 2, seconds: 90, concurrency: 3 }, checkSeed);
});

test.run();
