# The data sets, peers and scores of the benchmarks `vectors` and `maps`. Answers each line of JSON, [function, arguments], with a line.
# Matrices are .npy files. Times are processor seconds on one thread.
import gzip
import json
import os
import sys
import time
import warnings

for variable in 'OMP_NUM_THREADS', 'OPENBLAS_NUM_THREADS', 'NUMBA_NUM_THREADS':
    os.environ[variable] = '1'

import numpy as np

warnings.simplefilter('ignore')


def timed(call):
    start = time.process_time()
    result = call()
    return result, time.process_time() - start


def read_images(folder):
    def read(kind, header):
        files = [f'{folder}/{part}-{kind}-ubyte.gz' for part in ('train', 't10k')]
        return np.concatenate([np.frombuffer(gzip.open(file).read(), np.uint8, offset=header) for file in files])

    return read('images-idx3', 16).reshape(-1, 784) / np.float32(255), read('labels-idx1', 8)


def read_texts(folder):
    from scipy.sparse import vstack
    from sklearn.datasets import load_svmlight_files
    from sklearn.decomposition import TruncatedSVD
    from sklearn.feature_extraction.text import TfidfTransformer
    from sklearn.preprocessing import normalize

    X, y, more, more_y = load_svmlight_files([f'{folder}/20news.{part}.svm.gz' for part in ('train', 'test')])
    weighted = TfidfTransformer(sublinear_tf=True).fit_transform(vstack([X, more])).astype(np.float32)
    return normalize(TruncatedSVD(384, n_iter=3, random_state=0).fit_transform(weighted)), np.concatenate([y, more_y])


def prepare(folder, vectors, labels):
    """Writes a data set in random order, unless that is done."""
    if not os.path.exists(labels):
        X, y = read_texts(folder) if folder.endswith('20news') else read_images(folder)
        order = np.random.RandomState(1).permutation(len(y))
        np.save(vectors, X[order].astype(np.float32))
        np.save(labels, y[order].astype(np.int32))


def search(vectors, rows, queries, metric, efs, m, efConstruction):
    """Indexes the first rows. For each ef: the ten neighbours of the following rows, and the time."""
    import hnswlib

    X = np.load(vectors)
    index = hnswlib.Index('l2' if metric == 'euclidean' else metric, X.shape[1])
    index.init_index(rows, m, efConstruction)
    index.set_num_threads(1)
    _, seconds = timed(lambda: index.add_items(X[:rows]))
    searches = []
    for ef in efs:
        index.set_ef(ef)
        (indices, _), query_seconds = timed(lambda: index.knn_query(X[rows : rows + queries], 10))
        searches.append({'indices': indices.tolist(), 'seconds': query_seconds})
    return {'seconds': seconds, 'searches': searches}


def search_exactly(vectors, rows, queries, metric):
    from sklearn.neighbors import NearestNeighbors

    X = np.load(vectors)
    index = NearestNeighbors(n_neighbors=10, metric=metric, algorithm='brute').fit(X[:rows])
    return index.kneighbors(X[rows : rows + queries])[1].tolist()


def cluster(vectors, rows, order, **options):
    from sklearn.cluster import HDBSCAN

    step = -1 if order == 'reversed' else 1
    X = np.load(vectors)[:rows][::step].astype(np.float64)
    labels, seconds = timed(lambda: HDBSCAN(**options).fit_predict(X))
    return {'labels': labels[::step].tolist(), 'seconds': seconds}


def embed(vectors, rows, metric):
    from umap import UMAP

    X = np.load(vectors)[:rows]
    # Compiles the code for large data, which has another search than that for fewer than 4,096 rows.
    UMAP(metric=metric, n_epochs=11, force_approximation_algorithm=True).fit(X[:500])
    points, seconds = timed(lambda: UMAP(metric=metric).fit_transform(X))
    return {'points': points.tolist(), 'seconds': seconds}


def score_map(vectors, labels, metric, points):
    """Trustworthiness of 15 neighbours among the first 5,000 rows, and the accuracy of 10-NN in five folds of all rows."""
    from sklearn.manifold import trustworthiness
    from sklearn.model_selection import cross_val_score
    from sklearn.neighbors import KNeighborsClassifier

    points = np.array(points)
    X, y = np.load(vectors)[: len(points)], np.load(labels)[: len(points)]
    return [
        trustworthiness(X[:5000], points[:5000], n_neighbors=15, metric=metric),
        cross_val_score(KNeighborsClassifier(10), points, y).mean(),
    ]


for line in sys.stdin:
    name, arguments = json.loads(line)
    print(json.dumps(globals()[name](**arguments)), flush=True)
