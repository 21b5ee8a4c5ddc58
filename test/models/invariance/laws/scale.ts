// Scale: nothing changes with the unit of the weights, a shift of a column, or the last digit of a float64.
import {
  listNumeric,
  mapNumbers,
  mapRows,
  weightColumn,
  type Table,
} from '../../../../bench/quality/table.ts';
import { sumBy } from '../../../../src/base/lists.ts';
import { assertAlike, center } from './compare.ts';
import { takesTable, takesWeights } from './features.ts';
import { fit, respond, type FittedJob, type Law } from './job.ts';

async function assertUnchanged(job: FittedJob, table: Table, change: string): Promise<void> {
  const changed = { ...job, table };
  // A learned metric is a linear map: a shift moves all images alike, and keeps their distances.
  const normalize = job.subject.model === 'dml' ? center : undefined;
  const actual = await respond(changed, await fit(changed, table.train));
  await assertAlike(job, actual, change, normalize);
}

const weightUnit: Law = {
  name: 'the unit of the weights changes nothing',
  applies: (subject) => takesWeights(subject) && subject.model !== 'auto',
  favours: ['weights'],
  check(job) {
    const weigh = (row: Table['train'][0]) => Number(row[weightColumn] ?? 1);
    const unit = job.random.pick([1 / sumBy(job.table.train, weigh), 1e-9, 1e6]);
    const table = mapRows(job.table, (row) => ({ ...row, [weightColumn]: unit * weigh(row) }));
    return assertUnchanged(job, table, `weights × ${unit}`);
  },
};

const shift: Law = {
  name: 'a shift of a column changes nothing',
  applies: (subject) => takesTable(subject) && subject.model !== 'auto',
  favours: ['event times'],
  // The distances within a burst of events count only in the data's own units.
  drawOptions: (subject, random) =>
    /dbscan|neighbour/.test(subject.model) && random.chance(0.7)
      ? { standardize: false, ...(subject.model === 'dbscan' && { eps: 6, minSamples: 3 }) }
      : {},
  check(job) {
    const { table, random } = job;
    const name = table.traits.includes('event times') ? 'at' : random.pick(listNumeric(table));
    const values = table.train.flatMap((row) => (row[name] === null ? [] : Number(row[name])));
    // Beyond this ratio, float64 itself has fewer digits of the column than float32.
    const ratio = random.pick([random.logUniform(1, 1e4), random.logUniform(1, 1e8)]);
    // Unix times are read as dates, whose weekday and hour depend on the origin.
    const sign = name === 'at' || random.chance(0.2) ? -1 : 1;
    const offset = sign * Math.round(ratio * (Math.max(...values) - Math.min(...values) || 1));
    return assertUnchanged(
      job,
      mapNumbers(table, [name], (x) => x + offset),
      `${name} + ${offset}`,
    );
  },
};

const lastDigit: Law = {
  name: 'the last digit of a float64 changes nothing',
  applies: (subject) => takesTable(subject) && subject.model !== 'auto',
  favours: ['constant column', 'almost constant column'],
  check(job) {
    const { table, random } = job;
    const nudge = (x: number) => x * (1 + random.pick([-1, 0, 1]) * Number.EPSILON);
    return assertUnchanged(job, mapNumbers(table, listNumeric(table), nudge), 'the last digit');
  },
};

export const scaleLaws = [weightUnit, shift, lastDigit];
