"""One job of one peer, on two threads, in the folder of the data: python peers.py JOB [ARGUMENT ...].

The last line is JSON: `work`, the seconds without imports, loading and scoring; `quality`; and the peer's `version`.
"""
import json
import sys
import time
from contextlib import contextmanager

import numpy as np

result = {}


@contextmanager
def work(module):
    result['version'] = module.__version__
    start = time.perf_counter()
    yield
    result['work'] = time.perf_counter() - start


def read_tables(name):
    """The training and test sets as float32; strings become category codes."""
    import polars as pl

    tables = [pl.read_csv(f'{name}{part}.csv') for part in ('', '.test')]
    strings = [column for column, kind in tables[0].schema.items() if kind == pl.String]
    codes = [pl.col(column).cast(pl.Categorical(pl.Categories(column))).to_physical() for column in strings]
    matrices = [table.with_columns(codes).drop('y').cast(pl.Float32).to_numpy(order='c') for table in tables]
    return (matrices[0], tables[0]['y'].to_numpy(), matrices[1], tables[1]['y'].to_numpy()), list(range(len(strings)))


def read_sparse(name):
    from scipy.sparse import load_npz

    return [part for stem in (name, f'{name}.test') for part in (load_npz(f'{stem}.npz'), np.load(f'{stem}.labels.npy'))]


def read_images(folder, part='train'):
    pixels = np.fromfile(f'{folder}/{part}-images-idx3-ubyte', np.uint8, offset=16).reshape(-1, 784)
    return pixels / np.float32(255), np.fromfile(f'{folder}/{part}-labels-idx1-ubyte', np.uint8, offset=8).astype(int)


def read_matrix(path):
    if path.endswith('.csv'):
        import polars as pl

        return pl.read_csv(path).cast(pl.Float32).to_numpy(order='c')
    return np.load(path) if path.endswith('.npy') else read_images(path)[0]


def log_loss(p, y):
    return float(-np.log(np.where(y > 0, p, 1 - p)).mean())


def lightgbm(data, trees, *settings):
    sys.modules['sklearn'] = None  # optional, and slow to import
    import lightgbm as lgb

    (X, y, test_X, test_y), categorical = (read_sparse(data), []) if data == 'sections' else read_tables(data)
    options = dict(objective='binary', max_depth=6, num_leaves=64, lambda_l2=1, num_threads=2, verbose=-1)
    options.update(setting.split('=') for setting in settings)
    with work(lgb):
        model = lgb.train(options, lgb.Dataset(X, y, categorical_feature=categorical or 'auto'), int(trees))
    result['quality'] = log_loss(model.predict(test_X), test_y)


def catboost(data):
    import catboost as cb
    import pandas as pd

    (X, y, test_X, test_y), categorical = read_tables(data)
    train, test = (pd.DataFrame(matrix).astype(dict.fromkeys(categorical, int)) for matrix in (X, test_X))
    # Its fastest settings that keep the ordered target statistics.
    fast = dict(bootstrap_type='No', max_ctr_complexity=1, leaf_estimation_iterations=1)
    model = cb.CatBoostClassifier(50, 0.4, 6, thread_count=2, verbose=0, allow_writing_files=False, **fast)
    with work(cb):
        model.fit(train, y, cat_features=categorical)
    result['quality'] = log_loss(model.predict_proba(test)[:, 1], test_y)


def predict(path):
    sys.modules['sklearn'] = None
    import xgboost as xgb

    model, X = xgb.Booster({'nthread': 2}, model_file=path), np.load('dense.npy')
    with work(xgb):
        probabilities = model.inplace_predict(X, validate_features=False)
    result['quality'] = float((probabilities > 0.5).mean())


def kmeans(path, clusters, init):
    import sklearn.cluster

    X = read_matrix(path)
    with work(sklearn):
        model = sklearn.cluster.KMeans(int(clusters), init=init, n_init=1, max_iter=20, tol=0, random_state=1).fit(X)
    result['quality'] = float(model.inertia_)


def pca(path):
    import sklearn.decomposition

    X = read_matrix(path)
    with work(sklearn):
        model = sklearn.decomposition.PCA(50, svd_solver='covariance_eigh').fit(X)
    result['quality'] = float(model.explained_variance_ratio_.sum())


def neighbours():
    import faiss

    (X, y, test_X, test_y), _ = read_tables('neighbours')
    with work(faiss):
        votes = np.eye(10)[y[faiss.knn(test_X, X, 10)[1]]].sum(axis=1)
    result['quality'] = float((votes.argmax(axis=1) == test_y).mean())


def read_factors(folder):
    with open(f'{folder}/weights.safetensors', 'rb') as file:
        header = json.loads(file.read(int.from_bytes(file.read(8), 'little')))
        body = file.read()
    tensors = (header['users'], header['items'])
    return [np.frombuffer(body[slice(*t['data_offsets'])], np.float32).reshape(t['shape']) for t in tensors]


def recommend(folder):
    """The ten best unknown items of every user, from the factors of a Perpetuum model."""
    import faiss
    import polars as pl

    users, items = read_factors(folder)
    pairs = pl.read_csv('plays.csv').to_numpy()
    known, counts = pairs[:, 0] * len(items) + pairs[:, 1], np.bincount(pairs[:, 0])
    top = np.empty((len(users), 10), int)
    with work(faiss):
        index = faiss.IndexFlatIP(items.shape[1])
        index.add(items)
        # faiss cannot exclude items by user. It fetches more, for users with similar counts at a time.
        for block in np.array_split(counts.argsort(), 50):
            found = index.search(users[block], 10 + int(counts[block].max()))[1]
            keys = block[:, None] * len(items) + found
            is_known = known.take(known.searchsorted(keys), mode='clip') == keys
            top[block] = np.take_along_axis(found, is_known.argsort(axis=1, kind='stable')[:, :10], axis=1)


def network(kind, folder, epochs):
    import torch
    from torch import nn

    torch.manual_seed(1)
    torch.set_num_threads(2)
    torch.set_flush_denormal(True)
    X, y, test_X, test_y = (torch.from_numpy(a) for part in ('train', 't10k') for a in read_images(folder, part))
    if kind == 'dnn':
        model = nn.Sequential(nn.Linear(784, 512), nn.ReLU(), nn.Linear(512, 256), nn.ReLU(), nn.Linear(256, 10))
    else:
        model = nn.Sequential()
        for inputs, filters in ((1, 16), (16, 32), (32, 64)):
            convolution = nn.Conv2d(inputs, filters, 3, padding=1, bias=False)
            model.extend([convolution, nn.BatchNorm2d(filters), nn.ReLU(inplace=True), nn.MaxPool2d(2)])
        model.extend([nn.Flatten(), nn.Linear(576, 128), nn.ReLU(), nn.Linear(128, 10)])
        model.to(memory_format=torch.channels_last)
        X, test_X = (images.view(-1, 28, 28, 1).movedim(3, 1) for images in (X, test_X))
    optimizer = torch.optim.Adam(model.parameters(), fused=True)
    batches = [batch for _ in range(int(epochs)) for batch in torch.randperm(len(X)).split(128)]
    schedule = torch.optim.lr_scheduler.OneCycleLR(optimizer, 0.002, len(batches), pct_start=0.05, cycle_momentum=False)
    with work(torch):
        for batch in batches:
            optimizer.zero_grad()
            nn.functional.cross_entropy(model(X[batch]), y[batch]).backward()
            optimizer.step()
            schedule.step()
    with torch.no_grad():
        scores = torch.cat([model.eval()(batch) for batch in test_X.split(500)])
    result['quality'] = float((scores.argmax(1) == test_y).float().mean())


def logistic(solver, tolerance):
    """C = 1, which is Perpetuum's default."""
    import sklearn.linear_model

    X, y, _, _ = read_sparse('clicks')
    X = X.astype(float)
    name, dual = solver.removesuffix('-dual'), solver.endswith('-dual')
    model = sklearn.linear_model.LogisticRegression(solver=name, dual=dual, tol=float(tolerance), max_iter=100)
    with work(sklearn):
        model.fit(X, y)
    result['quality'] = log_loss(model.predict_proba(X)[:, 1], y) + float((model.coef_**2).sum()) / 2 / len(y)


def read(path):
    """Every cell with its type: dates as dates, strings as categories."""
    import polars as pl

    with work(pl):
        table = pl.read_parquet(path) if path.endswith('.parquet') else pl.read_csv(path, try_parse_dates=True)
        table.with_columns(pl.col(pl.String).cast(pl.Categorical))


def blas():
    """The BLAS kernel in use. A generic one would make the peers look slow."""
    import scipy.linalg  # noqa: F401
    from threadpoolctl import threadpool_info

    found = next(library for library in threadpool_info() if library['user_api'] == 'blas')
    result['version'] = f"{found['internal_api']} {found['version']}, kernel {found.get('architecture', 'default')}"


globals()[sys.argv[1]](*sys.argv[2:])
print(json.dumps(result))
