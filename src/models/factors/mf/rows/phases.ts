// The phases of als and ccd that workers carry out.
import { runPhase, type PhaseRunner } from '../../../core/parallel/phases.ts';
import { choiceFactorPhases } from '../choices.ts';
import { testPhases } from '../test-error.ts';
import { commonPhases } from '../prepare.ts';
import { rowCachePhases } from './row-cache.ts';
import { buildRows, initializePartRows } from './prepare.ts';
import { computeChoiceRows, measureRows, solvePart, sumMoments } from './solve.ts';

export const phases = {
  ...commonPhases,
  ...testPhases,
  ...rowCachePhases,
  ...choiceFactorPhases,
  build: buildRows,
  first: initializePartRows,
  solve: solvePart,
  moments: sumMoments,
  choose: computeChoiceRows,
  measure: measureRows,
};

export const run: PhaseRunner<typeof phases> = runPhase;
