"""Perpetuum's estimators with scikit-learn's signatures. Python only converts containers, and computes `score`."""
import inspect, re, warnings

import numpy as np
import scipy.sparse as sp
from sklearn import base
from sklearn.exceptions import ConvergenceWarning, NotFittedError
from sklearn.utils import all_estimators, check_array, column_or_1d
from sklearn.utils.metaestimators import available_if

from client import Missing, Model, Refusal


def camel(name):
    return re.sub(r"_(.)", lambda match: match[1].upper(), name.rstrip("_"))


# An option at scikit-learn's default is left out, unless the manual says that the library's default differs.
ALWAYS_SENT = {
    "Lasso|ElasticNet": "alpha",
    "SVC": "C gamma",
    "RandomForest.*": "min_samples_leaf max_features",
    "GradientBoosting.*": "n_estimators max_depth loss",
    "Hist.*": "max_iter max_leaf_nodes l2_regularization loss min_samples_leaf",
    "KNeighbors.*": "n_neighbors weights",
    "MLP.*": "hidden_layer_sizes max_iter early_stopping alpha learning_rate_init learning_rate",
    "LatentDirichletAllocation": "n_components",
}


def to_matrix(X):
    """Converts Python's containers. Checking the values is left to the library."""
    return check_array(X, accept_sparse=True, dtype=float, ensure_all_finite=False, ensure_min_samples=0, ensure_min_features=0)


class Bridged(base.BaseEstimator):
    def _options(self, X, y):
        name, options = type(self).__name__, {}
        always = " ".join(v for k, v in ALWAYS_SENT.items() if re.fullmatch(k, name)).split()
        for key, parameter in inspect.signature(self._original).parameters.items():
            value = getattr(self, key)
            if key in always or repr(value) != repr(parameter.default):
                options[camel(key)] = value
        if isinstance(options.get("randomState"), np.random.RandomState):
            options["randomState"] = options["randomState"].randint(2**31 - 1)
        if options.pop("warmStart", False) and "_model" in vars(self):
            options["warmStart"] = self._model
        options.pop("nJobs", None)
        if hasattr(options.get("cv"), "split") and not isinstance(options["cv"], str):
            options["cv"] = list(options["cv"].split(X, y))
        # It selects the shapes of Python's attributes, and the library has only the new ones.
        if options.get("useLegacyAttributes") is False:
            del options["useLegacyAttributes"]
        if repr(options.get("maxFeatures")) == "1.0":
            options["maxFeatures"] = "all"
        if name.startswith(("KNeighbors", "MLP")):
            options["standardize"] = False
        if name.startswith("GradientBoosting"):
            options.update(regLambda=0, **({} if "minSamplesLeaf" in options else {"minChildWeight": 1e-3}))
        if name.startswith("Hist"):
            options["minChildWeight"] = 1e-3
        if name in ("PCA", "NMF", "DictionaryLearning"):
            options.setdefault("nComponents", max(1, min(X.shape) if name == "PCA" else X.shape[1]))
        return options

    def fit(self, X, y=None, sample_weight=None, **others):
        return self._fit("fit", X, y, sample_weight, others)

    def _fit(self, method, X, y, sample_weight, others):
        name, X = type(self).__name__, to_matrix(X)
        if not (base.is_classifier(self) or base.is_regressor(self)):
            y = None
        elif y is not None:
            y = np.asarray(y)
            y = y if y.ndim == 2 and y.shape[1] > 1 else column_or_1d(y, warn=True)
        extra = {camel(key): value for key, value in others.items() if value is not None}
        if sample_weight is not None:
            weights = np.asarray(sample_weight, float)
            extra["sampleWeight"] = weights if weights.ndim else np.full(X.shape[0], weights)
        options = self._options(X, y)
        previous = vars(self).get("_model") if method == "partialFit" else None
        model = Model(name, options, X, y, *([extra] if extra else []), method=method, previous=previous)
        self._model, self._outputs = model, range(y.shape[1]) if np.ndim(y) == 2 else None
        if "Scaler" not in name and model.get("summary").get("converged") is False:
            warnings.warn("not converged", ConvergenceWarning)
        return self

    def _call(self, name, *args):
        if "_model" not in vars(self):
            raise NotFittedError("This instance is not fitted yet. Call 'fit' first.")
        return self._model.call(camel(name), *args)

    def _predict(self, name, X):
        result = self._call(name, to_matrix(X))
        if isinstance(result, dict):
            return sp.csr_array((result["value"], result["index"], result["rowStart"]), (len(result["rowStart"]) - 1, result["columns"]), float)
        if self._outputs and name.endswith("proba"):
            return [np.array(each, float) for each in result]
        return np.array(result, None if name == "apply" or name == "predict" and not base.is_regressor(self) else float)

    def __getattr__(self, name):
        if name.startswith("_") or name == "feature_names_in_":
            raise AttributeError(f"private or Python-specific: {name}")
        if "_model" not in vars(self) or not name.endswith("_"):
            raise Missing(f"MISSING: {camel(name)}")
        key = "interceptFloat64" if name == "intercept_" and base.is_classifier(self) else camel(name)
        try:
            values = [self._model.get(key, output) for output in self._outputs or [None]]
        except Refusal as error:
            raise Missing(str(error)) from None
        if name in CONTAINERS:
            return CONTAINERS[name](self, values[0])
        value = values if self._outputs and name in ("coef_", "intercept_", "classes_", "dual_gap_") else values[0]
        is_float = not re.match("n_|classes_|labels_|core_sample|converged", name)
        return np.array(value, dtype=float if is_float else None)[()]

    def __sklearn_is_fitted__(self):
        return "_model" in vars(self)

    def __sklearn_tags__(self):
        tags = self._original(**self.get_params(deep=False)).__sklearn_tags__()
        tags.array_api_support = False
        if tags.transformer_tags:
            tags.transformer_tags.preserves_dtype = ["float64"]
        return tags


class Tree:
    """The container of `tree_`."""

    def __init__(self, estimator, lists):
        self.apply, self._lists = estimator.apply, lists

    def __getattr__(self, name):
        if name.startswith("_") or camel(name) not in self._lists:
            raise Missing(f"MISSING: tree.{camel(name)}")
        values = np.array(self._lists[camel(name)])[()]
        return values[:, None] if name == "value" else values


def list_trees(forest, count):
    if forest._outputs:
        raise Missing("MISSING: the trees of several outputs")
    name = "DecisionTreeClassifier" if base.is_classifier(forest) else "DecisionTreeRegressor"
    trees = [CLASSES[name]() for _ in range(count)]
    for index, tree in enumerate(trees):
        tree._model, tree._outputs = forest._model.get_part(index, name), None
    return trees


def compact_matrices(mixture, matrices):
    """scikit-learn keeps only the free parameters of a covariance type."""
    full = np.array(matrices, float)
    return {"full": full, "tied": full[0], "diag": full.diagonal(0, 1, 2), "spherical": full[:, 0, 0]}[mixture.covariance_type]


CONTAINERS = {
    "tree_": Tree,
    "estimators_": list_trees,
    **dict.fromkeys(["covariances_", "precisions_"], compact_matrices),
    **dict.fromkeys(["coefs_", "intercepts_"], lambda _, layers: [np.array(layer, float) for layer in layers]),
}


def forward(name):
    def method(self, X):
        return self._predict(name, X)

    method.__name__ = name
    if not name.endswith("proba"):
        return method
    return available_if(lambda self: vars(self).get("probability", True) is True)(method)


def partial_fit(self, X, y, classes=None, sample_weight=None):
    return self._fit("partialFit", X, y, sample_weight, {"classes": classes})


def kneighbors(self, X=None, n_neighbors=None, return_distance=True):
    found = self._call("kneighbors", X if X is None else to_matrix(X), {} if n_neighbors is None else {"nNeighbors": n_neighbors})
    return (np.array(found["distances"], float), np.array(found["indices"])) if return_distance else np.array(found["indices"])


def get_feature_names_out(self, input_features=None):
    return np.array(self._call("get_feature_names_out", *([] if input_features is None else [input_features])), object)


def forward_stages(name):
    def method(self, X):
        yield from map(np.array, self._call(name, to_matrix(X)))

    return method


SPECIAL = {
    "PCA": {
        **{name: lambda self, name=name: np.array(self._call(name), float) for name in ("get_covariance", "get_precision")},
        "score_samples": forward("score_samples"),
        "score": lambda self, X, y=None: self.score_samples(X).mean(),
    },
    "NearestNeighbors": {"kneighbors": kneighbors},
    "LatentDirichletAllocation": {"perplexity": forward("perplexity")},
    "GaussianMixture": {
        **{name: forward(name) for name in ("score_samples", "aic", "bic")},
        "score": lambda self, X, y=None: self._call("score", to_matrix(X))["logLikelihood"],
        "sample": lambda self, n_samples=1: tuple(np.array(self._call("sample", n_samples)[key]) for key in "Xy"),
        "fit_predict": lambda self, X, y=None: self.fit(X).predict(X),
    },
}


def define(name, original):
    signature = inspect.signature(original.__init__)

    def __init__(self, *args, **kwargs):
        bound = signature.bind(self, *args, **kwargs)
        bound.apply_defaults()
        vars(self).update(list(bound.arguments.items())[1:])

    __init__.__signature__ = signature
    methods = ("predict", "predict_proba", "predict_log_proba", "decision_function", "transform", "inverse_transform", "apply")
    members = {method: forward(method) for method in methods if hasattr(original, method)}
    members.update({name: forward_stages(name) for name in ("staged_predict", "staged_predict_proba") if hasattr(original, name)})
    mixins = (base.ClassifierMixin, base.RegressorMixin, base.ClusterMixin, base.TransformerMixin)
    if "KMeans" in name:
        members["score"] = lambda self, X, y=None: -self._model.call("score", to_matrix(X))["inertia"]
    if hasattr(original, "get_feature_names_out"):
        members["get_feature_names_out"] = get_feature_names_out
    if name.startswith("DecisionTree"):
        members.update(get_depth=lambda self: self._call("get_depth"), get_n_leaves=lambda self: self._call("get_n_leaves"))
    members.update(SPECIAL.get(name, {}))
    if re.fullmatch(r"\w+NB|MLP\w+", name):
        members["partial_fit"] = partial_fit
    members.update(__init__=__init__, __module__=__name__, _original=original, _parameter_constraints=original._parameter_constraints)
    return type(name, (Bridged, *(m for m in mixins if issubclass(original, m))), members)


NAMES = """LinearRegression Ridge Lasso ElasticNet LogisticRegression PoissonRegressor GammaRegressor TweedieRegressor
LinearSVC LinearSVR SVC RandomForestClassifier RandomForestRegressor GradientBoostingClassifier GradientBoostingRegressor
HistGradientBoostingClassifier HistGradientBoostingRegressor KNeighborsClassifier KNeighborsRegressor MLPClassifier
MLPRegressor KMeans MiniBatchKMeans PCA NMF DictionaryLearning LatentDirichletAllocation""".split()
# Their tests are sampled apart, so that a new class leaves the sample of the others as it is.
MORE_NAMES = """DecisionTreeClassifier DecisionTreeRegressor ExtraTreesClassifier ExtraTreesRegressor GaussianNB MultinomialNB
BernoulliNB GaussianMixture TruncatedSVD NearestNeighbors DBSCAN PolynomialFeatures RobustScaler DummyClassifier LassoCV
ElasticNetCV RidgeCV LogisticRegressionCV""".split()
CLASSES = {name: define(name, original) for name, original in all_estimators() if name in NAMES + MORE_NAMES}
globals().update(CLASSES)
