// Checks the fields of a custom algorithm, and names those that have no effect.
// A training refuses them; a saved model still opens with its program.
import { listRenamedFields } from '../../base/renamed-fields.ts';
import { formatExcerpt, throwConfigError } from '../../base/errors.ts';
import { findNearestWord } from '../../base/suggest.ts';
import type { AnyProgram, TableSpec } from '../../engine/program/program.ts';

const tableFields: Readonly<Record<keyof TableSpec, true>> = {
  name: true,
  rows: true,
  columns: true,
  type: true,
  layout: true,
  staleness: true,
  access: true,
  barrierOnly: true,
  uses: true,
  accumulators: true,
  cacheRows: true,
  reducer: true,
  optimizer: true,
  encoding: true,
  initial: true,
};

const common = [
  'name',
  'options',
  'maxIter',
  'batch',
  'tables',
  'local',
  'canResetLocal',
  'start',
  'reads',
  'push',
  'stop',
  'predict',
  'probabilities',
  'load',
  'prepare',
];

const scheduled = ['name', 'options', 'maxIter', 'start', 'update', 'predict', 'probabilities'];

/** The fields that each function of the short form reads. */
const shortFormFields = {
  defineSamples: [...common, 'labels', 'shuffle'],
  defineRatings: [...common, 'shuffle'],
  defineDocuments: common,
  defineRows: common,
  defineRotation: [...scheduled, 'input', 'tables', 'local', 'stop'],
  defineCoordinates: [
    ...scheduled,
    'labels',
    'variables',
    'group',
    'intercept',
    'push',
    'dependence',
    'loss',
    'penalty',
    'tol',
    'schedule',
    'phaseSize',
    'dependencyThreshold',
    'pipeline',
  ],
};

export type ShortForm = keyof typeof shortFormFields;

/** A method that resembles no field may be a helper, which the program calls itself. */
export function listUnused(
  owner: string,
  object: object,
  fields: readonly string[],
): readonly string[] {
  return Object.entries(object).flatMap(([name, value]) => {
    if (value === undefined || fields.includes(name)) return [];
    const nearest = findNearestWord(name, fields) ?? fields.find((field) => name.startsWith(field));
    if (nearest === undefined && typeof value === 'function') return [];
    const hint = nearest ? `did you mean ${nearest}?` : `it has ${fields.join(', ')}`;
    return [`${owner} has no field ${name}: ${hint}`];
  });
}

export function listUnusedFields(form: ShortForm, program: object): readonly string[] {
  const fields: readonly string[] = shortFormFields[form];
  return [...listRenamedFields(form, program, fields), ...listUnused(form, program, fields)];
}

/** @throws ERR_CONFIG unless a field of a definition is absent or has one of the values */
export function checkChoice(field: string, value: unknown, choices: readonly unknown[]): void {
  if (value === undefined || choices.includes(value)) return;
  const listed = choices.map((choice) => formatExcerpt(choice)).join(' or ');
  throwConfigError(`${field} must be ${listed}, got ${formatExcerpt(value)}`);
}

/** The program, whose `tables` now throws ERR_CONFIG for an unknown field. */
export function checkTableFields(program: AnyProgram): AnyProgram {
  return {
    ...program,
    tables(setup) {
      const specs = program.tables(setup);
      // Anything but a list of objects is refused when the run is planned.
      for (const spec of Array.isArray(specs) ? (specs as readonly TableSpec[]) : []) {
        const [problem] = listUnused(`table "${spec?.name}"`, spec ?? {}, Object.keys(tableFields));
        if (problem !== undefined) throwConfigError(problem);
      }
      return specs;
    },
  };
}
