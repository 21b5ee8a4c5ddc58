# The peers of the jobs on tables. The answer to a job is its test predictions.
# A peer gets the preprocessing that a careful user would choose: see `encode`.
import importlib
import re

import lightgbm
import numpy
import pandas
from sklearn import calibration, cluster, decomposition, ensemble, linear_model, mixture, naive_bayes, neighbors, neural_network, svm, tree
from sklearn.base import is_regressor
from sklearn.compose import make_column_transformer
from sklearn.feature_extraction.text import CountVectorizer, TfidfVectorizer
from sklearn.impute import SimpleImputer
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler
from sklearn.utils.validation import has_fit_parameter

modules = [calibration, cluster, decomposition, ensemble, linear_model, mixture, naive_bayes, neighbors, neural_network, svm, tree, lightgbm]
aliases = {'LinearClassifier': 'LogisticRegression', 'LinearRegressor': 'RidgeCV'}
log_links = ('Poisson', 'Gamma', 'Tweedie')
unscaled = ('KMeans', 'TruncatedSVD', 'MultinomialNB', 'BernoulliNB')


def encode(columns, scales):
    """Imputes and standardizes numbers; categories and tags become indicators, and text becomes TF-IDF."""
    def named(kind):
        return [column['name'] for column in columns if column['kind'] == kind]

    numbers = make_pipeline(SimpleImputer(), StandardScaler(with_mean=scales, with_std=scales))
    return make_column_transformer(
        (numbers, named('number')),
        (OneHotEncoder(handle_unknown='ignore'), named('category')),
        *[(TfidfVectorizer(), name) for name in named('text')],
        *[(CountVectorizer(token_pattern='[^,]+'), name) for name in named('tags')],
        sparse_threshold=0,
    )


def create_members(value):
    """Creates the estimators in an option of an ensemble. Each is a name with options."""
    if isinstance(value, list):
        return [(name, create_members(member)) for name, member in value]
    return create(**value)


def create(name, options):
    name = aliases.get(name, name)
    members = {key: create_members(options.pop(key)) for key in ('estimator', 'estimators') if key in options}
    # Importing umap-learn takes many seconds.
    sources = [importlib.import_module('umap')] if name == 'UMAP' else modules
    model = next(getattr(module, name) for module in sources if hasattr(module, name))(**members)
    known = model.get_params()
    fixed = {key: value for key, value in {'random_state': 1, 'n_jobs': 1}.items() if key in known}
    quiet = {'verbose': -1} if name.startswith('LGBM') else {}
    own = {re.sub('(?<=[a-z])[A-Z]', lambda m: '_' + m[0].lower(), key): value for key, value in options.items()}
    return model.set_params(**fixed, **quiet, **own)


def to_frame(rows, columns):
    frame = pandas.DataFrame(rows)
    for column in columns:
        cells = frame[column['name']]
        frame[column['name']] = cells.astype(float) if column['kind'] == 'number' else cells.fillna('').astype(str)
    return frame


def extend_clusters(model, X):
    """scikit-learn's DBSCAN has no `predict`: a row joins the nearest core point within `eps`."""
    distances, nearest = neighbors.NearestNeighbors(n_neighbors=1, metric=model.metric).fit(model.components_).kneighbors(X)
    return numpy.where(distances <= model.eps, model.labels_[model.core_sample_indices_][nearest], -1).ravel()


def extend_hierarchy(model, X, X_test):
    """Nor has its HDBSCAN: a row joins the neighbour with the least mutual reachability, if that is below the birth of its cluster."""
    k = model.min_samples or model.min_cluster_size
    search = neighbors.NearestNeighbors(metric=model.metric).fit(X)
    cores = search.kneighbors(X, k)[0][:, -1]
    distances, nearest = search.kneighbors(X_test, min(2 * k, len(X)))
    heights = numpy.maximum(numpy.maximum(distances, cores[nearest]), distances[:, [k - 2]] * (k > 1))
    labels = model.labels_[nearest[numpy.arange(len(nearest)), heights.argmin(1)]]
    # A cluster is born where a node with only its rows joins one with others. -2 stands for several labels.
    nodes, births = list(model.labels_), numpy.zeros(model.labels_.max() + 3)
    for left, right, height, _ in model._single_linkage_tree_:
        births[[nodes[left], nodes[right]]] = height
        nodes.append(nodes[left] if nodes[left] == nodes[right] else -2)
    return numpy.where(heights.min(1) <= births[labels], labels, -1)


def name_values(names, rows):
    return [dict(zip(names, row)) for row in rows.tolist()]


def answer(job):
    train, test = (to_frame(job[part], job['columns']) for part in ('train', 'test'))
    model = create(job['name'], job['options'])
    encoder = encode(job['columns'], scales=job['name'] not in unscaled)
    X, X_test = encoder.fit_transform(train), encoder.transform(test)
    weighted = 'repeats' in train and has_fit_parameter(model, 'sample_weight')
    weights = {'sample_weight': train['repeats'].to_numpy()} if weighted else {}
    if is_regressor(model):
        # Networks and SVMs expect labels of about unit size.
        y = train['outcome'].to_numpy(float)
        has_log_link = job['name'].startswith(log_links) or job['options'].get('objective', '').title() in log_links
        offset, unit = (0, y.mean()) if has_log_link else (y.mean(), y.std() or 1)
        return (offset + unit * model.fit(X, (y - offset) / unit, **weights).predict(X_test)).tolist()
    model.fit(X, train.get('outcome'), **weights)
    extensions = {'DBSCAN': lambda: extend_clusters(model, X_test), 'HDBSCAN': lambda: extend_hierarchy(model, X, X_test)}
    outputs = {
        'prediction': extensions.get(job['name'], lambda: model.predict(X_test)),
        'probabilities': lambda: name_values(model.classes_, model.predict_proba(X_test)),
        'density': lambda: model.score_samples(X_test) - numpy.log(encoder['pipeline'][-1].scale_).sum(),
        'reconstruction': lambda: name_values([column['name'] for column in job['columns']], model.inverse_transform(model.transform(X_test))),
        'neighbours': lambda: model.kneighbors(X_test, return_distance=False),
        'mapNeighbours': lambda: neighbors.NearestNeighbors(n_neighbors=model.n_neighbors).fit(model.embedding_).kneighbors(model.transform(X_test))[1],
    }
    return numpy.asarray(outputs[job['output']]()).tolist()
