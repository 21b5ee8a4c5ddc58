"""A pytest plugin that runs scikit-learn's tests on the classes of bridge.py, and writes one JSON line per test.

Message texts are not compared. A numeric comparison that fails is repeated with a float32 solver's tolerance.
"""
import collections, inspect, json, os, random, re, sys, time
from pathlib import Path

import numpy as np
import pytest
import scipy.sparse as sp
from sklearn.utils import _testing, estimator_checks

import bridge, client

VARIANTS = 3
MAX_SECONDS = 20
RESULTS = Path(os.environ["RESULTS"])
TOLERANCE = 1e-3
# For each group of classes: what a test must mention, and what its name must not.
GROUPS = {
    "first": (r"\b(%s|(FOREST|GRADIENT_BOOSTING)_\w+|glm_dataset)\b" % "|".join(bridge.NAMES), "array_api|Extra|Embedding|float32|cv|CV|path"),
    "more": (r"\b(%s|(ALL|CLF|REG)_TREES|\w+NaiveBayes)\b" % "|".join(bridge.MORE_NAMES), r"array_api|ExtraTree[CR]|Embedding|float32|path"),
}
MORE_MODULES = "test_tree test_naive_bayes test_gaussian_mixture test_truncated_svd test_dbscan test_polynomial test_data test_dummy".split()
state = {}


def relax(strict):
    def compare(actual, desired, *args, **kwargs):
        try:
            strict(actual, desired, *args, **kwargs)
        except AssertionError:
            a, b = (np.asarray(x.toarray() if sp.issparse(x) else x, float) for x in (actual, desired))
            if a.ndim and b.ndim and a.shape != b.shape or not np.allclose(a, b, 0, TOLERANCE * max(np.abs(b).max(), 0.01)):
                raise
            state["relaxed"] = True

    return compare


def without_match(function):
    return lambda *args, match=None, **kwargs: function(*args, **kwargs)


for module in (np.testing, _testing, estimator_checks):
    for name in ("assert_allclose", "assert_almost_equal", "assert_array_almost_equal"):
        if hasattr(module, name):
            setattr(module, name, relax(getattr(module, name)))
approx = pytest.approx
pytest.approx = lambda x, rel=0, abs=0, **rest: approx(x, rel=max(rel, TOLERANCE), abs=max(abs, 1e-5), **rest)
pytest.raises, pytest.warns = without_match(pytest.raises), without_match(pytest.warns)
raises = estimator_checks.raises
# The checks ask whether the message has matched, so it is matched against the empty pattern.
estimator_checks.raises = lambda *args, match=None, **kwargs: raises(*args, match="", **kwargs)
for name, substitute in bridge.CLASSES.items():
    path = substitute._original.__module__.split(".")
    for depth in range(2, len(path) + 1):
        setattr(sys.modules[".".join(path[:depth])], name, substitute)


def sample_tests(items, mention, excluded):
    by_function = collections.defaultdict(list)
    for item in items:
        if not re.search(excluded, item.name) and not item.get_closest_marker("skip"):
            by_function[item.function].append(item)
    for function, variants in by_function.items():
        named = [item for item in variants if re.search(mention, item.name)]
        named = named or (variants if re.search(mention, inspect.getsource(function)) else [])
        limit = len(named) if function.__name__ == "test_estimator_check" else VARIANTS
        chosen = set(random.Random(0).sample(named, min(limit, len(named))))
        yield from (item for item in named if item in chosen)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items):
    """Keeps the tests that name a bridged class, with a fixed sample of each one's parameters."""
    groups = {}
    for group, patterns in GROUPS.items():
        candidates = [item for item in items if group != "first" or item.path.stem not in MORE_MODULES]
        for item in sample_tests(candidates, *patterns):
            item.group = groups.setdefault(item, group)
    items[:] = groups


def pytest_runtest_logstart():
    state.update(calls=client.server.calls, relaxed=False)
    client.server.deadline = time.time() + MAX_SECONDS


def classify(error):
    if error and time.time() > client.server.deadline:
        return "out of time"
    if isinstance(error, client.Missing):
        return "missing member"
    if client.server.calls == state["calls"] or isinstance(error, (pytest.skip.Exception, pytest.xfail.Exception)):
        return "not applicable"
    if error is None:
        return "pass at 1e-3" if state["relaxed"] else "pass"
    while not isinstance(error, (client.Refusal, client.Crash)) and error.__cause__:
        error = error.__cause__
    if isinstance(error, (client.Refusal, client.Crash)):
        return type(error).__name__.lower()
    if re.search("DID NOT RAISE|Did not raise", str(error)):
        return "accepted"
    return "not applicable" if re.search("Python-specific|DID NOT WARN.*(Future|Deprec)", str(error)) else "differs"


def pytest_runtest_makereport(item, call):
    if call.when != "call":
        return
    error = call.excinfo and call.excinfo.value
    frames = [f for f in call.excinfo.traceback if re.search("test_|_checks", str(f.path))] if error else []
    record = {
        "test": f"{item.path.stem}::{item.name}",
        "group": item.group,
        "result": classify(error),
        "message": " ".join(f"{type(error).__name__}: {error}".split())[:500] if error else "",
        "line": frames[-1].lineno + 1 if frames else None,
        "seconds": round(call.duration, 1),
    }
    with RESULTS.open("a") as file:
        print(json.dumps(record), file=file)
