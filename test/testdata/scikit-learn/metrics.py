"""Writes metrics.jsonl: small inputs, and what scikit-learn's metric functions return for them."""
import json
import warnings
from pathlib import Path

import numpy as np
from sklearn import metrics

warnings.simplefilter("ignore")
rng = np.random.default_rng(1)
renamed = {"brier_score_loss": "brierScore"}


def camel(name):
    first, *rest = name.split("_")
    return renamed.get(name, first + "".join(word.title() for word in rest))


def record(actual, predicted, calls):
    """One line for each weighting. Calls that scikit-learn refuses are left out, and NaN is null."""
    weights = [1.0, *rng.choice([0, 0.5, 1, 3], len(actual) - 1).tolist()]
    for sample_weight in (None, weights):
        results = []
        for name, options in calls:
            extra = {"multi_class": "ovr"} if name == "roc_auc_score" else {}
            try:
                value = getattr(metrics, name)(actual, np.array(predicted), sample_weight=sample_weight, **options, **extra)
            except ValueError:
                continue
            value = None if np.isnan(value).any() else np.round(value, 12).tolist()
            results.append([camel(name), {camel(key): x for key, x in options.items()}, value])
        yield json.dumps([actual, predicted, sample_weight, results], separators=(",", ":"))


def classify(labels, actual):
    predicted = [labels[i] for i in rng.integers(len(labels), size=len(actual))]
    variants = [{}, {"zero_division": 1}, {"pos_label": labels[0]}, {"average": "macro"}, {"average": "weighted"}]
    variants += [{"average": "micro", "labels": labels[1:]}, {"average": "macro", "labels": labels}]
    calls = [("f1_score", options) for options in variants]
    calls += [(name, options) for name in ("precision_score", "recall_score") for options in variants[1:4:2]]
    calls += [("accuracy_score", {}), ("balanced_accuracy_score", {}), ("confusion_matrix", {})]
    calls += [("confusion_matrix", {"labels": labels[:0:-1]})]
    yield from record(actual, actual if len(set(actual)) == 1 else predicted, calls)
    scores = rng.multinomial(10, np.ones(len(labels)) / len(labels), len(actual)) / 10
    calls = [(name, {}) for name in ("roc_auc_score", "average_precision_score", "log_loss", "brier_score_loss")]
    calls += [("log_loss", {"labels": labels}), ("roc_auc_score", {"average": "weighted"})]
    if len(labels) == 2:
        calls += [("average_precision_score", {"pos_label": labels[0]})]
    elif len(set(actual)) == 1:
        return
    yield from record(actual, (scores[:, 1] if len(labels) == 2 else scores).tolist(), calls)


lines = []
for labels in ([0, 1], [-1, 1], [1, 2], [2, 10], [False, True], ["bad", "good"], ["ja", "nein"], [3, 20, 100]):
    for frequent in (labels[0], labels[-1]):
        lines += classify(labels, labels[::-1] * 2 + [frequent] * 4)
        if labels[-1] in (1, 2):
            lines += classify(labels, [frequent] * 3)
names = ["root_mean_squared_error", "mean_squared_error", "mean_absolute_error", "median_absolute_error", "r2_score"]
pairs = [rng.normal(size=(2, rows)).round(2).tolist() for rows in (1, 2, 6, 7, 12)]
for actual, predicted in pairs + [([5, 5, 5], [5, 5, 5]), ([5, 5, 5], [4, 5, 6])]:
    lines += record(actual, predicted, [(name, {}) for name in names])
lines += record([0, 1], [1 - 1e-10, 1e-12], [("log_loss", {})])
Path(__file__).with_suffix(".jsonl").write_text("\n".join(lines) + "\n")
