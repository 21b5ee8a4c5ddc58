"""Exports a fitted scikit-learn model in Perpetuum's format.

    from from_scikit_learn import save

    model = RandomForestClassifier().fit(X, y)
    save(model, 'churn', X)

Supports linear models, trees, forests, gradient boosting and k-means on numeric features. Linear models and k-means
can follow a StandardScaler. See docs/guide/import-and-export.md.
"""
import hashlib
import json
import os
import struct

import numpy as np


def save(model, folder, X):
    """Writes model.json and weights.safetensors. X is the training set. It provides the feature names, if it is a
    DataFrame, and the means to impute if the model does not support missing values.

    Raises ValueError unless the export reproduces the model's predictions for the first rows."""
    if hasattr(X, 'toarray'):
        raise ValueError('X is a sparse matrix: only models of tables can be saved')
    if not hasattr(X, 'shape'):
        X = np.asarray(X, 'f8')
    scaler, last = _parts(model)
    few = X[:1000]
    if hasattr(model, 'predict') and np.size(model.predict(few[:1])) > 1:
        raise ValueError('it predicts several columns: fit and save a model for each')
    if hasattr(last, 'cluster_centers_'):
        name, facts, tensors = _clusters(model, few)
    elif hasattr(last, 'coef_'):
        name, facts, tensors = _linear(model, few)
    elif scaler is None and _is_a(last, 'BaseDecisionTree', 'ForestClassifier', 'ForestRegressor'):
        name, facts, tensors = _forest(last)
    elif scaler is None and _is_a(last, 'BaseGradientBoosting'):
        name, facts, tensors = _boosting(last, few)
    else:
        raise ValueError(f'{type(last).__name__} cannot be saved for Perpetuum' + (' behind a scaler' if scaler else ''))
    _write(folder, name, {'classes': _classes(last), **_columns(X, _takes_gaps(model, few)), **facts}, tensors)


def _parts(model):
    """A pipeline's scaler and model."""
    steps = [step for _, step in getattr(model, 'steps', [('', model)])]
    if len(steps) == 1:
        return None, steps[0]
    if len(steps) == 2 and type(steps[0]).__name__ == 'StandardScaler':
        return steps
    raise ValueError('of pipelines only a StandardScaler and a model can be saved')


def _is_a(model, *names):
    return any(kind.__name__ in names for kind in type(model).__mro__)


def _classes(model):
    return [str(c) for c in getattr(model, 'classes_', [])]


def _takes_gaps(model, few):
    try:
        model.predict(few[:1] * np.nan)
        return True
    except ValueError:
        return False


def _scaling(scaler, count):
    """Mean and deviation of each column."""
    mean = scaler.mean_ if getattr(scaler, 'with_mean', False) else np.zeros(count)
    return mean, (scaler.scale_ if getattr(scaler, 'with_std', False) else np.ones(count))


def _same(found, said):
    found, said = np.asarray(found, 'f8'), np.asarray(said, 'f8')
    return found.shape == said.shape and np.allclose(found, said, 1e-4, 1e-5 * np.abs(said).max())


def _factor(scores, model, few):
    """The number by which scores of classes are multiplied before their softmax gives the probabilities."""
    for factor in (1, 2):
        powers = np.exp(factor * (scores - scores.max(axis=1, keepdims=True)))
        if _same(powers / powers.sum(axis=1, keepdims=True), model.predict_proba(few)):
            return factor
    name = type(_parts(model)[1]).__name__
    raise ValueError(f'{name} has other probabilities than models of Perpetuum: fit LogisticRegression as it is by default')


def _linear(model, few):
    scaler, last = _parts(model)
    mean, scale = _scaling(scaler, last.n_features_in_)
    weights = np.atleast_2d(last.coef_.toarray() if hasattr(last.coef_, 'toarray') else last.coef_)
    if weights.shape[1] != len(scale):
        raise ValueError(f'{type(last).__name__} does not have a weight for each column')
    weights = weights / scale
    start = np.atleast_1d(getattr(last, 'intercept_', 0)) - weights @ mean
    scores = np.asarray(few, 'f8') @ weights.T + start
    if not hasattr(last, 'classes_'):
        said = np.reshape(model.predict(few), scores.shape)
        if not _same(scores, said) and not _same(np.exp(scores), said):
            raise ValueError(f'{type(last).__name__} predicts neither a sum of its columns nor a power of e')
        loss = {} if _same(scores, said) else {'loss': {'kind': 'poisson'}}
        return 'lasso', {'intercept': float(start[0]), **loss}, {'weights': weights[0].astype('f4')}
    binary = len(weights) == 1
    both = np.c_[np.zeros(len(scores)), scores] if binary else scores
    name, facts = ('logistic' if binary else 'mlr'), {'intercept': True}
    if hasattr(model, 'predict_proba'):
        factor = _factor(both, model, few)
        weights, start = factor * weights, factor * start
    else:
        name, facts = 'svm', {**facts, 'together': False, 'calibrated': False}
        if not np.array_equal(last.classes_[both.argmax(axis=1)], model.predict(few)):
            raise ValueError(f'{type(last).__name__} does not choose the class with the best score: fit LinearSVC')
    return name, facts, {'weights': (weights[0] if binary else weights.T).astype('f4'), 'intercept': start.astype('f4')}


def _clusters(model, few):
    scaler, last = _parts(model)
    mean, scale = _scaling(scaler, last.n_features_in_)
    centres = last.cluster_centers_ * scale + mean
    apart = [(((np.asarray(few, 'f8') - centre) / scale) ** 2).sum(axis=1) for centre in centres]
    if not np.array_equal(np.argmin(apart, axis=0), model.predict(few)):
        raise ValueError(f'{type(last).__name__} does not choose the nearest centre')
    sizes = np.bincount(last.labels_[last.labels_ >= 0], minlength=len(centres))
    facts = {'clusters': len(centres), 'sizes': sizes.tolist()}
    return 'kmeans', facts, {'centres': centres.astype('f4'), 'scales': (1 / scale).astype('f4')}


def _forest(model):
    classes = _classes(model)
    trees = [tree.tree_ for tree in getattr(model, 'estimators_', [model])]
    facts = {'task': 'classification' if classes else 'regression', 'link': 'votes', 'offset': 0,
             'outputs': len(classes) or 1, 'trees': len(trees)}
    shares = [tree.value[:, 0, :] / tree.value[:, 0, :].sum(axis=1, keepdims=True) if classes else tree.value[:, 0, 0]
              for tree in trees]
    return 'random-forest', facts, _trees(trees, shares)


def _boosting(model, few):
    classes = _classes(model)
    trees = [tree.tree_ for turn in model.estimators_ for tree in turn]
    values = [model.learning_rate * tree.value[:, 0, 0] for tree in trees]
    outputs = model.estimators_.shape[1]
    leaves = np.stack([value[tree.apply(np.asarray(few, 'f4', 'C'))] for tree, value in zip(trees, values)])
    sums = leaves.reshape(-1, outputs, len(few)).sum(axis=0).T
    scores = np.reshape(model.decision_function(few) if classes else model.predict(few), sums.shape)
    start = (scores - sums)[0]
    if not _same(sums + start, scores):
        raise ValueError('its init is another model, which cannot be saved with it: fit it without one')
    if classes:
        factor = _factor(scores if outputs > 1 else np.c_[np.zeros(len(few)), scores], model, few)
        values = [factor * (value + (start[i] if i < outputs else 0)) for i, value in enumerate(values)]
    link = 'sum' if not classes else 'logistic' if outputs == 1 else 'softmax'
    facts = {'task': 'classification' if classes else 'regression', 'link': link,
             'offset': 0 if classes else float(start[0]), 'outputs': outputs, 'trees': len(trees)}
    return 'boosting', facts, _trees(trees, values)


def _trees(trees, values):
    """Nodes with their children side by side; values: a number for each node, or the shares of classes."""
    nodes, notes, starts, words = [], [], [(0, 0)], []
    for tree, value in zip(trees, values):
        first, order, own = len(words), [0], []
        missing_left = getattr(tree, 'missing_go_to_left', np.zeros(tree.node_count, 'i4'))
        for at in order:
            left = tree.children_left[at]
            notes.append((0, tree.weighted_n_node_samples[at]))
            if left >= 0:
                own.append((tree.feature[at], _bits(_below(tree.threshold[at])), len(order), int(missing_left[at])))
                order += [left, tree.children_right[at]]
            elif value.ndim == 1:
                own.append((-1, _bits(value[at]), 0, 0))
            else:
                shares = [(k, share) for k, share in enumerate(value[at]) if share > 0]
                own.append((-1, len(words) - first, 0, 8))
                words += [len(shares)] + [cell for k, share in shares for cell in (k, _bits(share))]
        nodes += own
        starts.append((len(nodes), len(words)))
    return {'nodes': np.array(nodes, 'i4'), 'notes': np.array(notes, 'f4'),
            'starts': np.array(starts, 'i4'), 'words': np.array(words, 'i4')}


def _bits(x):
    return struct.unpack('<i', struct.pack('<f', x))[0]


def _below(x):
    """The largest float32 that is not above x."""
    near = np.float32(x)
    return np.nextafter(near, np.float32(-np.inf)) if near > x else near


def _columns(X, takes_gaps):
    names = [str(name) for name in getattr(X, 'columns', [])]
    means = np.nanmean(np.asarray(X, 'f8'), axis=0)
    count = len(means)
    features = [{'kind': 'number', 'name': names[i] if names else '', 'at': i, 'to': i,
                 **({} if takes_gaps else {'mean': float(means[i])})} for i in range(count)]
    schema = {'named': bool(names), 'fields': count, 'features': features, 'leftOut': [], 'label': None,
              'decimal': '.', 'dayFirst': True}
    return {'features': count, 'base': 0, 'scale': 1, 'storage': 'f32', 'columnNames': names, 'schema': schema}


def _write(folder, model, facts, tensors):
    head, parts, size = {}, [], 0
    for name, values in tensors.items():
        data = np.ascontiguousarray(values).tobytes()
        dtype = 'I32' if values.dtype.kind == 'i' else 'F32'
        head[name] = {'dtype': dtype, 'shape': list(values.shape), 'data_offsets': [size, size + len(data)]}
        parts.append(data)
        size += len(data)
    text = json.dumps(head, separators=(',', ':')).encode()
    text += b' ' * (-len(text) % 8)
    weights = struct.pack('<Q', len(text)) + text + b''.join(parts)
    card = {'format': 1, 'model': model, 'version': '1.0.0', 'options': {}, 'training': {'from': 'scikit-learn'},
            'facts': facts, 'modelHash': hashlib.sha256(weights).hexdigest()}
    text = json.dumps(card, indent=2, allow_nan=False)
    os.makedirs(folder, exist_ok=True)
    with open(os.path.join(folder, 'weights.safetensors'), 'wb') as file:
        file.write(weights)
    with open(os.path.join(folder, 'model.json'), 'w') as file:
        file.write(text)
