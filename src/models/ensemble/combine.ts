// Combines the outputs of an ensemble's members for one row. Batches and single rows share this code.
import { lowerBound, maxBy, minBy, sumBy } from '../../base/lists.ts';
import { createOutputReader, toBoundedLog, type RowOutput } from './outputs.ts';
import {
  listMemberClasses,
  type CalibrationCurve,
  type EnsembleFacts,
  type StoredMember,
} from './stored.ts';

function applyCurve(curve: CalibrationCurve, score: number): number {
  if ('slope' in curve)
    return 1 / (1 + Math.exp(-((curve.slope && curve.slope * score) + curve.intercept)));
  const { x, y } = curve;
  const next = lowerBound(x, score);
  if (next === 0 || next === x.length) return y[Math.min(next, x.length - 1)]!;
  const fraction = (score - x[next - 1]!) / (x[next]! - x[next - 1]!);
  return y[next - 1]! + fraction * (y[next]! - y[next - 1]!);
}

/** Returns a function for the probabilities of a member's own classes, calibrated if it has curves. */
function createProbabilityReader({
  calibration,
  facts: { classes },
}: StoredMember): (output: RowOutput) => ArrayLike<number> {
  if (calibration === undefined) return ({ probabilities }) => probabilities!;
  const read = createOutputReader(calibration, classes, classes);
  return (output) => {
    const scores = read(output);
    // The curves were fitted to scores of f32, and may jump between two of them.
    const shares = calibration.curves.map((curve, k) => applyCurve(curve, Math.fround(scores[k]!)));
    if (classes.length === 2) return [1 - shares[0]!, shares[0]!];
    const total = sumBy(shares);
    return shares.map((share) => (total > 0 ? share / total : 1 / shares.length));
  };
}

/** The first class wins a tie. Values are compared as f32, in which a batch returns them. */
function findLargest(values: readonly number[]): number {
  let best = 0;
  for (let k = 1; k < values.length; k++)
    if (Math.fround(values[k]!) > Math.fround(values[best]!)) best = k;
  return best;
}

type Combine = (readOutput: (member: number) => RowOutput) => RowOutput;

function createFinalReader({ members, classes }: EnsembleFacts): Combine {
  const last = members.length - 1;
  const own = listMemberClasses(members[last]!);
  const places = classes.map((name) => own.indexOf(name));
  const readValue = createOutputReader({ output: 'prediction' }, own, classes);
  return (readOutput) => {
    const output = readOutput(last);
    const { probabilities, scores } = output;
    return {
      value: readValue(output)[0]!,
      probabilities: probabilities && places.map((k) => probabilities[k] ?? 0),
      scores: scores && places.map((k) => scores[k] ?? minBy(Array.from(scores))),
    };
  };
}

/** The members of a pool have all classes. */
function createLogPool({ members, classes }: EnsembleFacts): Combine {
  return (readOutput) => {
    const scores = classes.map(() => 0);
    members.forEach(({ weight = 1 }, m) => {
      const { probabilities } = readOutput(m);
      for (let k = 0; k < scores.length; k++)
        scores[k]! += weight * toBoundedLog(probabilities![k]!);
    });
    const largest = maxBy(scores, (score) => score);
    const powers = scores.map((score) => Math.exp(score - largest));
    const total = sumBy(powers);
    const probabilities = powers.map((power) => power / total);
    return { value: findLargest(probabilities), probabilities };
  };
}

/** The `scores` of a vote are the shares of the classes. */
export function createCombiner(facts: EnsembleFacts): Combine {
  const { combiner, members, classes } = facts;
  if (combiner === 'final') return createFinalReader(facts);
  if (combiner === 'log-pool') return createLogPool(facts);
  const total = sumBy(members, ({ weight = 1 }) => weight);
  const voters = members
    .map((member, m) => ({
      m,
      share: (member.weight ?? 1) / total,
      indices: listMemberClasses(member).map((name) => classes.indexOf(name)),
      readProbabilities: createProbabilityReader(member),
    }))
    .filter(({ share }) => share > 0);
  return (readOutput) => {
    if (classes.length === 0)
      return { value: sumBy(voters, ({ m, share }) => share * readOutput(m).value) };
    const sums = classes.map(() => 0);
    for (const { m, share, indices, readProbabilities } of voters) {
      const output = readOutput(m);
      if (combiner === 'vote') {
        sums[indices[output.value]!]! += share;
        continue;
      }
      const probabilities = readProbabilities(output);
      for (let k = 0; k < indices.length; k++) sums[indices[k]!]! += share * probabilities[k]!;
    }
    const value = findLargest(sums);
    return combiner === 'vote' ? { value, scores: sums } : { value, probabilities: sums };
  };
}
