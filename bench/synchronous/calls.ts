// All measured calls. The type check fails on a synchronous export or method that has neither a call nor a reason here.
import type { DataTable, TreeMembers } from '../../src/index.ts';
import type { Library } from '../quality/library.ts';
import type { Call } from './call.ts';
import { dataCalls } from './data.ts';
import { metricCalls } from './metrics.ts';
import { modelCalls } from './models.ts';

const measured = [...metricCalls, ...dataCalls, ...modelCalls];

type SynchronousKeys<Owner> = {
  [Key in keyof Owner & string]: Owner[Key] extends (...args: never) => infer Result
    ? [Result] extends [PromiseLike<unknown> | AsyncIterable<unknown>]
      ? never
      : Key
    : never;
}[keyof Owner & string];

type Instances = {
  [Name in keyof Library]: Library[Name] extends abstract new (...args: never) => infer Instance
    ? Instance
    : unknown;
} & { DataTable: DataTable; TreeMembers: TreeMembers };

type SynchronousName =
  | SynchronousKeys<Library>
  | { [Name in keyof Instances]: `${Name}.${SynchronousKeys<Instances[Name]>}` }[keyof Instances];

/** The calls that are not measured, by reason. */
type Reasons = {
  'another name of a measured call': 'brierScore' | `${string}.intervalOf`;
  'copies or builds options':
    | 'clone'
    | 'makePipeline'
    | 'makeScorer'
    | 'pipeline'
    | 'withWarnings'
    | `${string}.${'clone' | 'getParams' | 'setParams' | 'getNSplits'}`;
  'looks up or copies what the model has stored':
    | `${string}.${'evalsResult' | 'truncate' | 'weightOf' | 'getFeatureNamesOut'}`
    | `DummyClassifierModel.${'predictOne' | 'predictProbaOne'}`
    | `MatrixFactorizationModel.${'rowOf' | 'tensor'}`
    | 'TargetsModel.of'
    | `VectorIndex.${'get' | 'has' | 'keys'}`
    | 'exitCodeOf';
  'one dot product of two rows of factors': 'MatrixFactorizationModel.predictOne';
  'declares a custom program, or runs in its threads':
    | `define${'Coordinates' | 'Documents' | 'Program' | 'Ratings' | 'Rotation' | 'Rows' | 'Samples'}`
    | `create${'Coordinator' | 'Correlations' | 'Schedule' | 'Shard'}`
    | 'evenShards'
    | 'post'
    | 'sparseScratchBytes'
    | 'stepwise'
    | 'sumPartitions'
    | 'sumwise'
    | 'waitFor'
    | 'walkPasses';
};

type Unlisted = Exclude<
  SynchronousName,
  (typeof measured)[number]['name'] | Reasons[keyof Reasons]
>;

/** The compiler's error names what is unlisted. */
export const calls: readonly Call[] & Record<Unlisted, 'needs a call or a reason'> = measured;
