// Refuses the rows of an evaluation or an update that lack a number for which the saved model has no substitute.
// A prediction lists such rows instead: ../table/invalid-rows.ts.
import { SystemError } from '../../base/errors.ts';
import { loadColumn } from '../../engine/dataset/rows/columns.ts';
import type { FeatureColumn, Schema } from '../../engine/dataset/schema.ts';
import type { LoadedSamples } from './sample-options.ts';
import { gatherShards, type Session } from './session.ts';

/** Why a feature must not be missing; undefined if it may. */
export function explainRequired(feature: FeatureColumn): string | undefined {
  if (feature.aside === 'required') return 'it is the base margin';
  return 'unimputed' in feature ? 'the model has no imputer' : undefined;
}

/** All hosts call this. `schema`: the model's. @throws ERR_DATA for the first such row of a column */
export async function checkRequiredCells(
  session: Session,
  samples: LoadedSamples,
  { paths, schema }: { readonly paths: readonly string[]; readonly schema: Schema | undefined },
): Promise<void> {
  // A warm start may have moved the columns.
  for (const feature of schema ? (samples.schema ?? schema).features : []) {
    const reason = explainRequired(feature);
    if (reason === undefined) continue;
    const at = (await loadColumn(session.arena, samples, feature.to)).findIndex(Number.isNaN);
    const [row] = (await gatherShards(session, at < 0 ? [] : [samples.first + at])).flat();
    if (row === undefined) continue;
    const place = paths.length > 1 ? `${paths[0]} to ${paths.at(-1)}` : paths[0];
    const among = samples.rowCounts.read > samples.rows ? ' of those that are used' : '';
    const rule = `row ${row + 1}${among} needs a number in the column "${feature.name || feature.at}", since ${reason}`;
    const remedy = 'fill it in, or remove the row; a spreadsheet saves a cleared row as delimiters';
    throw new SystemError('ERR_DATA', `${place}: ${rule}\n${remedy}`);
  }
}
