# Scores of the defaults of scikit-learn, XGBoost and LightGBM:
# python3 defaults.py peers|MLP|native LABEL class|number TRAIN.csv TEST.csv …
# Prints by program the scores of each pair of files: accuracy and log loss, or R² and RMSE. Strings are one-hot encoded,
# and missing values get the median; linear models, neighbours and nets see standardized columns.
# `native` is LightGBM alone, with its own handling of categories and missing values.
# MLP takes as long as all other peers together, and so is measured apart.
import json
import os
import sys
import warnings
from functools import partial

os.environ['OMP_NUM_THREADS'] = '1'
import lightgbm
import numpy
import pandas
import xgboost
from sklearn import ensemble, linear_model, metrics, neighbors, neural_network
from sklearn.compose import make_column_selector, make_column_transformer
from sklearn.impute import SimpleImputer
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler

warnings.filterwarnings('ignore')
chosen, label, kind, *files = sys.argv[1:]
numbers = kind == 'number'


def columns(*more):
    return make_column_transformer(
        (make_pipeline(SimpleImputer(strategy='median'), *more), make_column_selector(dtype_include='number')),
        (OneHotEncoder(handle_unknown='ignore', sparse_output=False), make_column_selector(dtype_exclude='number')),
    )


programs = {
    'XGBoost': (xgboost.XGBRegressor if numbers else xgboost.XGBClassifier, False),
    'LightGBM': (partial(lightgbm.LGBMRegressor if numbers else lightgbm.LGBMClassifier, verbose=-1, n_jobs=1), False),
    'HistGradientBoosting': (
        ensemble.HistGradientBoostingRegressor if numbers else ensemble.HistGradientBoostingClassifier, False),
    'RandomForest': (ensemble.RandomForestRegressor if numbers else ensemble.RandomForestClassifier, False),
    'KNeighbors': (neighbors.KNeighborsRegressor if numbers else neighbors.KNeighborsClassifier, True),
    'MLP': (neural_network.MLPRegressor if numbers else neural_network.MLPClassifier, True),
    'linear': (linear_model.RidgeCV if numbers else linear_model.LogisticRegression, True),
}
names = {'MLP': ['MLP'], 'native': ['LightGBM'], 'peers': [name for name in programs if name != 'MLP']}[chosen]
programs = {name: programs[name] for name in names}
scores = {name: [] for name in programs}
for train, test in zip(files[::2], files[1::2]):
    rows, others = (pandas.read_csv(path) for path in (train, test))
    # A column with a rare text may have only numbers in one of the files.
    texts = {name: str for data in (rows, others) for name in data.select_dtypes(exclude='number')}
    rows, others = (pandas.read_csv(path, dtype=texts) for path in (train, test))
    y, z = (data.pop(label) for data in (rows, others))
    if not numbers:
        classes = sorted(y.unique())
        y, z = (pandas.Categorical(values, categories=classes).codes for values in (y, z))
    if chosen == 'native':
        types = {name: rows[name].astype('category').dtype for name in texts if name != label}
        rows, others = (data.astype(types) for data in (rows, others))
    for name, (make, scaled) in programs.items():
        model = make() if chosen == 'native' else make_pipeline(columns(*([StandardScaler()] if scaled else [])), make())
        model.fit(rows, y)
        said = model.predict(others)
        if numbers:
            scores[name].append([metrics.r2_score(z, said), metrics.root_mean_squared_error(z, said)])
            continue
        loss = None
        if hasattr(model, 'predict_proba'):
            own = model.predict_proba(others)[numpy.arange(len(z)), z]
            loss = float(-numpy.log(numpy.clip(own, 1e-7, 1)).mean())
        scores[name].append([float((said == z).mean()), loss])
print(json.dumps(scores))
