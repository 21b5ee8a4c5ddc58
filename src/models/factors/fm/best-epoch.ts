// Keeps track of the best epoch, by the rule of ../../core/holdout/early-stopping.ts. A run's only state beside its tables is
// the sums of its last two epochs, so each epoch carries the standings before it in its sums.
import { hasLostPatience, improves } from '../../core/holdout/early-stopping.ts';
import type { Sums } from '../../custom/sums.ts';

/** `epochs`: those that are finished. The losses are means. `allRows`: the training and validation rows. */
export const noStandings = {
  epochs: 0,
  bestEpoch: 0,
  bestLoss: 0,
  firstLoss: 0,
  patience: 0,
  isLogLoss: 0,
  allRows: 0,
};

type Standings = typeof noStandings;
type EpochSums = Standings & Readonly<Record<'rows' | 'heldOutLoss' | 'heldOutRows', number>>;

/** An epoch must lower the loss by 0.01 %. */
const minGainFactor = 0.9999;

/** The first epoch stands for the untrained model: its validation rows are scored while it runs. */
function getStopRule(sums: EpochSums) {
  const { patience, firstLoss, isLogLoss, allRows, rows, heldOutRows } = sums;
  const validationRows = (allRows * heldOutRows) / (rows + heldOutRows);
  return { patience, plateau: { loss: firstLoss, rows: validationRows, isLogLoss: isLogLoss > 0 } };
}

/** The standings after the epoch of these sums. */
export function addEpoch(sums: Sums): Standings {
  const all = sums as EpochSums;
  const { bestEpoch, bestLoss, patience, isLogLoss, allRows } = all;
  const now = { step: all.epochs + 1, loss: all.heldOutLoss / all.heldOutRows };
  const isFirst = now.step === 1;
  const toBeat = { step: bestEpoch, loss: minGainFactor * bestLoss };
  const isBest = isFirst || improves(toBeat, now, getStopRule(all));
  return {
    epochs: now.step,
    bestEpoch: isBest ? now.step : bestEpoch,
    bestLoss: isBest ? now.loss : bestLoss,
    firstLoss: isFirst ? now.loss : all.firstLoss,
    patience,
    isLogLoss,
    allRows,
  };
}

/** `since`: the epochs after the best one. Without validation rows, the last is the best. */
export function findBestEpoch(now: Sums, before: Sums | undefined) {
  const { heldOutLoss = 0, heldOutRows = 0 } = now;
  if (now['patience'] === undefined || heldOutRows === 0) {
    // A trial of an earlier release carries no standings, and has a patience of 1.
    const stops = heldOutLoss > minGainFactor * (before?.['heldOutLoss'] ?? Infinity);
    const loss = stops ? before!['heldOutLoss']! : heldOutLoss;
    return { stops, since: Number(stops), loss: loss / heldOutRows };
  }
  const after = { ...(now as EpochSums), ...addEpoch(now) };
  const best = { step: after.bestEpoch, loss: after.bestLoss };
  const stops = hasLostPatience(best, after.epochs, getStopRule(after));
  return { stops, since: after.epochs - best.step, loss: best.loss };
}
