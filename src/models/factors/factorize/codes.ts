// Shared by models that express rows as sums of a few vectors: runs the factorization, encodes rows, and decodes them.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { defaultPartitionCount } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import type { Model, Session, TrainedModel, ColumnFacts, AnyFacts } from '../../core/model.ts';
import { run, type RunOptions } from '../../core/train/run.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { computeLocalFeatureStats } from '../../core/prepare/feature-stats.ts';
import { multiplyFloats, withProgressUnit } from '../../core/prepare/range-factor.ts';
import { paddedWidth } from '../products.ts';
import { measureFittedLoss } from './convergence.ts';
import type { FactorizeOptions } from './layout.ts';
import { factorizeRows } from './program.ts';
import { splitFactor, withRowsInRange } from './range.ts';
import { prepareWarmStart } from './warm-start.ts';

/** Maximum number of columns named in a message. */
const maxNamedColumns = 5;

/** Names the columns that have negative values in a sample of the rows, for a message. Empty if too many or none. */
function formatNegativeColumns({ host }: Pick<Session, 'host'>, data: Samples): string {
  const { least = [] } = (data.spill === undefined && computeLocalFeatureStats(host, data)) || {};
  const names = least.flatMap((x, column) =>
    x < 0 ? [data.columnNames[column] ?? String(column + data.base)] : [],
  );
  return names.length === 0 || names.length > maxNamedColumns ? '' : ` of ${names.join(', ')}`;
}

/** @throws ERR_DATA if the objective is infinite, which is how the program signals data that it cannot factorize */
function checkObjective(session: Pick<Session, 'host'>, data: Samples, objective: number): void {
  if (Number.isFinite(objective) || Number.isNaN(objective)) return;
  const text =
    objective < 0
      ? msg`all values must be non-negative, but some${formatNegativeColumns(session, data)} are negative: exclude their columns with --drop`
      : msg`sparse data cannot have missing values: impute them with --missing mean`;
  throw new SystemError('ERR_DATA', text);
}

type FactorizeRequest = Omit<RunOptions, 'data' | 'options'> & {
  /** In the units of the data, except for a `fresh` start. */
  readonly options: FactorizeOptions;
  /** What the rows have been multiplied by: see `withRowsInRange`. */
  readonly factor: number;
};

/** A larger penalty makes all codes 0 as well, and could overflow. */
const maxPenalty = 1e18;

/** Factorizes the rows. With 0 passes it only computes their codes. Results are in the units of the data. @throws ERR_DATA */
export async function factorize(session: Session, data: Samples, request: FactorizeRequest) {
  const [{ arena, kernels }, { factor }] = [session.host, request];
  const { nComponents, fresh, first, l1, l2, maxIter } = request.options;
  const by = splitFactor(request.options, factor);
  const inRange = {
    ...request.options,
    first: fresh ? first : multiplyFloats(arena, first, nComponents * data.columns, by.vectors),
    l1: Math.min(maxPenalty, (l1 * by.loss) / by.codes),
    l2: Math.min(maxPenalty, (l2 * by.loss) / by.codes ** 2),
  };
  const options = fresh || maxIter === 0 ? inRange : await prepareWarmStart(session, data, inRange);
  const reporting = withProgressUnit(session, 'objective', 1 / by.loss);
  const fittedLoss = await measureFittedLoss(session, data, options);
  const runResult = await run(reporting, factorizeRows, {
    ...request,
    options: { ...options, ...fittedLoss },
    data,
  });
  const { results, w, parts } = runResult.buffers;
  if (factor !== 1) {
    kernels.f32_scale(w.length, 1 / by.codes, w.byteOffset);
    kernels.f32_scale(parts.length, 1 / by.vectors, parts.byteOffset);
  }
  const [objective = NaN, nIter = 0, improvement = 0, loss = NaN, squares = NaN] = results;
  checkObjective(session, data, objective);
  return {
    done: runResult,
    objective: objective / by.loss,
    nIter,
    fall: improvement,
    /** `lossValue`: ½ ‖X − W H‖² or the divergence. `sumSquares`: ‖X‖². */
    left: loss / by.loss,
    squares: squares / factor ** 2,
    /** For each vector, the sum of its codes w over the rows. */
    weights: Array.from(results.subarray(5, nComponents + 5), (sum) => sum / by.codes),
    converged: results[nComponents + 5] === 1,
  };
}

/** Options of a run that only computes codes. */
const codesOnly = { fresh: false, batchSize: 0, maxIter: 0, tol: 0, leastGain: 0 } as const;

/** Computes the codes of rows for given vectors. */
export const encodeRows = (
  session: Session,
  data: Samples,
  options: Omit<FactorizeOptions, keyof typeof codesOnly>,
) =>
  withRowsInRange(session, data, (rows, factor) =>
    factorize(session, rows, {
      partitions: defaultPartitionCount(session.world),
      options: { ...options, ...codesOnly },
      factor,
    }),
  );

/** ‖X − W H‖ / ‖X‖ */
export const relativeError = (loss: number, sumSquares: number): number =>
  sumSquares > 0 ? Math.sqrt((2 * Math.max(0, loss)) / sumSquares) : 0;

type CodingSpec<Count extends string, Facts extends AnyFacts> = {
  /** `name`: the term for one vector, such as "atom". `count`, `tensor`: keys of the vectors' count and tensor. */
  readonly name: string;
  readonly count: Count;
  readonly tensor: string;
  /** Computes the codes of rows. */
  solve(
    session: Session,
    trained: TrainedModel<Facts>,
    data: Samples,
  ): ReturnType<typeof encodeRows>;
};

/** The fields of a model's definition that deal with codes. */
export function defineCoding<
  Count extends string,
  Facts extends AnyFacts & Readonly<Record<Count, number>>,
>({ name, count, tensor, solve }: CodingSpec<Count, Facts>) {
  const describeCodes = (facts: Facts) => ({
    name,
    columns: facts[count],
  });
  return {
    factors: tensor,
    async predict(session, trained, data) {
      const codes = describeCodes(trained.facts);
      const { done: runResult } = await solve(session, trained, data);
      const [{ w }, rows] = [runResult.buffers, countLocalRows(data)];
      const [at, rowBytes] = [w.byteOffset, codes.columns * 4];
      const paddedBytes = paddedWidth(codes.columns) * 4;
      session.host.kernels.rows_repack(rows, rowBytes, paddedBytes, rowBytes, at, at);
      const values = w.subarray(0, rows * codes.columns);
      return { kind: 'codes', ...codes, values };
    },
    codes: {
      of: describeCodes,
      async restore(session, trained, codes) {
        const { decodeRows } = await import('../restore.ts');
        const columns = trained.facts.features;
        return decodeRows(session, codes, { vectors: tensorAddress(trained, tensor), columns });
      },
    },
  } satisfies Partial<Model<Samples, ColumnFacts & Facts>>;
}
