// Predictions of trees: classes, or numbers with intervals around them (interval.ts), and their evaluation.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { partsOf } from '../../engine/dataset/rows/parts.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { tensorAt } from '../core/begin.ts';
import { judgedClasses, judgedMetrics } from '../core/judged.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import type { Metrics } from '../core/options.ts';
import type { Ends, Predictions } from '../core/predictions.ts';
import { exposuresOf, placed } from '../core/row-columns.ts';
import { bufferOf, totalsOf } from '../core/run.ts';
import { openGroups } from './groups.ts';
import { around, endFacts, endsOf, sampleFacts, sampleNodes, type Side } from './interval.ts';
import { numbersAt, rankCell, scoreRows } from './score.ts';
import type { TreesFacts } from './stored.ts';

/** Quality of a ranking: the mean NDCG of its groups. */
async function evaluateRanking(
  session: Session,
  trained: TrainedModel,
  rows: Samples,
): Promise<Metrics> {
  const { arena } = session.host;
  const opened = openGroups(arena, rows, Number(trained.facts['top']));
  const run = await scoreRows(session, trained, opened);
  const [sum = 0, count = 0] = totalsOf(session, run, rankCell + 2).slice(rankCell);
  return count > 0 ? { ndcg: sum / count } : {};
}

/** Metrics of the predictions: accuracy and log loss for classes, errors for numbers, NDCG for rankings. */
export async function evaluateTrees(
  session: Session,
  trained: TrainedModel,
  rows: { readonly data: Samples; readonly bags?: number },
): Promise<Metrics> {
  if (trained.facts['task'] === 'ranking') return evaluateRanking(session, trained, rows.data);
  const { exposure, classes } = trained.facts as TreesFacts;
  const exposures = exposure !== undefined && exposuresOf(session.host.arena, rows.data, exposure);
  const run = await scoreRows(session, trained, { ...rows, ...(exposures && { exposures }) });
  const sums = totalsOf(session, run, 4);
  return sums[3] === 0 ? {} : judgedMetrics(sums, classes.length > 0);
}

/** Rows scored per batch. Limited because a row may need one score per tree. */
const sliceRows = 8192;

/** Passes the sums of all trees for each row to `take`. */
export async function eachSum(
  session: Session,
  trained: TrainedModel,
  data: Samples,
  take: (row: number, sums: Float32Array) => void,
): Promise<void> {
  const { outputs } = trained.facts as TreesFacts;
  for (const [first, rows] of partsOf(session.host, data, sliceRows)) {
    const run = await scoreRows(session, trained, { data: rows, sums: true });
    const at = bufferOf(run, 'scores') / 4;
    for (let row = 0; row < rows.rows; row++) {
      const from = at + row * (outputs + 1);
      take(first + row, session.host.arena.f32.subarray(from, from + outputs));
    }
  }
}

function endOf(trained: TrainedModel, side: Side): TrainedModel {
  const own = trained.tensors.flatMap((tensor) => {
    const name = tensor.name.split(`${side}.`)[1];
    return name === undefined ? [] : [{ ...tensor, name }];
  });
  return { ...trained, facts: endFacts(trained.facts as TreesFacts, side), tensors: own };
}

export function withNodes(arena: Arena, trained: TrainedModel, nodes: Int32Array): TrainedModel {
  const at = placed(arena, new Float32Array(nodes.buffer));
  const tensors = trained.tensors.map((own) => (own.name === 'nodes' ? { ...own, at } : own));
  return { ...trained, tensors };
}

/** A forest whose leaves return their samples instead of their means. */
function samplesOf({ host: { arena } }: Session, trained: TrainedModel): TrainedModel {
  const [count = 0] = trained.tensors.find(({ name }) => name === 'samples')!.shape;
  const [nodes, samples] = [tensorAt(trained, 'nodes') / 4, tensorAt(trained, 'samples') / 4];
  const cells = sampleNodes(
    arena.i32.slice(nodes, nodes + 4 * count),
    arena.f32.subarray(samples, samples + count),
  );
  return withNodes(arena, { ...trained, facts: sampleFacts(trained.facts as TreesFacts) }, cells);
}

/** Low and high ends of the intervals around predicted numbers. */
async function intervalsOf(
  session: Session,
  trained: TrainedModel,
  { data, values }: { readonly data: Samples; readonly values: Float64Array },
): Promise<Ends> {
  const interval = (trained.facts as TreesFacts).interval!;
  const { percent } = interval;
  const [low, high] = [new Float64Array(values.length), new Float64Array(values.length)];
  const put = (row: number, ends: readonly [number, number]) => {
    [low[row], high[row]] = around(values[row]!, ends) as [number, number];
  };
  if (interval.ends === undefined) {
    await eachSum(session, samplesOf(session, trained), data, (row, numbers) =>
      put(row, endsOf(numbers, interval)),
    );
    return { percent, low, high };
  }
  const lows = await numbersAt(session, endOf(trained, 'low'), data);
  const highs = await numbersAt(session, endOf(trained, 'high'), data);
  values.forEach((_, row) => put(row, [lows[row]!, highs[row]!]));
  return { percent, low, high };
}

export async function predictTrees(
  session: Session,
  trained: TrainedModel,
  data: Samples,
): Promise<Predictions> {
  const { classes, loss, exposure, interval } = trained.facts as TreesFacts;
  const exposures =
    exposure === undefined ? undefined : exposuresOf(session.host.arena, data, exposure);
  const more = exposures && { exposures };
  const run = await scoreRows(session, trained, { data, ...more });
  if (classes.length === 0) {
    const at = bufferOf(run, 'numbers') / 8;
    const values = session.host.arena.f64.subarray(at, at + data.rows);
    const ends = interval && (await intervalsOf(session, trained, { data, values }));
    return { kind: 'numbers', values, ...(loss && { loss }), ...more, ...(ends && { ends }) };
  }
  return judgedClasses(session, run, data.rows, classes);
}
