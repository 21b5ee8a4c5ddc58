// Clusters of rows.
//
//     const model = await new Kmeans({ clusters: 4 }).fit(rows);    // objects, arrays, typed arrays
//     const numbers = await model.predict(rows);                    // 0 to 3
import { declareAsFloat32 } from './matrix-offsets.ts';
import type { Metrics, Settings } from '../../models/core/options.ts';
import { kmeans } from '../../models/clusters/kmeans.ts';
import type { Explanation } from '../../models/explain/explanation.ts';
import type { FitOptions } from './estimator.ts';
import type { ExplainOptions } from './explain-request.ts';
import type { Fitted, FitSummary } from './fitted.ts';
import { defineUnsupervised } from './estimator-factories.ts';
import type { Numbers } from './matrix.ts';
import { Predictor } from './predictor.ts';
import type { AnyRow } from './rows.ts';
import { addOffsets } from '../../data/offsets/saved.ts';

export type KmeansFitOptions = FitOptions & Settings<typeof kmeans>;

/** Fitted clusters. It is plain data. */
export class KmeansModel {
  readonly summary: FitSummary;
  readonly #predictor: Predictor<number>;

  constructor(fitted: Fitted, options: FitOptions) {
    this.summary = fitted.summary;
    this.#predictor = new Predictor(this, fitted, options, {
      labels: 'none',
      read: (predictions) => (predictions.kind === 'classes' ? Array.from(predictions.best) : []),
    });
  }

  /** Clusters × columns, row-major. Float64 if a column is far from zero. */
  get centres(): Float32Array {
    const { fitted, offsets } = this.#predictor;
    const centres = addOffsets(
      this.#predictor.findFloatTensor('centres'),
      fitted.facts['features'] as number,
      offsets,
    );
    return declareAsFloat32(centres);
  }

  /** Names of the columns of `centres`: `age`, `city=Paris`. Empty if it was trained on rows of numbers. */
  get columns(): readonly string[] {
    return this.#predictor.columns;
  }

  /** The cluster of every row, from 0. @throws ERR_CONFIG when X lacks columns. */
  predict<R extends AnyRow>(X: Numbers | readonly R[]): Promise<number[]> {
    return this.#predictor.predict(X);
  }

  /** Evaluates the clusters. `inertia` is the sum of squared distances to the centres; `meanDistance` is their mean. */
  async score<R extends AnyRow>(X: Numbers | readonly R[]): Promise<Metrics> {
    return (await this.#predictor.evaluate(X)).metrics;
  }

  /** Describes each cluster: its centre in the columns' units, and its size in `X` or in the training data. */
  explain<R extends AnyRow>(
    X?: Numbers | readonly R[],
    options: Pick<ExplainOptions, 'show' | 'page'> = {},
  ): Promise<Explanation> {
    return this.#predictor.explain(X, options);
  }

  /** Saves the model like `perpetuum train --out`; `load` and the command line read it. */
  save(directory: string): Promise<void> {
    return this.#predictor.save(directory);
  }
}

/** K-means: see docs/reference/clusters.md. */
export const Kmeans = defineUnsupervised<KmeansFitOptions, KmeansModel>(kmeans, KmeansModel);
export type Kmeans = InstanceType<typeof Kmeans>;
