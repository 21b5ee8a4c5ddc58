// No option is silently ignored: beside the defaults, some value of it changes the model, or the training reports the option.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { longTest } from '../../helpers/long.ts';
import { formatFlag, listValues } from '../../helpers/option-values.ts';
import { models } from '../../helpers/registry.ts';
import { drawTrainingRows } from './datasets.ts';
import { fit, readCard } from './jobs.ts';
import { mergeOptions, variants } from './variants.ts';

/** Options whose effect cannot be seen in a model of so few rows, or not in the model at all. */
const invisible: Readonly<Record<string, RegExp>> = {
  'it only chooses the way to the same optimum':
    /^(logistic|lasso|elastic-net) (schedule|working-set)$/,
  'it needs more rounds or rows than these':
    /^(boosting early-stopping|dnn n-iter-no-change|(kmeans|gaussian-mixture) n-init|lda window)$/,
  'it concerns reports or evaluation':
    /^((med)?lda (page|title|evaluate-interval|particles)|boosting importance-type)$/,
  'without a limit on the leaves, both values describe the same trees': /^boosting grow-policy$/,
  'it concerns memory on several hosts': /^fm cache-rows$/,
};

/** Options that have an effect only beside others. No two clusters of this size fit in the rows. */
const prerequisites: Readonly<Record<string, string>> = {
  'hdbscan allow-single-cluster': '--min-cluster-size 70',
};

const describeModel = ({ result, directory }) =>
  JSON.stringify([result.modelHash, readCard(directory).facts]);

const valuesTried = 3;

async function hasEffect(variant, spec): Promise<boolean> {
  const rows = drawTrainingRows(variant);
  const others = prerequisites[`${variant.model.name} ${spec.name}`] ?? '';
  const usual = await fit(variant, { rows, options: others });
  for (const written of listValues(spec).slice(0, valuesTried)) {
    const options = mergeOptions(others, formatFlag(spec, written).replace('=', ' '));
    const changed = await fit(variant, { rows, options }).catch((error) => error);
    if (changed instanceof Error) {
      if (changed.code === 'ERR_INTERNAL' || changed.code === undefined) throw changed;
      // A refusal is a report.
      return true;
    }
    if (describeModel(changed) !== describeModel(usual)) return true;
    if (changed.warnings.some((text) => text.includes(`--${spec.name}`))) return true;
  }
  return false;
}

// Other models run with the long cases.
const quick = ['boosting', 'kmeans', 'pca', 'neighbours', 'isolation-forest'];

for (const model of models) {
  (quick.includes(model.name) ? test : longTest)(
    `${model.name}: every option changes the model, or is reported`,
    async () => {
      const variant = variants.find((each) => each.model === model);
      const ignored = [];
      for (const spec of model.options) {
        const isExempt = Object.values(invisible).some((names) =>
          names.test(`${model.name} ${spec.name}`),
        );
        if (!isExempt && !(await hasEffect(variant, spec))) ignored.push(spec.name);
      }
      assert.equal(ignored, []);
    },
  );
}

test.run();
