// An update has the options of its saved model, unless its call sets them or they belong to one run.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { camelCase } from '../../../src/base/name-case.ts';
import { listDefaults } from '../../../src/models/core/options/options.ts';
import { listInheritedOptions } from '../../../src/models/core/warm-start/saved-options.ts';
import { readCardOptions } from '../../../src/models/store/card.ts';
import { some } from '../../helpers/long.ts';
import { listValues } from '../../helpers/option-values.ts';
import { models } from '../../helpers/registry.ts';
import { drawRows } from './datasets.ts';
import { fit, takesWarmStart, type Fit } from './jobs.ts';
import { mergeOptions, variants } from './variants.ts';
import { addSources } from '../../../src/models/core/settings/sources.ts';

/** Lengths, validation, initialization, searches and files. */
const perRun = new RegExp(
  '^(\\S+ (n-estimators|validation(-fraction)?|early-stopping(-rounds)?|eval-metric|n-iter-no-change|n-init|path(-ratio)?|' +
    'cv|one-standard-error|kernels|centers|(dis)?similar|page|title)|[cd]nn (schedule|warm-up)|(kmeans|nmf) init|' +
    'gaussian-mixture init-params|pca n-components)$',
);

for (const model of models) {
  test(`${model.name}: each option is inherited unless the call sets it, or it belongs to one run`, () => {
    const options = listDefaults(model.options);
    for (const spec of model.options) {
      const { name } = spec;
      const scalars = listValues(spec)
        .map(({ value }) => value)
        .filter((value) => typeof value !== 'object');
      const value = [...scalars, 'a'].find((each) => each !== spec.default && each !== 'auto');
      const settings = { options: { [camelCase(name)]: { value, source: 'user' } } };
      const saved = { options: { ...options, [name]: value }, settings };
      const inherit = (given: string[]) =>
        listInheritedOptions(model, saved, { options, sources: addSources({}, given, 'user') });
      assert.equal(
        inherit([]),
        perRun.test(`${model.name} ${name}`) ? {} : { [name]: value },
        name,
      );
      assert.equal(inherit([camelCase(name)]), {}, name);
    }
  });
}

function readLastingOptions({ directory, variant }: Fit) {
  const options = readCardOptions(JSON.parse(readFileSync(join(directory, 'model.json'), 'utf8')));
  return Object.entries(options)
    .filter(([name]) => !perRun.test(`${variant.model.name} ${name}`))
    .sort();
}

const withOptions = variants.filter(
  (variant) => variant.name.includes('--') && takesWarmStart(variant),
);

for (const model of models) {
  const own = withOptions.filter(
    (variant) => variant.model === model && !/--(task|n-clusters auto)/.test(variant.name),
  );
  if (own.length === 0) continue;
  test(`${model.name}: an update of an update, without options, has those of the first training`, async () => {
    for (const given of new Set([
      ...some(own, 2),
      ...own.filter(({ name }) => /neighbours.*standardize/.test(name)),
    ])) {
      const brief = model.name === 'medlda' ? '--max-iter 10' : '--max-iter 1';
      const variant = { ...given, options: mergeOptions(given.options, brief) };
      const first = await fit(variant, { rows: drawRows(variant, { seed: 1 }) });
      let latest = first;
      for (const seeds of [[1], [1, 2]]) {
        const rows = seeds.flatMap((seed) => drawRows(variant, { seed }));
        latest = await fit(
          { ...variant, options: brief },
          { rows, options: `--warm-start ${latest.directory}` },
        );
      }
      assert.equal(readLastingOptions(latest), readLastingOptions(first), variant.name);
    }
  });
}

test.run();
