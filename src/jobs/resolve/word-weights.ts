// Switches the words of text columns to tf-idf weights if that predicts held-out rows better than plain counts.
import { msg } from '../../base/message.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { sumGivenWeights, weightOf } from '../../models/core/prepare/sample-weights.ts';
import { planCounts } from '../../models/core/holdout/divide-counts.ts';
import { pickSampleRows } from '../../models/core/holdout/row-sample.ts';
import { runTrial } from '../../models/core/settings/trial.ts';
import { applyChoice } from './choice.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import { isScalingOpen } from './standardize.ts';
import {
  canRunTrial,
  createScorer,
  formatGain,
  unlessRefused,
  type Losses,
  type WithData,
} from './scorer.ts';
import { isFixed } from '../../models/core/settings/sources.ts';

/** Range of row counts for the trial. Fewer rows tell too little; more take too long to read a second time. */
const [rowsMin, rowsMax] = [200, 50_000];
/** Maximum number of rows in a trial. */
const trialRowsMax = 4000;
/**
 * The C of tf-idf, whose values are small and need large weights. On held-out posts of 20 Newsgroups, it gave a lower log
 * loss than the C of counts.
 */
const tfIdfC = 100;

const isPenaltyOpen = (context: DefaultsContext<unknown>, { options }: TrainingSetup<unknown>) =>
  isScalingOpen(context, options) &&
  !['lambda-ratio', 'path'].some((name) => isFixed(context.sources, name));

/** True if the options do not fix the word weighting, and a single host can try both counts and tf-idf. */
function canTryTfIdf(
  context: DefaultsContext<unknown>,
  { table }: TrainingSetup<unknown>,
  data: Dataset,
): data is Samples {
  if (!canRunTrial(context, data)) return false;
  const isDecided = (table?.tfIdf ?? context.request.from) !== undefined;
  const hasWords = data.schema!.features.some(({ kind }) => kind === 'words');
  return !isDecided && hasWords && data.rows >= rowsMin && data.rows <= rowsMax;
}

/** A warm start keeps the model's tf-idf weights, and with them its penalty. */
export function keepTfIdfPenalty<Read extends WithData>(
  context: DefaultsContext<unknown>,
  setup: TrainingSetup<Read>,
): TrainingSetup<Read> {
  const { data } = setup.read;
  const saved = context.request.from?.options ?? {};
  const name = ['C', 'lambda'].find((key) => typeof saved[key] === 'number');
  const isTfIdf =
    data.kind === 'samples' && data.schema?.features.some((feature) => 'rarity' in feature);
  if (name === undefined || isTfIdf !== true || !isPenaltyOpen(context, setup)) return setup;
  const options = { [name]: Number(saved[name]) };
  return applyChoice(setup, { source: 'rule', by: 'tf-idf-warm-start', options });
}

/** Returns the settings and the data, switched to tf-idf if a trial shows that this is better. `counts` may have a tuned C. */
export async function chooseWordWeighting<Read extends WithData>(
  context: DefaultsContext<Read>,
  counts: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const { data } = counts.read;
  if (!isPenaltyOpen(context, counts) || !canTryTfIdf(context, counts, data)) return counts;
  const { arena } = context.session.host;
  const rows = pickSampleRows(arena, data, Math.min(data.rows, trialRowsMax));
  const plan = await planCounts(context.session, { ...context.request, data });
  const score = createScorer(context, { rows, plan }, 3);
  const options = { C: (tfIdfC * weightOf(data)) / sumGivenWeights(data) };
  const choice = { source: 'trial', by: 'tf-idf', options, table: { tfIdf: true } } as const;
  const weighted = applyChoice(counts, choice);
  const mark = arena.mark();
  const standings = await runTrial<TrainingSetup<Read>, Losses>(context.session, {
    name: 'tf-idf',
    async *candidates({ scored }) {
      yield counts;
      const read = scored.length > 0 && (await unlessRefused(context.reload(weighted)));
      if (read) yield { ...weighted, read };
    },
    score: (_, setup) => score(setup.read.data as Samples, setup.options),
  });
  const gain = formatGain(standings);
  if (gain === undefined) {
    arena.release(mark);
    return counts;
  }
  const note = msg`using TF-IDF weighting with its own regularization: ${gain}; --no-tf-idf disables it`;
  return applyChoice(standings.best!.candidate, { ...choice, note });
}
