// Decides from the costs at two sizes whether a call grows too fast. A linear cost has a factor of up to 10, and a
// quadratic one of up to 100.
import type { Cost, Costs, Job } from './job.ts';
import { required } from './required.ts';

const [maxFactor, maxRowFactor] = [15, 3];
/** Less memory than this comes and goes with the garbage collector. */
export const noiseMiB = 16;

export type Growth = {
  readonly name: string;
  readonly title: string;
  readonly size: number;
  readonly usual: Cost;
  readonly large: Cost;
  /** The largest factors that pass, and why they are above the usual ones. */
  readonly timeBound: number;
  readonly memoryBound: number;
  readonly reason: string | undefined;
};

export const findTimeFactor = ({ usual, large }: Growth) => large.ms / usual.ms;
export const findMemoryFactor = ({ usual, large }: Growth) =>
  large.MiB / Math.max(noiseMiB, usual.MiB);
export const findExcess = (growth: Growth) =>
  Math.max(
    findTimeFactor(growth) / growth.timeBound,
    findMemoryFactor(growth) / growth.memoryBound,
  );
export const isExcessive = (growth: Growth) => findExcess(growth) > 1;

/** A reason allows one more power of the size: linear for a call that should be constant, and otherwise quadratic. */
function findBounds(title: string, isConstant: boolean) {
  const reason = required.find(([pattern]) => pattern.test(title))?.[1];
  const bounds = [maxRowFactor, maxFactor, 10 * maxFactor];
  const power = Number(!isConstant) + Number(reason !== undefined);
  return { reason, timeBound: bounds[power]!, memoryBound: bounds[Math.max(1, power)]! };
}

export const formatTitle = ({ subject, axis }: Job, name: string) =>
  `${subject}: ${name}, by ${axis}`;

/** The growth of the calls that both sizes accept. */
export function compareCosts(job: Job, size: number, [usual, large]: readonly Costs[]): Growth[] {
  const isVocabulary = /categories|words|vocabulary|users|items/.test(job.axis);
  return Object.entries(usual!).flatMap(([name, cost]) => {
    const [title, other] = [formatTitle(job, name), large![name]];
    if (typeof cost !== 'object' || typeof other !== 'object') return [];
    const bounds = findBounds(title, isVocabulary && cost.isRowCall === true);
    return { name, title, size, usual: cost, large: other, ...bounds };
  });
}

/** The lesser time of each call, since load only adds to it. `pickMiB` chooses its memory. */
export const takeCheaper = (first: Costs, second: Costs, pickMiB: typeof Math.min): Costs =>
  Object.fromEntries(
    Object.entries(first).map(([name, a]) => {
      const b = second[name];
      if (typeof a !== 'object' || typeof b !== 'object') return [name, a];
      return [name, { ...a, ms: Math.min(a.ms, b.ms), MiB: pickMiB(a.MiB, b.MiB) }];
    }),
  );
