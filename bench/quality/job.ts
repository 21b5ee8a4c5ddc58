// Draws a job: a model, up to two options, and a table that suits the model.
import { drawChanges } from './changes.ts';
import { type Choice, type ModelSpec, type Options } from './models.ts';
import { drawPublicTable, type PublicTable } from './public-tables.ts';
import { createRandom } from './random.ts';
import { drawSyntheticTable } from './synthetic.ts';
import {
  labelColumn,
  listNumeric,
  mapNumbers,
  mapRows,
  weightColumn,
  type Table,
} from './table.ts';

export type Job = {
  readonly spec: ModelSpec;
  readonly table: Table;
  readonly options: Options;
  readonly peerOptions: Options;
  readonly hasDefaults: boolean;
  readonly isWeighted: boolean;
};

const mergeChoices = (choices: readonly Choice[], select: (choice: Choice) => Options) =>
  Object.fromEntries(choices.flatMap((choice) => Object.entries(select(choice))));

/** Even jobs have a public table, unless there are none. `maxRows` bounds the training rows. */
export function drawJob(
  models: readonly ModelSpec[],
  { seed, number, maxRows }: Readonly<Record<'seed' | 'number' | 'maxRows', number>>,
  publicTables: readonly PublicTable[],
): Job {
  const random = createRandom(seed, number);
  const spec = random.pick(models);
  const drawn = random.shuffle(spec.choices).slice(0, random.pick([0, 0, 1, 2]));
  const request = { ...spec, maxRows: Math.min(maxRows, spec.maxRows) };
  const source =
    number % 2 === 0 && publicTables.length > 0
      ? drawPublicTable(random, publicTables, request)
      : drawSyntheticTable(random, request);
  const changed = drawChanges(source, random, spec.target);
  const valid = spec.takesCounts
    ? mapNumbers(changed, listNumeric(changed), (x) => Math.max(0, x))
    : changed;
  const isSupervised = spec.target !== 'none';
  const table = isSupervised
    ? valid
    : mapRows(valid, ({ [labelColumn]: _, [weightColumn]: _weight, ...row }) => row);
  const choices = [spec.fixed ?? { ours: {} }, ...drawn];
  const options = mergeChoices(choices, ({ ours }) => ours);
  const derived = spec.deriveOptions?.({ table, options });
  return {
    spec,
    table,
    options: { ...options, ...derived },
    peerOptions: { ...mergeChoices(choices, ({ ours, peer = ours }) => peer), ...derived },
    hasDefaults: drawn.length === 0,
    isWeighted: weightColumn in table.train[0]!,
  };
}

export function describeJob({ spec, options, table }: Job): string {
  const settings = Object.entries(options).map(([name, value]) => `${name} ${String(value)}`);
  const shape = `${table.train.length} × ${table.columns.length}`;
  return `${[spec.name, ...settings].join(', ')}; ${[shape, ...table.traits].join(', ')}`;
}
