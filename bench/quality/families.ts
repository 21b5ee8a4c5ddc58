// The families of `--list` that draw their own data. Those of tables are the `modelLists` of models.ts.
import { drawAnomalyJob } from './families/anomalies.ts';
import { drawCoverageJob } from './families/coverage.ts';
import { drawDml, drawFm, drawSparseCoding } from './families/factors.ts';
import { drawImportanceJob } from './families/importances.ts';
import { createPlantedFamily } from './families/planted.ts';
import { recommendFamily } from './families/recommend.ts';
import { drawLda, drawMedlda } from './families/topics.ts';
import { updates } from './families/updates.ts';
import type { Family } from './family.ts';

export const families: Readonly<Record<string, Family>> = {
  recommend: recommendFamily,
  lda: createPlantedFamily(drawLda),
  medlda: createPlantedFamily(drawMedlda),
  fm: createPlantedFamily(drawFm),
  dml: createPlantedFamily(drawDml),
  'sparse-coding': createPlantedFamily(drawSparseCoding),
  updates,
  coverage: drawCoverageJob,
  anomalies: drawAnomalyJob,
  importances: drawImportanceJob,
};
