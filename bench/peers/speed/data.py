"""Writes the seeded synthetic data of speed.bench.ts into the current folder: python data.py NAME [SOURCE ...]."""
import gzip
import sys

import numpy as np
import polars as pl

rng = np.random.default_rng(2015)


def normal(*shape):
    return rng.standard_normal(shape, dtype=np.float32)


def zipf(values, rows, offset=4):
    weights = 1 / (offset + np.arange(values))
    return rng.choice(values, rows, p=weights / weights.sum())


def coin(logits):
    return (rng.random(len(logits)) < 1 / (1 + np.exp(-logits))).astype(np.int8)


def words(codes):
    """Distinct words without digits, so that no reader takes them for numbers."""
    spelled = [''.join(chr(97 + (7919 * k + 11) // 26**i % 26) for i in range(6)) for k in range(codes.max() + 1)]
    return pl.Series(spelled).gather(codes)


def features(X):
    return {f'x{j}': X[:, j] for j in range(X.shape[1])}


def write_split(name, columns, test_rows):
    table = pl.DataFrame(columns)
    table[:-test_rows].write_csv(f'{name}.csv', float_precision=4)
    table[-test_rows:].write_csv(f'{name}.test.csv', float_precision=4)


def dense():
    """1,000,000 x 28 correlated numbers; the label depends on a small random network and on interactions."""
    X = normal(1_050_000, 28)
    X += 0.4 * np.roll(X, 1, axis=1)
    hidden = np.tanh(X @ (normal(28, 20) * (rng.random((28, 20)) < 0.12)))
    y = coin(0.6 * hidden @ normal(20) + 0.5 * X[:, 3] * X[:, 9] + np.where(X[:, 5] > 0.6, 0.7, -0.2))
    X[:, ::4] = np.exp(X[:, ::4] / 2)
    write_split('dense', {**features(X), 'y': y}, 50_000)
    np.save('dense.npy', X[:1_000_000])


def categories():
    """600,000 rows: 8 numbers, and 6 categorical columns of 8 to 20,000 values, each value with an effect."""
    X = normal(650_000, 8)
    logits = X[:, 0] / 2 + 0.4 * X[:, 4] * X[:, 5] + 0.4 * np.cos(2 * X[:, 7]) - 1
    columns = {}
    for name, values in dict(browser=8, region=60, advertiser=400, town=2000, publisher=5000, item=20_000).items():
        codes = zipf(values, len(X))
        logits += normal(values)[codes] / 2
        columns[name] = words(codes)
    write_split('categories', {**columns, **features(X), 'y': coin(logits)}, 50_000)


def embeddings():
    """64-dimensional vectors near a 16-dimensional subspace, in 500 overlapping groups."""
    groups = zipf(500, 320_000, offset=100)
    X = (normal(500, 16)[groups] + 0.7 * normal(len(groups), 16)) @ normal(16, 64) / 4 + normal(len(groups), 64) / 5
    pl.DataFrame(features(X[:300_000])).write_csv('embeddings.csv', float_precision=4)
    write_split('neighbours', {**features(X[200_000:]), 'y': groups[200_000:] % 10}, 20_000)


def tall():
    """100,000 x 500 numbers; neighbouring columns are correlated."""
    X = normal(500, 100_000)
    for j in range(1, len(X)):
        X[j] = (X[j - 1] + X[j]) * 0.5**0.5
    np.save('tall.npy', np.ascontiguousarray(X.T))


def plays():
    """About 4 million pairs of 100,000 users and 20,000 items; a user likes two of 64 genres."""
    users = np.repeat(np.arange(100_000), rng.lognormal(3.6, 0.8, 100_000).clip(5, 2000).astype(int))
    genres = rng.integers(64, size=(100_000, 2))[users, rng.integers(2, size=len(users))]
    items = rng.integers(20_000, size=(64, 600))[genres, zipf(600, len(users), offset=10)]
    items = np.where(rng.random(len(users)) < 0.15, zipf(20_000, len(users), offset=100), items)
    pl.DataFrame({'user': users, 'item': items}).unique().sort('user', 'item').write_csv('plays.csv')


def orders():
    """2,700,000 rows of timestamps, dates, categories and numbers with missing values, as CSV and as Parquet."""
    rows = 2_700_000
    columns = {
        'placed': pl.Series(1000 * rng.integers(1_600_000_000, 1_700_000_000, rows)).cast(pl.Datetime('ms')),
        'registered': pl.Series(rng.integers(15_000, 18_500, rows, dtype=np.int32)).cast(pl.Date),
        **{name: words(zipf(n, rows)) for name, n in dict(store=4, tier=6, region=40, group=100, town=200).items()},
        **{name: rng.lognormal(3, 1, rows).round(2) for name in ('amount', 'postage', 'discount', 'mass')},
        'units': rng.integers(1, 20, rows),
        'logins': rng.integers(500, size=rows),
        'salary': pl.Series(rng.integers(900, 12_000, rows)).scatter(np.flatnonzero(rng.random(rows) < 0.1), None),
    }
    columns['y'] = pl.Series(['kept', 'returned']).gather(coin(np.log(columns['amount']) - 4).astype(np.uint32))
    table = pl.DataFrame(columns)
    table.write_csv('orders.csv', datetime_format='%Y-%m-%d %H:%M:%S')
    table.write_parquet('orders.parquet', compression='snappy')


def save_matrices(name):
    """Peers get sparse data as ready matrices, since their readers of libsvm text are slow."""
    from scipy.sparse import save_npz
    from sklearn.datasets import load_svmlight_files

    X, y, test_X, test_y = load_svmlight_files([f'{name}.svm', f'{name}.test.svm'], dtype=np.float32)
    for stem, matrix, labels in ((name, X, y), (f'{name}.test', test_X, test_y)):
        matrix.indices, matrix.indptr = matrix.indices.astype(np.int32), matrix.indptr.astype(np.int32)
        save_npz(f'{stem}.npz', matrix, compressed=False)
        np.save(f'{stem}.labels.npy', labels)


def clicks(source):
    """The click log of the scale-out benchmark; its last 20,000 rows are the test set."""
    with open(source) as file:
        lines = file.readlines()
    for name, part in (('clicks.svm', lines[:-20_000]), ('clicks.test.svm', lines[-20_000:])):
        with open(name, 'w') as file:
            file.writelines(part)
    save_matrices('clicks')


def sections(folder):
    """Debian's package descriptions as 50,932 x 30,973 word counts, with two classes."""
    for part, name in (('train', 'sections.svm'), ('test', 'sections.test.svm')):
        rows, labels = (gzip.open(f'{folder}/sections.{part}.{kind}.gz', 'rt') for kind in ('svm', 'binary-labels'))
        with open(name, 'w') as file:
            for row, label in zip(rows, labels):
                print(int(float(label) > 0), *row.split()[1:], file=file)
    save_matrices('sections')


globals()[sys.argv[1]](*sys.argv[2:])
