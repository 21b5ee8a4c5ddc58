// Measures the dependence of a coordinate method's candidates, for the schedule's filter. Unless the program has a rule of
// its own, it is √(Σ cos²) over all pairs of the two variables' vectors: for single vectors, their absolute cosine.
import { formatExcerpt, SystemError } from '../../../base/errors.ts';
import { sumBy } from '../../../base/lists.ts';
import type { Correlations } from '../../../engine/scheduler/correlations.ts';
import { run, type Driver, type Steps } from './driver.ts';

/** Products in a partition's answer. Large groups take several requests. */
const maxProducts = 2 ** 14;

/** The dependence of the first `newCount` variables of the list on all of them. */
function* measureCosines(driver: Driver, list: Int32Array, newCount: number): Steps<Float64Array> {
  const { variables, squaredNorms, parts } = driver;
  const lists = Array.from(list, variables.listVectors);
  const vectors = lists.flat();
  const owners = lists.flatMap((each, position) => each.map(() => position));
  const end = sumBy(lists.slice(0, newCount), ({ length }) => length);
  const step = Math.ceil(maxProducts / vectors.length);
  const squares = new Float64Array(newCount * list.length);
  for (let first = 0; first < end; first += step) {
    const some = { first, last: Math.min(end, first + step) };
    const answers = (yield* run('multiply', parts, { vectors, some })) as readonly number[][];
    for (let j = first, cell = 0; j < some.last; j++) {
      for (let k = 0; k < vectors.length; k++, cell++) {
        let product = 0;
        for (const products of answers) product += products[cell]!;
        if (product === 0) continue;
        const square =
          (product / squaredNorms[vectors[j]!]!) * (product / squaredNorms[vectors[k]!]!);
        squares[owners[j]! * list.length + owners[k]!]! += square;
      }
    }
  }
  return squares.map(Math.sqrt);
}

function askProgram({ method, setup }: Driver, list: Int32Array, newCount: number): Float64Array {
  return new Float64Array(newCount * list.length).map((_, cell) => {
    const [j, k] = [Math.floor(cell / list.length), cell % list.length];
    if (k <= j) return 0;
    const [a, b] = [Math.min(list[j]!, list[k]!), Math.max(list[j]!, list[k]!)];
    const dependence: unknown = method.dependence!(a, b, setup);
    if (typeof dependence === 'number' && !Number.isNaN(dependence)) return dependence;
    const rule = `dependence must return a number from 0 to 1, got ${formatExcerpt(dependence)}`;
    throw new SystemError('ERR_PROGRAM', `${rule} for the variables ${a} and ${b}`);
  });
}

export function* noteDependence(
  driver: Driver,
  correlations: Correlations,
  list: Int32Array,
): Steps<void> {
  const newCount = correlations.newOf(list);
  const matrix = driver.method.dependence
    ? askProgram(driver, list, newCount)
    : yield* measureCosines(driver, list, newCount);
  for (let j = 0; j < newCount; j++) matrix[j * list.length + j] = 1;
  correlations.note(list, matrix);
}
