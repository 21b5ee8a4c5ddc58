// Trains boosting (model.ts) with the settings that resolve.ts has chosen.
import type { Session } from '../../core/model.ts';
import { addSeenWeight } from '../../core/warm-start/evidence.ts';
import { inferLink, lossMetadata, type Loss } from './loss.ts';
import type { BoostSettings } from './options.ts';
import { configureTrees, type BoostRequest, type BoostTable } from './prepare.ts';
import { createTrainer } from './trainer.ts';
import type { BoostOptions } from './worker-group.ts';

/** The rounds of the final run. A warm start fits `updateShare` of what all would: t rounds at the rate η fit 1 − (1 − η)^t. */
function limitRounds(
  { turns: most, learningRate, first }: BoostOptions,
  { rounds = most, updateShare = 1 }: BoostSettings,
) {
  const all = Math.min(most, Math.max(first ? 0 : 1, rounds));
  if (first === undefined || updateShare === 1) return { turns: all };
  const left = 1 - updateShare * (1 - (1 - learningRate) ** all);
  if (left === 1) return { turns: 0 };
  const turns = Math.max(1, Math.ceil(Math.log(left) / Math.log(1 - learningRate)));
  return { turns, learningRate: 1 - left ** (1 / turns) };
}

/** `objective`: the validation loss of a trial. */
export async function trainBoosting(
  session: Session,
  request: BoostRequest & { readonly options: BoostSettings },
  shared: { readonly table: BoostTable; readonly loss: Loss; readonly objective?: number },
) {
  const [{ options }, { table, loss }] = [request, shared];
  const { data, task } = table;
  const trees = configureTrees(table, loss, { ...options, task });
  const grow = createTrainer(session, { ...request, data }, table);
  const earlyStoppingRounds =
    trees.held > 0 || options.earlyStopping ? trees.earlyStoppingRounds : 0;
  const { run, nIter, ...fitted } = await grow(
    { ...trees, ...limitRounds(trees, options), earlyStoppingRounds },
    shared.objective === undefined ? undefined : 'trainLoss',
  );
  const facts = {
    task,
    classes: data.classes,
    features: data.columns,
    outputs: trees.outputs,
    link: inferLink(loss),
    ...lossMetadata(loss),
    ...(typeof trees.evalMetric === 'object' && { customMetric: trees.evalMetric.name }),
    ...(task === 'ranking' && { group: options.group ?? 'qid', top: options.top }),
    ...fitted.facts,
    ...addSeenWeight(request),
  };
  // On a validation set, the training is its own trial of the number of rounds.
  const isOwnTrial = trees.held > 0 && earlyStoppingRounds > 0 && options.rounds === undefined;
  const rounds = { value: nIter, source: 'trial', by: 'boosting-trees' } as const;
  const objective = shared.objective ?? fitted.objective;
  // The loss of a custom objective is integrated from its gradients, so it falls also if they are wrong.
  const { before, after } = fitted.validation;
  const beatsConstant = !loss.custom && !trees.first && after <= before;
  const settings = { options: isOwnTrial ? { rounds } : {} };
  return { run, objective, nIter, beatsConstant, settings, facts, tensors: fitted.tensors };
}
