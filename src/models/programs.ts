// The built-in programs by name, for plans. Each thread loads only the code of the programs that it runs.
// The build writes this file from the exports of src/models.
import type { AnyProgram } from '../engine/program/program.ts';

const loaders: Readonly<Record<string, () => Promise<AnyProgram>>> = {
  'kmeans': async () => (await import('./clusters/lloyd.ts')).kmeansProgram,
  'feature-counts': async () => (await import('./core/parallel/feature-counts.ts')).featureCountsProgram,
  'host-sums': async () => (await import('./core/parallel/host-sums.ts')).hostSumsProgram,
  'column-moments': async () => (await import('./core/parallel/moments.ts')).columnMoments,
  'neighbours-place': async () => (await import('./core/parallel/points.ts')).appendPointsProgram,
  'occurring-columns': async () => (await import('./core/prepare/non-empty-columns.ts')).nonEmptyColumnsProgram,
  'dml': async () => (await import('./factors/dml/program.ts')).dmlProgram,
  'factorize-rows': async () => (await import('./factors/factorize/program.ts')).factorizeRows,
  'fm-predict': async () => (await import('./factors/fm/predict.ts')).fmPredict,
  'fm-sgd': async () => (await import('./factors/fm/program.ts')).fmProgram,
  'mf-rank': async () => (await import('./factors/mf/evaluate-ranking.ts')).mfRank,
  'mf-predict': async () => (await import('./factors/mf/predict.ts')).mfPredict,
  'mf-rows': async () => (await import('./factors/mf/rows/program.ts')).mfRows,
  'mf-sgd': async () => (await import('./factors/mf/sgd.ts')).mfSgd,
  'mf-recommend': async () => (await import('./factors/mf/top-items.ts')).mfRecommend,
  'covariance': async () => (await import('./factors/pca/covariance.ts')).covarianceProgram,
  'lanczos': async () => (await import('./factors/pca/lanczos/program.ts')).lanczosProgram,
  'project-rows': async () => (await import('./factors/project.ts')).projectRows,
  'isolation-grow': async () => (await import('./isolation/grow.ts')).isolationGrow,
  'isolation-score': async () => (await import('./isolation/score.ts')).isolationScore,
  'mlr-evaluate': async () => (await import('./linear/mlr/evaluate.ts')).mlrEvaluate,
  'standardize-columns': async () => (await import('./linear/shared/scaled-rows.ts')).standardizeColumns,
  'linear-score': async () => (await import('./linear/shared/score.ts')).linearScore,
  'dual-ascent': async () => (await import('./linear/solvers/dual/program.ts')).dualProgram,
  'newton-cg': async () => (await import('./linear/solvers/primal/program.ts')).primalProgram,
  'linear-phases': async () => (await import('./linear/solvers/scheduled-cd/program.ts')).scheduledCdProgram,
  'mlr-sgd': async () => (await import('./linear/solvers/sgd/program.ts')).mlrSgd,
  'lasso-solve': async () => (await import('./linear/solvers/working-set/program.ts')).workingSetProgram,
  'likeness-rows': async () => (await import('./linear/svm/kernel/program.ts')).rbfRows,
  'turn-points': async () => (await import('./linear/svm/kernel/program.ts')).whitenPoints,
  'neighbours-find': async () => (await import('./neighbours/program.ts')).neighboursFind,
  'neighbours-entries': async () => (await import('./neighbours/sparse-points.ts')).neighboursEntries,
  'net-score': async () => (await import('./nets/predict.ts')).netScore,
  'net-train': async () => (await import('./nets/program.ts')).netTrain,
  'lda-rotation': async () => (await import('./topics/lda/program.ts')).ldaRotation,
  'medlda-rotation': async () => (await import('./topics/medlda/program.ts')).medldaRotation,
  'topics-read': async () => (await import('./topics/shared/inference.ts')).inferenceProgram,
  'trees-bins': async () => (await import('./trees/bins.ts')).treesBins,
  'boost-grow': async () => (await import('./trees/boosting/program.ts')).boostGrow,
  'trees-shap': async () => (await import('./trees/explain/shap.ts')).treesShap,
  'forest-grow': async () => (await import('./trees/forest/program.ts')).forestGrow,
  'trees-score': async () => (await import('./trees/score.ts')).treesScore,
};

export async function findProgram(name: string): Promise<AnyProgram | undefined> {
  return Object.hasOwn(loaders, name) ? loaders[name]?.() : undefined;
}
