// Moves work away from slow hosts. A move restarts the job within its processes: the hosts read their new rows, repeat
// the model's preparation, and resume the paused run from its state in memory. Models take no part in it.
//
//   load ─▶ prepare ─▶ passes ─▶ model
//    ▲ │ cancel          │ pause
//    └─┴── new shares ◀──┘
import { canReloadJob } from '../read/load-partitions.ts';
import { hasPartitionPerWorker } from '../../models/core/parallel/partition-count.ts';
import { collective } from '../../base/collective.ts';
import { SystemError, toFault } from '../../base/errors.ts';
import { formatMessage, msg, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { findIndices, sumBy } from '../../base/lists.ts';
import { selectHosts } from '../../base/select-hosts.ts';
import { singleHostWorld, type World } from '../../base/world.ts';
import type { SizeEstimate } from '../../data/load/spill-policy.ts';
import type { Snapshot } from '../../engine/program/passes.ts';
import type { Host } from '../../engine/supervisor/host.ts';
import { listValidationFiles } from '../read/job-files.ts';
import { asThreadedHost } from '../host/job-host.ts';
import { runOnRankZero } from '../host/rank-zero.ts';
import type { JobHooks, TrainDone, TrainJob } from '../job.ts';
import { computeMemoryBudget, estimatedShare, textExpansion } from '../memory/budget.ts';
import {
  computeParallelism,
  estimateLocalShare,
  estimateMemory,
  type Training,
} from '../memory/estimate.ts';
import type { LoadedTraining } from '../save/train-result.ts';
import { describeMove } from './event.ts';
import { recordFileVersions } from './file-versions.ts';
import { allGatherInBackground, listShares, Monitor } from './monitor.ts';
import { chooseMove, type Move } from './policy.ts';
import { estimateFromLoad, ProgressMeter } from './progress.ts';
import { watchRun } from './watch-run.ts';

type Job = Training & { readonly job: TrainJob };
/** `comparesLoads`: the hosts load under equal conditions, so that loading shows their speeds. */
type Terms = Readonly<Record<'mayMove' | 'comparesLoads', boolean>>;
type Context = Job & {
  readonly host: Host;
  readonly files: Awaited<ReturnType<typeof recordFileVersions>>;
  /** What the other hosts allow. It is gathered in the background, so that loading need not wait for it. */
  readonly terms: Promise<Terms>;
};

/** The policy assumes this many partitions for each worker while the data is loading, or if a move may split them. */
const assumedPartitions = 8;

export class Balancer {
  readonly #context: Context;
  readonly #monitor: Monitor;
  readonly #mark: number;
  readonly #budgetBytes: number;
  readonly #startMs = performance.now();
  #attemptStartMs = this.#startMs;
  #world: World;
  /** The states of paused runs, by program and number. */
  readonly #states = new Map<string, Snapshot>();
  /** Set while an attempt unwinds. `state`: of the paused run, if the training has begun. */
  #pending: { readonly move: Move; readonly state?: Snapshot } | undefined;
  #loadedMs: number | undefined;
  readonly #printed = new Set<string>();

  constructor(context: Context) {
    const { host, job, world, hooks, files } = context;
    this.#context = context;
    this.#world = world;
    this.#mark = host.arena.mark();
    this.#budgetBytes = estimatedShare * computeMemoryBudget(host, job).budgetBytes;
    this.#monitor = new Monitor({
      policy: chooseMove,
      intervalMs: limits.speedSampleMs * Math.ceil(world.size / 16),
      canReload: async () => (await files.findChanged()) === undefined,
      ...hooks.rebalancing,
    });
  }

  /** Calls `attempt` again after each move. Its hooks drop the messages that an earlier attempt has printed. */
  async repeat(attempt: (world: World, hooks: JobHooks) => Promise<TrainDone>): Promise<TrainDone> {
    const { host, hooks } = this.#context;
    const earlier = new Set(this.#printed);
    const onEvent: JobHooks['onEvent'] = (event) => {
      if (event.kind === 'warning' || (event.kind === 'facts' && !event.transient)) {
        const text = formatMessage(event.text);
        if (earlier.has(text)) return;
        this.#printed.add(text);
      }
      hooks.onEvent(event);
    };
    try {
      return await attempt(this.#world, { ...hooks, onEvent });
    } catch (thrown) {
      if (
        this.#pending === undefined ||
        toFault(thrown).code !== 'ERR_ABORTED' ||
        hooks.signal.aborted
      )
        throw thrown;
    }
    const { move, state } = this.#pending;
    const partitions = state && { partitions: state.partitions };
    const world = { ...this.#world, shares: move.shares, ...partitions };
    if (world.rank === 0) hooks.onEvent(describeMove(move, state, world.joinedRanks));
    this.#pending = undefined;
    this.#monitor.noteMove();
    this.#attemptStartMs = performance.now();
    host.arena.release(this.#mark);
    const ranks = findIndices(move.shares, (share) => share > 0);
    const again = () => this.repeat(attempt);
    this.#world = world;
    if (ranks.length === world.size) return again();
    const members =
      ranks.length > 1 && ranks.includes(world.rank) ? selectHosts(world, ranks) : undefined;
    this.#world = members ?? { ...singleHostWorld(host.threads), ...partitions };
    return runOnRankZero(host, { world: { ...world }, hooks, members }, again);
  }

  #estimateBytes(sizes: SizeEstimate): number {
    const training = { ...this.#context, world: this.#world };
    const local = estimateLocalShare(training, sizes);
    return estimateMemory(training.model, training.job.options, local, computeParallelism(training))
      .inMemory;
  }

  /** Reads the data of an attempt. @throws ERR_ABORTED for a move; ERR_DATA if a file has changed under a paused run */
  async load<Data>(hooks: JobHooks, read: (hooks: JobHooks) => Promise<Data>): Promise<Data> {
    const { files } = this.#context;
    if (this.#states.size === 0)
      return this.#world.shares ? read(hooks) : this.#watchLoad(hooks, read);
    const data = await read({ ...hooks, onEvent: () => undefined });
    await collective(this.#world, 'file versions', async () => {
      const path = await files.findChanged();
      if (path === undefined) return;
      const rule = `${path}: the file changed while rows were moving between hosts`;
      throw new SystemError('ERR_DATA', msg`${rule}\ntrain on a copy, or pass --no-rebalance`);
    });
    return data;
  }

  async #watchLoad<Data>(hooks: JobHooks, read: (hooks: JobHooks) => Promise<Data>): Promise<Data> {
    const world = this.#world;
    const partitions =
      this.#context.job.partitions ?? world.partitions ?? assumedPartitions * sumBy(world.threads);
    const rounds = Math.ceil(
      listShares(world, partitions)[world.rank]! / world.threads[world.rank]!,
    );
    const [meter, controller] = [new ProgressMeter(), new AbortController()];
    const cancel = () => controller.abort();
    if (hooks.signal.aborted) cancel();
    hooks.signal.addEventListener('abort', cancel);
    let [textBytes, neededBytes] = [1, 0];
    const ended = read({
      ...hooks,
      signal: controller.signal,
      onSizes: (sizes) => (neededBytes = this.#estimateBytes(sizes)),
      onEvent(event) {
        if (event.kind === 'load' && event.bytesDone > 0) {
          textBytes = Math.max(textBytes, event.bytesTotal);
          meter.add({ done: event.bytesDone, total: event.bytesTotal, atMs: performance.now() });
        }
        hooks.onEvent(event);
      },
    });
    const sample = () => {
      const costMs = performance.now() - this.#startMs;
      const headroom = this.#budgetBytes / (neededBytes || textExpansion * textBytes);
      return {
        busyMs: rounds * meter.takePace(),
        headroom,
        costMs,
        remainingMs: estimateFromLoad(meter, costMs),
      };
    };
    const onProposal = (isWorthwhile: boolean) => isWorthwhile && cancel();
    const activity = { world, partitions, ended, isRelative: true, sample, onProposal } as const;
    const watched = this.#context.terms.then(({ mayMove, comparesLoads }) =>
      mayMove && comparesLoads ? this.#monitor.watch(activity) : undefined,
    );
    // The load reports a lost host.
    const proposed = watched.catch(() => undefined);
    try {
      return (await Promise.all([ended, proposed]))[0];
    } catch (thrown) {
      const move = controller.signal.aborted && !hooks.signal.aborted ? await watched : undefined;
      this.#pending = move && { move };
      throw thrown;
    } finally {
      hooks.signal.removeEventListener('abort', cancel);
    }
  }

  /** The state of a paused run. It no longer fits if a signal has cut short one of the repeated runs before it. */
  async #findState(key: string): Promise<Snapshot | undefined> {
    if (!this.#states.has(key)) return undefined;
    const [wasCut] = await this.#monitor.allGather(
      this.#world,
      this.#context.host.endedBy !== undefined,
    );
    return wasCut ? undefined : this.#states.get(key);
  }

  /** Makes the runs of a training movable. */
  attach(loaded: LoadedTraining): LoadedTraining {
    const { host, terms } = this.#context;
    const { world, job, data, test } = loaded;
    if (world.size === 1 && this.#states.size === 0) return loaded;
    const neededBytes = data.kind === 'samples' ? this.#estimateBytes(data) : 1;
    const measureHeadroom = () =>
      (data.spill ?? test?.spill)
        ? 0
        : this.#budgetBytes / Math.max(neededBytes, host.arena.mark() - this.#mark);
    const context = {
      host,
      world,
      job,
      monitor: this.#monitor,
      startMs: this.#startMs,
      measureHeadroom,
      mayLeaveOut: loaded.model.rebalancing === 'portable' && job.partitions === undefined,
    };
    const counts = new Map<string, number>();
    // A run with stale reads would end differently if it were repeated, so nothing moves after one.
    let [costMs, wasStale, isRepeatable] = [0, false, true];
    const runProgram: Host['run'] = async (program, request, hooks) => {
      const isNew = request.goesOn !== true;
      if (isNew && wasStale) isRepeatable = false;
      const hasPasses = program.canStopEarly ?? program.passClocks !== undefined;
      if (request.local === true || !hasPasses || !isRepeatable || !(await terms).mayMove)
        return host.run(program, request, hooks);
      if (isNew) {
        counts.set(program.name, (counts.get(program.name) ?? 0) + 1);
        costMs = performance.now() - this.#attemptStartMs;
      }
      const key = `${program.name} ${counts.get(program.name)}`;
      const resume = isNew ? await this.#findState(key) : undefined;
      const resumed = resume ? { ...request, resume, goesOn: true } : request;
      if (world.size === 1) return host.run(program, resumed, hooks);
      const workers = sumBy(world.threads);
      const splits =
        hasPartitionPerWorker(loaded.model, job) && !world.shares && request.partitions <= workers;
      const partitions = splits ? assumedPartitions * workers : request.partitions;
      const { result, pause } = await watchRun(
        { ...context, costMs, partitions },
        program,
        resumed,
        hooks,
      );
      wasStale = !result.plan.scheduled && !result.plan.lockStep;
      if (pause === undefined) return result;
      this.#states.set(key, pause.state);
      this.#pending = pause;
      throw new SystemError('ERR_ABORTED', 'the run was paused to move partitions');
    };
    const isReloaded = this.#loadedMs !== undefined;
    return {
      ...loaded,
      runProgram,
      isReloaded,
      loadedMs: (this.#loadedMs ??= loaded.loadedMs),
    };
  }
}

/** Undefined if the job's partitions stay where they are. All hosts must call this. */
export async function openBalancer(training: Job): Promise<Balancer | undefined> {
  const { job, model, world, hooks } = training;
  const host = await asThreadedHost(training.host);
  const isExact = model.rebalancing === 'exact' || model.rebalancing === 'portable';
  // Hosts that compete for cores already take over each other's idle time.
  const isEnabled = job.rebalance ?? (isExact && world.sharesCores !== true);
  if (host === undefined || !isEnabled) return undefined;
  const warn = (obstacle: string | Message) => {
    if (job.rebalance && world.rank === 0)
      hooks.onEvent({ kind: 'warning', text: msg`--rebalance has no effect with ${obstacle}` });
  };
  if (!model.rebalancing) return void warn(model.name);
  if (!(await canReloadJob(training))) return void warn('piped input');
  const files = await recordFileVersions([
    ...job.data,
    ...job.test,
    ...listValidationFiles(job.options),
  ]);
  const option = (['record', 'spill', 'audit'] as const).find((name) => job[name]);
  const own = { option, loaders: files.areLocal ? host.loaders : 0 };
  const agree = (all: readonly (typeof own)[]): Terms => {
    const conflict = all.find((other) => other.option)?.option;
    if (conflict) warn(msg`--${conflict}`);
    return {
      mayMove: !conflict,
      comparesLoads: all.every(({ loaders }) => loaders > 0 && loaders === own.loaders),
    };
  };
  // Loading reports a lost host.
  const terms = allGatherInBackground(world, 'rebalancing', own).then(agree, () => ({
    mayMove: false,
    comparesLoads: false,
  }));
  return new Balancer({ ...training, host, files, terms });
}
