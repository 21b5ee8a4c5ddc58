// Chooses Huber's δ for a network, by short trainings (../core/prepare/huber-delta.ts).
import { withTarget } from '../../engine/dataset/targets.ts';
import { muteSession } from '../core/holdout/fold-model.ts';
import type { Session } from '../core/model.ts';
import { estimateResidualDeviation, searchDelta } from '../core/prepare/huber-delta.ts';
import { separateNets } from './multi-target.ts';
import type { NetSettings } from './options.ts';
import { predictNet } from './predict.ts';
import { exportNet, type NetRequest, type Trainer } from './train.ts';

/** The share of the epochs that a preliminary training gets. */
const epochShare = 0.25;

/** δ in the unit of the outputs. A warm start keeps that of its model, and several targets share the smallest. */
export async function chooseRelativeDelta(
  session: Session,
  { data, from }: NetRequest,
  { trainer, settings }: { readonly trainer: Trainer; readonly settings: NetSettings },
): Promise<number> {
  if (from !== undefined) return from.facts.relativeDelta ?? 1;
  const [{ arena }, { multiTargets }, { targets = [] }] = [session.host, trainer, data];
  const muted = muteSession(session);
  return searchDelta(1, async (relativeDelta) => {
    const mark = arena.mark();
    const planned = await trainer.plan({ ...settings, relativeDelta });
    const options = { ...planned, maxIter: Math.ceil(epochShare * planned.maxIter) };
    const trained = await exportNet(muted, trainer, await trainer.start(muted, options), options);
    const nets = multiTargets
      ? separateNets(arena, trained, { targets, multiTargets })
      : [{ trained }];
    let least = Infinity;
    for (const [t, { trained: net }] of nets.entries()) {
      const rows = multiTargets ? withTarget(data, targets[t]!) : data;
      const predictions = await predictNet(muted, net, rows);
      if (predictions.kind !== 'numbers') continue;
      const deviation = await estimateResidualDeviation(muted, rows, predictions.values);
      least = Math.min(least, deviation / net.facts.deviation);
    }
    arena.release(mark);
    return least;
  });
}
