// The declarations of the released options in options.ts. They are spelled out so that editors mark each as deprecated.
import type { renamedOptions, renamedRunOptions, renamedValues } from './options.ts';

type ReleasedOptions = {
  /** @deprecated Use `maxIter`. */
  readonly passes?: number;
  /** @deprecated Use `tol`. */
  readonly tolerance?: number;
  /** @deprecated Use `randomState`. */
  readonly seed?: number;
  /** @deprecated Use `docTopicPrior`. */
  readonly alpha?: number;
  /** @deprecated Use `nComponents`. */
  readonly atoms?: number;
  /** @deprecated Use `classWeight`. */
  readonly balanced?: boolean;
  /** @deprecated Use `topicWordPrior`. */
  readonly beta?: number;
  /** @deprecated Use `scoring`. */
  readonly by?: string;
  /** @deprecated Use `nClusters`. */
  readonly clusters?: number | 'auto';
  /** @deprecated Use `colsampleBytree`. */
  readonly columnSample?: number;
  /** @deprecated Use `nComponents`. */
  readonly components?: number;
  /** @deprecated Use `maxDepth`. */
  readonly depth?: number;
  /** @deprecated Use `cv`. */
  readonly folds?: number;
  /** @deprecated Use `validationFraction`. */
  readonly heldOut?: number;
  /** @deprecated Use `interactionConstraints`. */
  readonly interactions?: string;
  /** @deprecated Use `fitIntercept`. */
  readonly intercept?: boolean;
  /** @deprecated Use `alpha`; in boosting `regLambda`, and in networks `weightDecay`. */
  readonly lambda?: number;
  /** @deprecated Use `alphaRatio`. */
  readonly lambdaRatio?: number;
  /** @deprecated Use `hiddenLayerSizes`. */
  readonly layers?: string;
  /** @deprecated Use `maxLeaves`. */
  readonly leaves?: number;
  /** @deprecated Use `betaLoss`. */
  readonly loss?: 'frobenius' | 'kullback-leibler';
  /** @deprecated Use `minSamplesLeaf`; in boosting `minChildWeight`. */
  readonly minLeaf?: number;
  /** @deprecated Use `monotoneConstraints`. */
  readonly monotone?: string;
  /** @deprecated Use `nNeighbors`. */
  readonly neighbours?: number;
  /** @deprecated Use `transformNNonzeroCoefs`. */
  readonly nonzeros?: number;
  /** @deprecated Use `earlyStoppingRounds`; in networks `nIterNoChange`. */
  readonly patience?: number;
  /** @deprecated Use `nComponents`. */
  readonly rank?: number;
  /** @deprecated Use `nInit`. */
  readonly restarts?: number;
  /** @deprecated Use `subsample`. */
  readonly sample?: number;
  /** @deprecated Use `init`. */
  readonly seeding?: 'parallel' | 'kmeans++';
  /** @deprecated Use `init`. */
  readonly start?: 'nndsvd' | 'random';
  /** @deprecated Use `evalMetric`. */
  readonly stopBy?: string;
  /** @deprecated Use `nComponents`. */
  readonly topics?: number | 'auto';
  /** @deprecated Use `transformAlgorithm`. */
  readonly transform?: 'lasso' | 'omp' | 'threshold';
  /** @deprecated Use `nEstimators`. */
  readonly trees?: number;
  /** @deprecated Use `maxFeatures`. */
  readonly tries?: number;
  /** @deprecated Use `weights` of a `KNeighborsClassifier` or `KNeighborsRegressor`. */
  readonly votes?: 'nearer' | 'equal';
  /** @deprecated Use `sampleWeight`. */
  readonly weights?: string;
};

type Renamed = typeof renamedOptions;
type Values = typeof renamedValues;

type ReleasedValue<Model, Name> = Model extends keyof Values
  ? Name extends keyof Values[Model]
    ? keyof Values[Model][Name]
    : never
  : never;

export type ReleasedRunOptions = Pick<ReleasedOptions, keyof typeof renamedRunOptions>;

/** The options of a model, together with their released names and values. */
export type WithReleased<Options, Model extends keyof Renamed> = {
  readonly [Name in keyof Options as Exclude<Name, keyof Renamed[Model]>]:
    | Options[Name]
    | ReleasedValue<Model, Name>;
} & Pick<ReleasedOptions, keyof Renamed[Model] & keyof ReleasedOptions> &
  ReleasedRunOptions;
