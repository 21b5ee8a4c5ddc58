"""The lists of jobs, and the ratings and corpora of the second. jobs.py has the tabular jobs."""
import random

import numpy as np
import scipy.sparse as sp

import jobs

NETWORK = (2, 0.3, ['defaults', 'large', 'deep', 'tanh', 'regression', 'predict'])
SECOND = ['mf-sgd', 'mf-als', 'lda', 'dnn']
THIRD = {
    'decision-tree': (1, 0.15, ['defaults', 'weights', 'regression', 'entropy', 'leaves', 'predict']),
    'extra-trees': (0.8, 0.15, ['defaults', 'weights', 'regression', 'entropy']),
    'naive-bayes': (12, 4, ['gaussian', 'multinomial', 'bernoulli']),
    'gaussian-mixture': (1.5, 0, ['full', 'diag']),
    'truncated-svd': (16, 2, ['defaults', 'large']),
    'neighbour-search': (1.5, 0.4, ['euclidean', 'cosine', 'manhattan']),
    'dbscan': (0.4, 0.2, ['euclidean', 'cosine', 'manhattan']),
}
FOURTH = {
    'hdbscan': (0.3, 0.1, ['euclidean', 'cosine', 'manhattan']),
}
# scikit-learn's HDBSCAN has a matrix of all distances for sparse rows and for the cosine.
FOURTH_ROWS = 6000
# The approximate search, whose time follows the rows, however narrow they are.
VECTORS, VECTORS_ROWS = (1.5, 0, ['euclidean', 'cosine', 'inner-product']), 20000
FIFTH = {
    'umap': (1.5, 0.2, ['euclidean', 'cosine', 'manhattan', 'large']),
}
# UMAP's time follows the rows, however narrow they are.
FIFTH_ROWS = 5000
# list: (models, multiple of the size, threads, default number of jobs)
LISTS = {
    'first': (list(jobs.MODELS), 1, 1, 44),
    'second': (SECOND, 1, 1, 24),
    'third': (list(THIRD), 1, 1, 42),
    'fourth': (list(FOURTH), 1, 1, 12),
    'vectors': (['neighbour-search'], 1, 1, 6),
    'fifth': (list(FIFTH), 1, 1, 8),
    'tenfold': (list(jobs.MODELS) + SECOND, 10, 2, 15),
    'long': (list(jobs.MODELS), 10, 1, 22),
    'small': (list(jobs.MODELS), 1, 1, 33),
    'embeddings': ([model for model in jobs.MODELS if model != 'nmf'], 1, 1, 10),
}


def draw_ratings(rng, model, scale):
    """Rows are users, and columns items."""
    option = rng.choice(['defaults', 'small', 'large'] + ['implicit'] * (model == 'mf-als'))
    count, per_user, per_item = scale * jobs.log_uniform(rng, 3e5, 2e6), jobs.log_uniform(rng, 10, 200), jobs.log_uniform(rng, 20, 500)
    return dict(option=option, data='ratings', trait=rng.choice(['plain', 'skewed', 'sorted', 'noisy']), rows=count // per_user,
                columns=count // per_item, per_row=per_user, classes=0, seed=rng.randrange(2 ** 31))


def draw_corpus(rng, scale):
    """Rows are documents, and columns words."""
    option, length = rng.choice(['defaults', 'small', 'large']), jobs.log_uniform(rng, 10, 1000)
    return dict(option=option, data='corpus', trait=rng.choice(['plain', 'skewed', 'sorted', 'noisy']), rows=scale * 300000 // length,
                columns=jobs.log_uniform(rng, 2000, 50000), per_row=length, classes=0, seed=rng.randrange(2 ** 31))


def draw_small(rng, model):
    """A narrow table, such as a service has in memory. Its time is the median of repeated fits."""
    option = rng.choice([option for option in jobs.MODELS[model][2] if option in ('defaults', 'weights', 'weak', 'lasso', 'ridge', 'regression')])
    classes = rng.randint(3, 6) if model == 'mlr' else 2 * (model not in jobs.UNSUPERVISED and not jobs.is_regression(model, option))
    columns = jobs.log_uniform(rng, 10, 40)
    return dict(option=option, data='tall', trait=rng.choice(['plain', 'correlated', 'sorted']), rows=jobs.log_uniform(rng, 100, 5000),
                columns=columns, per_row=columns, classes=classes, repeats=15, seed=rng.randrange(2 ** 31))


def draw_third(rng, model):
    """Draws again until scikit-learn can run the job: its Gaussian models are dense, and a full covariance needs more rows than columns."""
    while True:
        job = jobs.draw_table(rng, model, THIRD[model], 1)
        shapes = {'full': 2, 'diag': 4, 'gaussian': 4}.get(job['option'], len(jobs.SHAPES))
        if job['data'] in jobs.SHAPES[:shapes]:
            return job


def draw(name, seed, count):
    """Takes the list's models in turn."""
    models, scale, _, default_count = LISTS[name]
    prefix = f'{seed}' if name == 'first' else f"{dict(small='m', third='h', fifth='u').get(name, name[0])}{seed}"
    for number in range(count or default_count):
        rng, model = random.Random(f'{prefix}/{number}'), models[number % len(models)]
        if name == 'small':
            job = draw_small(rng, model)
        elif name == 'vectors':
            job = dict(jobs.draw_table(rng, model, VECTORS, scale, jobs.SHAPES[:2] + [jobs.EMBEDDINGS]), is_approximate=True)
            job['rows'] = min(job['rows'], VECTORS_ROWS)
        elif name == 'embeddings':
            job = jobs.draw_table(rng, model, jobs.MODELS[model], scale, [jobs.EMBEDDINGS])
        elif name == 'long':
            job = jobs.draw_table(rng, model, jobs.MODELS[model], scale, jobs.SHAPES + [jobs.EMBEDDINGS] * (model != 'nmf'))
        elif model.startswith('mf'):
            job = draw_ratings(rng, model, scale)
        elif model in THIRD:
            job = draw_third(rng, model)
        elif model in FOURTH:
            job = jobs.draw_table(rng, model, FOURTH[model], scale, jobs.SHAPES + [jobs.EMBEDDINGS])
            job['rows'] = min(job['rows'], FOURTH_ROWS)
        elif model in FIFTH:
            job = jobs.draw_table(rng, model, FIFTH[model], scale, jobs.SHAPES + [jobs.EMBEDDINGS])
            job['rows'] = min(job['rows'], FIFTH_ROWS)
        elif model == 'lda':
            job = draw_corpus(rng, scale)
        else:
            job = jobs.draw_table(rng, model, jobs.MODELS.get(model, NETWORK), scale)
        yield dict(id=f'{prefix}.{number}', model=model, **job)


def ratings(rng, job):
    """Stars from biases and ten factors. Users prefer one of 20 genres. Implicit jobs test observed against random pairs."""
    users, items, trait = job['rows'], job['columns'], job['trait']
    count, spread = users * job['per_row'], 1.8 if trait == 'skewed' else 0.9

    def sample(size):
        weights = rng.lognormal(sigma=spread, size=size)
        return rng.choice(size, count, p=weights / weights.sum())
    user, item = sample(users), sample(items)
    item = np.where(rng.random(count) < 0.5, (item - item % 20 + user % 20) % items, item)
    user, item = np.divmod(rng.permutation(np.unique(user * items + item)), items)
    y = 3.5 + rng.normal(0, 0.4, users)[user] + rng.normal(0, 0.4, items)[item] + rng.normal(0, 1 if trait == 'noisy' else 0.5, len(user))
    for factor in range(1, 11):
        y += 0.4 / factor ** 0.5 * rng.normal(size=users)[user] * rng.normal(size=items)[item]
    pairs, y, held = np.stack([user, item], 1), y.round().clip(1, 5), min(5000, len(y) // 10)
    if job['option'] == 'implicit':
        y[:] = 1
        pairs[:held // 2, 1], y[:held // 2] = rng.integers(items, size=held // 2), 0
    train = held + (np.argsort((user * items + item)[held:]) if trait == 'sorted' else np.arange(len(y) - held))
    return pairs[train], y[train], None, pairs[:held], y[:held]


def corpus(rng, job):
    """Word counts. A document mixes four of 50 Zipf-distributed topics with common words."""
    documents, words, trait = job['rows'], job['columns'], job['trait']
    lengths = rng.lognormal(sigma=1.5 if trait == 'skewed' else 0.4, size=documents)
    document = np.repeat(np.arange(documents), np.ceil(lengths / lengths.mean() * job['per_row']).astype(int))
    topics = rng.integers(1, 51, size=(documents, 4))
    if trait == 'sorted':
        topics[:, 0].sort()
    topic = topics[document, rng.choice(4, len(document), p=[0.5, 0.25, 0.15, 0.1])]
    topic *= rng.random(len(document)) > (0.7 if trait == 'noisy' else 0.2)
    word = (((words + 1.0) ** rng.random(len(document))).astype(int) - 1 + topic * 7919) % words
    X = sp.csr_matrix((np.ones(len(word), 'f4'), (document, word)), (documents, words))
    return X, np.zeros(documents), None, X[:1], np.zeros(1)


def write_texts(X, path):
    """One document per line, with made-up words."""
    letters = str.maketrans('0123456789', 'abcdefghij')
    words = np.array([f'w{word}'.translate(letters) for word in range(X.shape[1])], object)
    spans = map(slice, X.indptr, X.indptr[1:])
    path.write_text('\n'.join(' '.join(words[X.indices[span].repeat(X.data[span].astype(int))]) for span in spans))


def movielens(rng, folder):
    table = rng.permutation(np.loadtxt(folder / 'movielens-100k/u.data.gz', int))
    return table[5000:, :2], table[5000:, 2], None, table[:5000, :2], table[:5000, 2]


def build(job, folder):
    """Like `jobs.build`. The rows of ratings are (user, item) pairs."""
    rng = np.random.default_rng(job.get('seed', 1))
    if job['data'] == 'movielens-100k':
        return movielens(rng, folder)
    generate = {'ratings': ratings, 'corpus': corpus}.get(job['data'])
    return generate(rng, job) if generate else jobs.build(job, folder)
