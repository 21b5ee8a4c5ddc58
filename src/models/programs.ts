// The built-in programs by name, for plans. Each thread loads only the code of the programs that it runs.
import type { AnyProgram } from '../engine/program/program.ts';

const loaders: Readonly<Record<string, () => Promise<AnyProgram>>> = {
  kmeans: async () => (await import('./clusters/lloyd.ts')).kmeansProgram,
  'dual-ascent': async () => (await import('./linear/solvers/dual/program.ts')).dualProgram,
  'column-moments': async () => (await import('./core/parallel/moments.ts')).columnMoments,
  'host-sums': async () => (await import('./core/parallel/host-sums.ts')).hostSumsProgram,
  'occurring-columns': async () =>
    (await import('./core/prepare/non-empty-columns.ts')).nonEmptyColumnsProgram,
  'boost-grow': async () => (await import('./trees/boosting/program.ts')).boostGrow,
  'forest-grow': async () => (await import('./trees/forest/program.ts')).forestGrow,
  'isolation-grow': async () => (await import('./isolation/grow.ts')).isolationGrow,
  'isolation-score': async () => (await import('./isolation/score.ts')).isolationScore,
  'lasso-solve': async () =>
    (await import('./linear/solvers/working-set/program.ts')).workingSetProgram,
  'lda-rotation': async () => (await import('./topics/lda/program.ts')).ldaRotation,
  'linear-phases': async () =>
    (await import('./linear/solvers/scheduled-cd/program.ts')).scheduledCdProgram,
  'linear-score': async () => (await import('./linear/shared/score.ts')).linearScore,
  'newton-cg': async () => (await import('./linear/solvers/primal/program.ts')).primalProgram,
  'likeness-rows': async () => (await import('./linear/svm/kernel/program.ts')).rbfRows,
  'turn-points': async () => (await import('./linear/svm/kernel/program.ts')).whitenPoints,
  'medlda-rotation': async () => (await import('./topics/medlda/program.ts')).medldaRotation,
  'mf-predict': async () => (await import('./factors/mf/predict.ts')).mfPredict,
  'mf-rank': async () => (await import('./factors/mf/evaluate-ranking.ts')).mfRank,
  'mf-recommend': async () => (await import('./factors/mf/top-items.ts')).mfRecommend,
  'mf-rows': async () => (await import('./factors/mf/rows/program.ts')).mfRows,
  'mf-sgd': async () => (await import('./factors/mf/sgd.ts')).mfSgd,
  'mlr-evaluate': async () => (await import('./linear/mlr/evaluate.ts')).mlrEvaluate,
  'mlr-sgd': async () => (await import('./linear/solvers/sgd/program.ts')).mlrSgd,
  'neighbours-entries': async () =>
    (await import('./neighbours/sparse-points.ts')).neighboursEntries,
  'neighbours-find': async () => (await import('./neighbours/program.ts')).neighboursFind,
  'neighbours-place': async () => (await import('./core/parallel/points.ts')).appendPointsProgram,
  'net-score': async () => (await import('./nets/predict.ts')).netScore,
  'net-train': async () => (await import('./nets/program.ts')).netTrain,
  'fm-sgd': async () => (await import('./factors/fm/program.ts')).fmProgram,
  'feature-counts': async () =>
    (await import('./core/parallel/feature-counts.ts')).featureCountsProgram,
  'fm-predict': async () => (await import('./factors/fm/predict.ts')).fmPredict,
  dml: async () => (await import('./factors/dml/program.ts')).dmlProgram,
  'factorize-rows': async () => (await import('./factors/factorize/program.ts')).factorizeRows,
  'project-rows': async () => (await import('./factors/project.ts')).projectRows,
  'standardize-columns': async () =>
    (await import('./linear/shared/scaled-rows.ts')).standardizeColumns,
  covariance: async () => (await import('./factors/pca/covariance.ts')).covarianceProgram,
  lanczos: async () => (await import('./factors/pca/lanczos/program.ts')).lanczosProgram,
  'topics-read': async () => (await import('./topics/shared/inference.ts')).inferenceProgram,
  'trees-bins': async () => (await import('./trees/bins.ts')).treesBins,
  'trees-score': async () => (await import('./trees/score.ts')).treesScore,
  'trees-shap': async () => (await import('./trees/explain/shap.ts')).treesShap,
};

export async function findProgram(name: string): Promise<AnyProgram | undefined> {
  return Object.hasOwn(loaders, name) ? loaders[name]?.() : undefined;
}
