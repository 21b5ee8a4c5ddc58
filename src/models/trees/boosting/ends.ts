// Trains the ends of a prediction interval (../interval.ts): trees for a low and a high quantile. Held-out rows are
// used for early stopping. They also determine how far both ends must move outwards to reach the requested
// coverage (conformalized quantile regression, Romano, Patterson and Candès 2019).
import { sortWeighted } from '../../../base/weighted-quantile.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { truthOf } from '../../core/evaluate.ts';
import { heldLimit, isHeldOut } from '../../core/held-out.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import { sides, tensorOf, type End, type Interval } from '../interval.ts';
import { numbersAt } from '../score.ts';
import { quantileLoss, weighingLabels } from './loss.ts';
import type { BoostOptions } from './team.ts';

/** Held-out share of the rows, unless --held-out or --validation is given. */
const heldOut = 0.2;

/** A trained regression model. */
type Grown = { readonly facts: End; readonly tensors: readonly Tensor[] };

type Asked = {
  readonly data: Samples;
  readonly options: BoostOptions;
  readonly percent: number;
  readonly seed: number;
  /** `loss`: name of the objective in reports. */
  grow(options: BoostOptions, loss: string): Promise<Grown>;
  /** Wraps the trees of one end as a separate model. */
  modelOf(end: Grown): TrainedModel;
};

/** Distance by which both ends of the interval must move outwards to reach the requested coverage. */
async function missingWidth(
  session: Session,
  { data, options, percent, seed, modelOf }: Asked,
  { ends, limit }: { readonly ends: readonly Grown[]; readonly limit: number },
): Promise<number> {
  const { arena } = session.host;
  const mark = arena.mark();
  const said: Float64Array[] = [];
  for (const end of ends) said.push((await numbersAt(session, modelOf(end), data)).slice());
  arena.release(mark);
  const labels = truthOf(arena, data);
  const rows = Array.from(labels.keys()).filter((row) => isHeldOut(seed, row, limit));
  const beyond = sortWeighted(
    rows.map((row) => Math.max(said[0]![row]! - labels[row]!, labels[row]! - said[1]![row]!)),
    rows.map((row) => arena.f32[options.weights / 4 + row]!),
  );
  return beyond.at(Math.ceil((percent / 100) * (beyond.count + 1)) - 1) || 0;
}

export async function growEnds(
  session: Session,
  asked: Asked,
): Promise<{ readonly interval: Interval; readonly tensors: readonly Tensor[] }> {
  const { options, percent, grow } = asked;
  const outside = (1 - percent / 100) / 2;
  const held = options.held || heldOut;
  const own = {
    ...options,
    held,
    stopBy: undefined,
    from: 0,
    first: undefined,
    offset: 0,
    exposure: 1,
  };
  const labels = weighingLabels(session.host.arena, asked.data, options.weights);
  const ends: Grown[] = [];
  for (const [i, quantile] of [outside, 1 - outside].entries()) {
    const loss = quantileLoss(labels, quantile);
    ends.push(await grow({ ...own, loss }, `${sides[i]!}EndLoss`));
  }
  const width = await missingWidth(session, asked, { ends, limit: heldLimit(own) });
  const [low, high] = ends.map(({ facts: { trees, offset } }, i) => {
    return { trees, offset: offset + (i === 0 ? -width : width) };
  });
  const tensors = ends.flatMap((end, i) =>
    end.tensors.map((tensor) => ({ ...tensor, name: tensorOf(sides[i]!, tensor.name) })),
  );
  return { interval: { percent, ends: { low: low!, high: high! } }, tensors };
}
