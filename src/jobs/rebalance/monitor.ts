// While the hosts load or train, their main threads exchange samples a few times a second, and apply the policy.
//
//   wait ─▶ all-gather samples ─▶ policy ─▶ a new move? all-gather: are the files unchanged? ─▶ onProposal
import { limits } from '../../base/limits.ts';
import { maxBy, upTo } from '../../base/lists.ts';
import { hostPartitionRange, type World } from '../../base/world.ts';
import { mergePeriods, type chooseMove, type Move, type Period } from './policy.ts';

/** Only rank 0 knows the overhead and the round trips. */
type Sample = Pick<Period, 'overheadMs' | 'roundTripsMs'> & {
  /** Computing time since the last sample; 0 without progress. */
  readonly busyMs: number;
  /** The factor by which this host's rows may grow. Below 1, they do not fit in its memory. */
  readonly headroom: number;
  readonly remainingMs: number;
  readonly costMs: number;
};

export type Activity = {
  readonly world: World;
  readonly partitions: number;
  /** Resolves when the activity has ended on this host. */
  readonly ended: Promise<unknown>;
  /** True if `busyMs` only compares the hosts, of which the slowest never waits. */
  readonly isRelative?: true;
  sample(): Sample;
  /** Called when a move becomes worthwhile, and when it no longer is. */
  onProposal(isWorthwhile: boolean): void;
};

export type MonitorOptions = {
  readonly policy: typeof chooseMove;
  readonly intervalMs: number;
  /** True if this host can read the same data again. */
  canReload(): Promise<boolean>;
};

export const listShares = (world: World, partitions: number): readonly number[] =>
  upTo(world.size).map((rank) => {
    const { first, last } = hostPartitionRange(world, partitions, rank);
    return last - first;
  });

/** Not a `collective`, since those of the job run at the same time. */
export async function allGatherInBackground<T>(
  world: World,
  name: string,
  value: T,
): Promise<readonly T[]> {
  const bytes = new TextEncoder().encode(JSON.stringify(value));
  const all = await world.allGather(name, bytes, { isBackground: true });
  return all.map((part, rank) =>
    rank === world.rank ? value : (JSON.parse(new TextDecoder().decode(part)) as T),
  );
}

export class Monitor {
  readonly #options: MonitorOptions;
  #periods: Period[] = [];
  #moves = 0;
  #round = 0;
  #canReload = true;

  constructor(options: MonitorOptions) {
    this.#options = options;
  }

  allGather<T>(world: World, value: T): Promise<readonly T[]> {
    return allGatherInBackground(world, `speeds ${this.#round++}`, value);
  }

  noteMove(): void {
    this.#periods = [];
    this.#moves += 1;
  }

  #addPeriod(period: Period, { isRelative }: Activity): void {
    const { ms, busyMs } = period;
    const scale = isRelative ? ms / maxBy(busyMs) : 1;
    const count = this.#periods.push({ ...period, busyMs: busyMs.map((time) => scale * time) });
    if (count < limits.speedSamplesMax) return;
    // The older half is kept at half the resolution.
    const older = upTo(count / 4).map((i) => mergePeriods(this.#periods.slice(2 * i, 2 * i + 2)));
    this.#periods = [...older, ...this.#periods.slice(count / 2)];
  }

  #decide({ world, partitions }: Activity, samples: readonly Sample[]): Move | undefined {
    if (!this.#canReload || samples.some(({ headroom }) => headroom < 1)) return undefined;
    const shares = listShares(world, partitions);
    return this.#options.policy({
      periods: this.#periods,
      threads: world.threads,
      shares,
      capacities: shares.map((count, rank) => count * samples[rank]!.headroom),
      remainingMs: maxBy(samples, ({ remainingMs }) => remainingMs, 0),
      costMs: samples[0]!.costMs,
      moves: this.#moves,
    });
  }

  /** Returns the last move that was proposed before the activity ended on some host. @throws ERR_PEER_LOST */
  async watch(activity: Activity): Promise<Move | undefined> {
    const { world } = activity;
    let [hasEnded, isProposed, sampledMs] = [false, false, performance.now()];
    let wake: (() => void) | undefined;
    let proposal: Move | undefined;
    let open: Period | undefined;
    const end = () => {
      hasEnded = true;
      wake?.();
    };
    activity.ended.then(end, end);
    for (;;) {
      if (!hasEnded) {
        let timer: NodeJS.Timeout | undefined;
        await new Promise<void>(
          (resolve) => (timer = setTimeout((wake = resolve), this.#options.intervalMs)),
        );
        clearTimeout(timer);
      }
      const ms = performance.now() - sampledMs;
      sampledMs += ms;
      const samples = await this.allGather(world, { ...activity.sample(), ms, hasEnded });
      if (samples.some((sample) => sample.hasEnded)) return proposal;
      const latest = {
        ms: samples[0]!.ms,
        overheadMs: samples[0]!.overheadMs,
        roundTripsMs: samples[0]!.roundTripsMs,
        busyMs: samples.map(({ busyMs }) => busyMs),
      };
      // A period lasts until every host has made progress. Paces replace each other; times add up.
      const merged: Period = open ? mergePeriods([open, latest]) : latest;
      const paces = latest.busyMs.map((pace, rank) => pace || merged.busyMs[rank]!);
      open = activity.isRelative ? { ms: merged.ms, busyMs: paces } : merged;
      if (open.busyMs.includes(0)) continue;
      this.#addPeriod(open, activity);
      open = undefined;
      const move = this.#decide(activity, samples);
      if (move && !isProposed)
        this.#canReload = (await this.allGather(world, await this.#options.canReload())).every(
          Boolean,
        );
      isProposed = move !== undefined && this.#canReload;
      if (isProposed) proposal = move;
      activity.onProposal(isProposed);
    }
  }
}
