// Chains a preprocessing step and a model: the model learns from the step's output.
//
//     const model = await pipeline(new Lda({ topics: 20 }), new Logistic()).fit(texts, labels);
//     await model.predict(['another text']);
import type { Metrics } from '../../models/core/options.ts';

/** A transformation that is fitted first. */
export type Step<Input, Output> = {
  fit(X: Input): Promise<{ transform(X: Input): Promise<Output> }>;
};

type FittedModel<Output, Y, P> = {
  predict(X: Output): Promise<P[]>;
  score(X: Output, y?: Y): Promise<Metrics>;
};

export type Pipeline<Input, Y, P> = {
  fit(X: Input, y: Y): Promise<FittedModel<Input, Y, P>>;
};

export function pipeline<Input, Output, Y, P>(
  step: Step<Input, Output>,
  model: { fit(X: Output, y: Y): Promise<FittedModel<Output, Y, P>> },
): Pipeline<Input, Y, P> {
  return {
    async fit(X, y) {
      const first = await step.fit(X);
      const second = await model.fit(await first.transform(X), y);
      return {
        predict: async (rows) => second.predict(await first.transform(rows)),
        score: async (rows, labels) => second.score(await first.transform(rows), labels),
      };
    },
  };
}
