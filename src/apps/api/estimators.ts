// Classes that fit models, and the models that they return: the same in Node and in browsers.
export * from './autoencoder.ts';
export * from './class-model.ts';
export * from './factors.ts';
export * from './kmeans.ts';
export { Lda, LdaModel, type LdaFitOptions, type Topic } from './lda.ts';
export { Mf, MfModel, type MfFitOptions } from './mf.ts';
export { NumberModel, NumberModel as LassoModel } from './number-model.ts';
export * from './pipeline.ts';
export * from './predicting.ts';
export * from './selection.ts';
export { close } from './shared-hosts.ts';
export * from './targets-model.ts';
export type { TargetsSaid as PredictedTargets } from './targets-model.ts';
