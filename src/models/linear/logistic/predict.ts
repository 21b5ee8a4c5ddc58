// Evaluates a two-class model: the metrics of mlr, plus the area under the ROC curve.
import { joined } from '../../../base/joined.ts';
import { together } from '../../../base/together.ts';
import type { Samples } from '../../../data/dataset.ts';
import type { Metrics } from '../../contract/options.ts';
import type { RunResult } from '../../../supervisor/host.ts';
import { metricsOf, evaluateHere, totalOf, type Softmax } from '../mlr/predict.ts';
import type { Session } from '../../contract/model.ts';
import { judgeRanking } from '../../../judging/ranking.ts';

/** The log odds ln(p / (1 − p)) of this host's rows whose true class is `wanted`. */
function oddsOf(session: Session, data: Samples, run: RunResult, wanted: number): Float64Array {
  const { f32, i32 } = session.host.arena;
  const table = (run.plan.buffers['probabilities'] ?? 0) / 4;
  const odds = new Float64Array(data.rows);
  let found = 0;
  let row = 0;
  for (const block of data.blocks) {
    for (let i = 0; i < block.rows; i++, row++) {
      if (i32[block.target / 4 + i] !== wanted) continue;
      odds[found++] = Math.log((f32[table + 2 * row + 1] ?? 0) / (f32[table + 2 * row] ?? 0));
    }
  }
  return odds.slice(0, found);
}

/** Accuracy, log-loss and the area under the curve, of the rows of all hosts. */
export async function evaluateLogistic(
  session: Session,
  data: Samples,
  softmax: Softmax,
): Promise<Metrics> {
  return together(session.world, 'scores', async (talk) => {
    const { run, sums } = await evaluateHere(session, data, { ...softmax, probabilities: true });
    const totals = totalOf(await talk.exchange(sums));
    const sides: Float64Array[] = [];
    for (const wanted of [0, 1]) {
      const odds = oddsOf(session, data, run, wanted);
      const gathered = await talk.gather(new Uint8Array(odds.buffer));
      const parts = gathered.map((bytes) => new Float64Array(bytes.slice().buffer)); // a copy is aligned
      sides.push(joined(parts, Float64Array));
    }
    const [negatives = new Float64Array(0), positives = new Float64Array(0)] = sides;
    const ranking = judgeRanking(positives, negatives);
    return { ...metricsOf(totals, data.rows), ...(ranking && { auc: ranking.auc }) };
  });
}
