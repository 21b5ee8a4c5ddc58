"""Writes selection.json: scikit-learn's metrics, splits, scalers and search results for a small data set."""
import json
import pathlib

import numpy as np
import sklearn
from sklearn import linear_model, metrics, model_selection, pipeline, preprocessing

random = np.random.default_rng(0)
X = (random.normal(size=(23, 3)) * [1, 5, 0] + [0, 40, 0.1]).round(2)
three = random.integers(0, 3, 23)
target = (10 + 2 * X[:, 0] + random.normal(size=23)).round(2)
data = dict(X=X, three=three, guess=np.where(random.random(23) < .6, three, 1), two=three % 2,
            scores=random.random(23).round(1), target=target, estimate=(target + random.normal(1, size=23)).round(2),
            groups=random.integers(0, 6, 23))
weights = random.integers(0, 4, 23)


def camel(name):
    first, *rest = name.split('_')
    return first + ''.join(word.title() for word in rest)


def rename(options):
    return {camel(name): value for name, value in options.items()}


calls = []
for names, inputs, variants in [
    ('silhouette_score calinski_harabasz_score davies_bouldin_score', 'X three', [{}]),
    ('adjusted_rand_score normalized_mutual_info_score v_measure_score homogeneity_score completeness_score', 'three guess', [{}]),
    ('matthews_corrcoef cohen_kappa_score precision_recall_fscore_support', 'three guess', [{}, dict(sample_weight=weights)]),
    ('jaccard_score f1_score', 'three guess', [dict(average=a) for a in (None, 'micro', 'weighted')]),
    ('fbeta_score', 'three guess', [dict(beta=2, average='macro')]),
    ('roc_curve precision_recall_curve', 'two scores', [{}, dict(pos_label=0), dict(sample_weight=weights)]),
    ('mean_absolute_percentage_error mean_squared_log_error root_mean_squared_log_error explained_variance_score '
     'mean_poisson_deviance', 'target estimate', [{}, dict(sample_weight=weights)]),
    ('max_error', 'target estimate', [{}]),
    ('mean_pinball_loss', 'target estimate', [dict(alpha=.9)]),
]:
    calls += [[camel(name), inputs.split(), rename(options), getattr(metrics, name)(*map(data.get, inputs.split()), **options)]
              for name in names.split() for options in variants]

splits = [[name, rename(options), list(getattr(model_selection, name)(**options).split(X, three))] for name, options in [
    ('KFold', {}), ('StratifiedKFold', dict(n_splits=3)), ('TimeSeriesSplit', {}),
    ('TimeSeriesSplit', dict(n_splits=3, gap=2, test_size=4, max_train_size=10))]]
scalers = [[name, rename(options), [(s := getattr(preprocessing, name)(**options).fit(X)).scale_, s.transform(X[:3])]]
           for name, options in [('StandardScaler', {}), ('StandardScaler', dict(with_mean=False)),
                                 ('MinMaxScaler', dict(feature_range=(-1, 2)))]]
model = pipeline.make_pipeline(preprocessing.StandardScaler(), linear_model.Ridge())
options = dict(cv=model_selection.KFold(3), scoring=['r2', 'neg_mean_absolute_percentage_error'], return_train_score=True)
grids = [{'ridge__alpha': [30, 1]}, {'standardscaler': ['passthrough'], 'ridge__alpha': [9]}]
folds, search = [{camel(name): column for name, column in result.items() if 'test' in name or 'train' in name} for result in (
    model_selection.cross_validate(model, X, target, **options),
    model_selection.GridSearchCV(model, grids, refit=False, **options).fit(X, target).cv_results_)]
result = dict(version=sklearn.__version__, data=data, calls=calls, splits=splits, scalers=scalers, folds=folds, search=search)
text = json.dumps(result, default=lambda array: array.tolist(), separators=(',', ':'))
pathlib.Path(__file__).with_suffix('.json').write_text(text.replace('Infinity', '1e999') + '\n')
