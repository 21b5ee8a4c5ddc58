// In scikit-learn, `fit` changes the estimator; here it returns a model. A program that uses an estimator as if it were
// fitted gets an error that shows the fix.
import { throwConfigError } from '../../../base/errors.ts';

const methods =
  /^(predict\w*|transform(One)?|inverseTransform|decisionFunction|score|report|save|explain|shapValues|recommend|similarItems|kneighbors|radiusNeighbors|scoreSamples|bic|aic)$/;
const attributes =
  /^(coef|intercept|classes|featureImportances|clusterCenters|labels|inertia|components|factors|explainedVariance(Ratio)?|best(Params|Score|Estimator|Iteration)|cvResults|[a-z]\w*_)$/;

/** The prototype of estimators. It is a proxy so that `'predict' in estimator` stays false, and assignments work. */
export const unfittedPrototype: object = new Proxy(
  {},
  {
    get(target, key, receiver): unknown {
      const name = String(key);
      const fail = (suffix: string): never => {
        const rule = `${name} belongs to the model that fit returns, not to the estimator`;
        const member = name.replace(/_(.?)/g, (_, letter: string) => letter.toUpperCase());
        const remedy = `const model = await estimator.fit(…); model.${member}${suffix}`;
        return throwConfigError(`${rule}\n${remedy}`);
      };
      if (name === 'partialFit')
        return () =>
          throwConfigError(
            'partialFit is for naive Bayes, MLPs and NearestNeighbors: use estimator.clone({ warmStart: model }).fit(…)',
          );
      if (methods.test(name)) return () => fail('(…)');
      return attributes.test(name) ? fail('') : Reflect.get(target, key, receiver);
    },
  },
);
