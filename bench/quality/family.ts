// A family of jobs draws its own data, fits a model and judges it. quality.bench.ts runs the families of `families.ts`.
import { digits } from '../bench.ts';
import type { Library } from './library.ts';
import { mean, standardError } from './losses.ts';
import type { AskPeer } from './peer.ts';

/** By check: what is wrong, or false. A check that does not apply is absent or undefined. */
export type Verdicts = Record<string, string | false | undefined>;

export type Judgement = {
  readonly verdicts: Verdicts;
  /** Mean test losses, and whatever else is worth seeing beside the verdicts. */
  readonly losses?: Readonly<Record<string, number>> | undefined;
  /** Of a table job, for the manual's figures. */
  readonly source?: 'public' | 'synthetic';
  readonly hasDefaults?: boolean;
};

export type JobContext = {
  readonly library: Library;
  /** An empty folder for the job's files. */
  readonly folder: string;
  readonly askPeer: AskPeer;
};

/** If `judge` throws, the job fails the check `fit`. */
export type DrawnJob = { readonly name: string; judge(context: JobContext): Promise<Judgement> };

/** A job depends on these alone: its random numbers are `createRandom(seed, number)`. `maxRows` bounds its size in a smoke run. */
export type Draw = Readonly<Record<'seed' | 'number' | 'maxRows', number>>;

/** Undefined leaves the number out. */
export type Family = (draw: Draw) => DrawnJob | undefined;

export const standardErrors = 3;

/** Says so if the mean of `own` is above that of `allow(reference)`, on the same rows and beyond the sampling error. */
export function findExcess(
  own: readonly number[],
  reference: readonly number[],
  allow: (loss: number) => number,
): string | false {
  const differences = own.map((loss, i) => loss - allow(reference[i]!));
  const isWithin = mean(differences) <= standardErrors * standardError(differences);
  return !isWithin && `${digits(mean(own))} against ${digits(mean(reference))}`;
}

/** The losses of the same held-out rows, users or documents. `truth`: of the model that generated them. */
export type RowLosses = {
  readonly ours: readonly number[];
  readonly baseline: readonly number[];
  readonly peer?: readonly number[] | undefined;
  readonly truth?: readonly number[] | undefined;
};

/**
 * The checks `baseline` and `peer`. They compare the losses above the truth's, which are all that a model can avoid.
 * Losing to the baseline does not count if the peer loses too.
 */
export function judgeLosses(losses: RowLosses): Required<Pick<Judgement, 'verdicts' | 'losses'>> {
  const { ours, baseline, peer, truth } = losses;
  const avoidable = mean(baseline) - (truth ? mean(truth) : 0);
  const exceeds = (own: readonly number[], reference: readonly number[], share: number) =>
    findExcess(own, reference, (loss) => loss + share * Math.abs(avoidable));
  const hasPeerLost = peer !== undefined && mean(peer) > mean(baseline);
  const means = Object.entries(losses).flatMap(([name, rows]) =>
    rows ? [[name, mean(rows)] as const] : [],
  );
  return {
    verdicts: {
      baseline: hasPeerLost ? undefined : exceeds(ours, baseline, 0.03),
      peer: peer && exceeds(ours, peer, 0.15),
    },
    losses: Object.fromEntries(means),
  };
}
