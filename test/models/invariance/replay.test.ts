// A training with --settings and no other option runs no rule and no trial, and repeats the settings on any batch.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Settings } from '../../../src/models/core/settings/settings.ts';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';
import { makeHost } from '../../helpers/threadless.ts';
import { drawRows, drawTrainingRows, type Row } from './datasets.ts';
import { fit, writeRows, type Fit } from './jobs.ts';
import { registerProperties } from './table.ts';
import type { Variant } from './variants.ts';

/** Each setting as `GROUP NAME`, with its value and source. */
function listSettings({ options, input = {}, columns = [], targets = {} }: Settings) {
  const byName = columns.flatMap(({ columnNames, ...type }) =>
    columnNames.map((name) => [name, type] as const),
  );
  const groups = { options, input, columns: Object.fromEntries(byName), ...targets };
  return Object.entries(groups).flatMap(([group, settings]) =>
    Object.entries(settings).map(([name, setting]) => ({ name: `${group} ${name}`, ...setting })),
  );
}

/** A value with a unit counts in that unit. */
const listValues = (settings: Settings) =>
  Object.fromEntries(
    listSettings(settings).map(({ name, value, unit }) => [
      name,
      unit ? Math.fround(Number(value) / unit) : value,
    ]),
  );

async function replay({ variant, directory, result }: Fit, rows: readonly Row[]) {
  const job = parseTrainJob(
    `${variant.model.name} ${writeRows(variant, rows)} --settings ${directory}`,
  );
  const site = { threads: [1], makeHost };
  const done = await trainOnSite(job, site, () => ({}));
  assert.equal(done.trials, []);
  assert.equal(
    listSettings(done.settings!).filter(({ source }) => source !== 'replay'),
    [],
  );
  assert.equal(listValues(done.settings!), listValues(result.settings!));
  return done;
}

async function assertSameModel(variant: Variant, rows: readonly Row[], options = '') {
  const first = await fit(variant, { rows, options });
  assert.is((await replay(first, rows)).modelHash, first.result.modelHash);
}

/** Without the options that suit tiny data, so that their defaults are chosen, too. */
const withDefaults = (variant: Variant): Variant => ({ ...variant, options: '' });
const hasOwnOption = ({ name }: Variant) => name.includes(' --');

registerProperties([
  {
    name: 'replayed settings give the same model',
    check: (variant) => assertSameModel(variant, drawTrainingRows(variant)),
  },
  {
    name: 'replayed default settings give the same model',
    applies: (variant) => !hasOwnOption(variant),
    check: (variant) => assertSameModel(withDefaults(variant), drawTrainingRows(variant)),
  },
  {
    name: 'replayed settings of two targets give the same model',
    applies: (variant) =>
      variant.model.several === true && variant.layout === 'table' && !hasOwnOption(variant),
    check: (variant) =>
      assertSameModel(variant, drawRows(variant, { seed: 1, secondTarget: true }), '--label y,z'),
  },
  {
    name: 'replayed settings stay on a larger batch',
    async check(variant) {
      const first = await fit(variant, { rows: drawTrainingRows(variant) });
      const batch = [2, 3, 4].flatMap((seed) => drawRows(variant, { seed, groups: [0, 1, 2] }));
      await replay(first, batch);
    },
  },
]);

test.run();
