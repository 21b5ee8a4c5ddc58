// The generated blocks of the pages on models. reference.mjs lists their markers.
import {
  catalogue,
  findModel,
  findModelOption,
  listModelOptionNames,
} from './declared-options.mjs';
import { nameInClass } from './library-names.mjs';
import { formatOption, formatOptionTable } from './option-tables.mjs';

/** Rows of an option: one, unless it differs between the models. */
function listRows(name, models) {
  const ownersByRow = new Map();
  for (const model of models) {
    const option = findModelOption(model, name);
    if (option === undefined) continue;
    const key = JSON.stringify(formatOption(option));
    ownersByRow.set(key, [...(ownersByRow.get(key) ?? []), model]);
  }
  if (ownersByRow.size === 0) throw new Error(`${models.join(', ')} have no option ${name}`);
  return Array.from(ownersByRow, ([key, owners]) => ({
    ...JSON.parse(key),
    ...(owners.length < models.length && { owners }),
  }));
}

const selectTables = (markers, model) =>
  markers.filter(({ kind, subjects }) => kind === 'options' && subjects.includes(model));

/** The options of a model that none of the markers names. */
function listUnnamed(model, markers) {
  const named = new Set(selectTables(markers, model).flatMap(({ names }) => names));
  return listModelOptionNames(model).filter((name) => !named.has(name));
}

/** `markers`: all markers of the page. */
export function modelOptionLines({ subjects, names, links }, markers) {
  const others = subjects.flatMap((model) => listUnnamed(model, markers));
  const listed = names.length > 0 ? names : [...new Set(others)];
  const rows = listed.flatMap((name) => listRows(name, subjects));
  return formatOptionTable(rows, { links, toLibraryName: nameInClass });
}

export const formulaLines = ({ subjects: [name] }) =>
  findModel(name)
    .formula.split('\n')
    .map((line) => `    ${line}`);

/** A line for each option of a model that is in no table. `markers`: those of all pages. */
export const findMissingModelOptions = (markers) =>
  catalogue.flatMap(({ name: model }) => {
    const hasRest = selectTables(markers, model).some(({ names }) => names.length === 0);
    const missing = hasRest ? [] : listUnnamed(model, markers);
    return missing.map((name) => `no table has --${name} of ${model}`);
  });
