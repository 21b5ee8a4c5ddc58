"""scikit-learn's estimator checks, except those that its own class is expected to fail."""
import pytest
from sklearn.utils._test_common.instance_generator import PER_ESTIMATOR_XFAIL_CHECKS
from sklearn.utils.estimator_checks import estimator_checks_generator

import bridge

SMALL = {"n_estimators": 10, "n_clusters": 2, "n_components": 2}
EXPECTED = {original.__name__: checks for original, checks in PER_ESTIMATOR_XFAIL_CHECKS.items()}


def list_checks():
    for name, substitute in bridge.CLASSES.items():
        estimator = substitute()
        estimator.set_params(**{key: value for key, value in SMALL.items() if key in estimator.get_params()})
        if name.startswith(("Hist", "Latent", "Dictionary")):
            estimator.set_params(max_iter=20)
        if name.endswith("CV"):
            estimator.set_params(cv=3, **{key: 3 for key in ("Cs", "alphas") if isinstance(estimator.get_params().get(key), int)})
        for instance, check in estimator_checks_generator(estimator):
            if check.func.__name__ not in EXPECTED.get(name, {}):
                yield pytest.param(instance, check, id=f"{name}-{check.func.__name__}")


@pytest.mark.parametrize("estimator, check", list(list_checks()))
def test_estimator_check(estimator, check):
    check(estimator)
