// Classes that fit arrays with the defaults of the command line's linear models. The library's own have scikit-learn's: another
// tolerance, loss and multiclass strategy, and a regularized intercept.
import {
  defineClassifier,
  defineRegressor,
} from '../../src/apps/api/estimators/estimator-factories.ts';
import { logistic } from '../../src/models/linear/logistic/model.ts';
import { mlr } from '../../src/models/linear/mlr/model.ts';
import { svm } from '../../src/models/linear/svm/model.ts';
import { svr } from '../../src/models/linear/svm/svr.ts';

export const PlainLogistic = defineClassifier(logistic, { name: 'PlainLogistic' });
export const PlainMlr = defineClassifier(mlr, { name: 'PlainMlr' });
export const PlainSvm = defineClassifier(svm, { name: 'PlainSvm' });
export const PlainSvr = defineRegressor(svr, { name: 'PlainSvr' });
