"""Writes coefficients.jsonl, which test/apps/api/scikit-learn.test.ts compares with.

    python test/testdata/scikit-learn/coefficients.py

The first line has the data. Each further line is one fit, solved far beyond scikit-learn's default tolerance.
"""
import json
import re
import warnings
from pathlib import Path

import numpy as np
import sklearn
from sklearn.decomposition import PCA
from sklearn.exceptions import ConvergenceWarning
from sklearn.linear_model import (ElasticNet, GammaRegressor, Lasso, LinearRegression, LogisticRegression,
                                  PoissonRegressor, Ridge, TweedieRegressor)
from sklearn.svm import SVC, LinearSVC, LinearSVR

warnings.simplefilter('error', ConvergenceWarning)
random = np.random.default_rng(1)
rows = 90


def round_for_float32(values):
    return np.round(values * 64) / 64


plain = round_for_float32(random.normal(size=(rows, 5)) + 0.7 * random.normal(size=(rows, 1)) + 0.5)
score = plain @ [1.5, -1, 0.5, 0, 0]
counts = random.integers(0, 4, rows)
data = {
    'plain': plain,
    'unequal scales': plain * [1, 32, 1 / 16, 4, 1] + [0, 64, 0, 0, 8],
    'binary': (score + random.logistic(size=rows) > 1.5).astype(int),
    'multiclass': np.argmax(plain[:, :3] * 1.5 + [1, 0, -0.5] + random.gumbel(size=(rows, 3)), axis=1),
    'numbers': round_for_float32(10 + 2 * score + random.normal(size=rows)),
    'counts': random.poisson(np.exp(0.4 * score)),
    'amounts': round_for_float32(0.1 + random.gamma(3, np.exp(0.3 * score))),
    'integer weights': counts,
    'small weights': round_for_float32(random.uniform(0.5, 3, rows)) / 32,
}
lines = [{'version': sklearn.__version__, 'data': {name: values.tolist() for name, values in data.items()}}]


def camel_case(name):
    return re.sub(r'_(.?)', lambda match: match[1].upper(), name)


def fit(estimator, y, X='plain', weights=None, **params):
    model = estimator(**params)
    precise = {'tol': 1e-10, 'max_iter': 10**7, 'random_state': 0}
    if estimator in (LogisticRegression, PoissonRegressor, GammaRegressor, TweedieRegressor):
        precise['solver'] = 'saga' if params.get('l1_ratio') else 'newton-cholesky'
    model.set_params(**{name: value for name, value in precise.items() if name in model.get_params()})
    model.fit(data[X], data.get(y), **({'sample_weight': data[weights]} if weights else {}))
    names = ['coef_', 'intercept_'] if y else [
        'components_', 'explained_variance_', 'explained_variance_ratio_', 'singular_values_', 'mean_']
    values = {name: getattr(model, name) for name in names}
    if y:
        # The shape of scikit-learn's intercept varies among estimators.
        values['intercept_'] = np.resize(model.intercept_, model.coef_.shape[:-1])
    shorten = np.vectorize(lambda value: float(f'{value:.8g}'))
    lines.append({
        'estimator': estimator.__name__, 'X': X, 'y': y, 'weights': weights,
        'params': {camel_case(name): value for name, value in params.items()},
        'expected': {camel_case(name): shorten(value).tolist() for name, value in values.items()},
    })


for estimator, y, params in [
    (LogisticRegression, 'binary', {'C': 0.3}),
    (LogisticRegression, 'multiclass', {'C': 0.3}),
    (LinearSVC, 'binary', {'C': 0.3}),
    (LinearSVR, 'numbers', {'C': 0.5}),
    (LinearRegression, 'numbers', {}),
    (Ridge, 'numbers', {'alpha': 20}),
    (Lasso, 'numbers', {'alpha': 0.2}),
    (ElasticNet, 'numbers', {'alpha': 0.2, 'l1_ratio': 0.3}),
    (PoissonRegressor, 'counts', {'alpha': 0.1}),
]:
    if estimator not in (Lasso, ElasticNet):
        fit(estimator, y)
    fit(estimator, y, X='unequal scales', **params)
    fit(estimator, y, weights='small weights', **params)
    fit(estimator, y, weights='integer weights', fit_intercept=False, **params)

for y in ['binary', 'multiclass']:
    fit(LogisticRegression, y, C=0.2, l1_ratio=1)
    fit(LogisticRegression, y, C=0.2, l1_ratio=0.5)
    fit(LogisticRegression, y, weights='small weights', C=5, class_weight='balanced')
    fit(LogisticRegression, y, C=0.3, class_weight={0: 0.5, 1: 4})
    fit(LogisticRegression, y, C=np.inf)
fit(LinearSVC, 'binary', loss='hinge')
fit(LinearSVC, 'binary', class_weight='balanced', intercept_scaling=5)
fit(LinearSVC, 'binary', C=0.05, penalty='l1')
fit(LinearSVC, 'multiclass')
fit(LinearSVC, 'multiclass', C=0.1, multi_class='crammer_singer')
fit(SVC, 'binary', C=0.3, kernel='linear')
fit(LinearSVR, 'numbers', epsilon=0.5)
fit(LinearSVR, 'numbers', epsilon=0.5, loss='squared_epsilon_insensitive')
fit(GammaRegressor, 'amounts')
fit(TweedieRegressor, 'numbers')
fit(TweedieRegressor, 'counts', power=1.5, alpha=0.1)
fit(PCA, None, n_components=5)
fit(PCA, None, n_components=0.8, whiten=True)
fit(PCA, None, X='unequal scales', n_components=3)

text = ''.join(json.dumps(line, separators=(',', ':')) + '\n' for line in lines)
# JSON has no Infinity, but this number parses to it.
text = text.replace('Infinity', '1e999')
Path(__file__).with_suffix('.jsonl').write_text(text)
