# From a CSV file to a saved model, on so many threads: python peer.py THREADS boosting|logistic FILE.csv [TREES]
import os
import sys

threads, model, path = sys.argv[1:4]
for name in ['OMP_NUM_THREADS', 'OPENBLAS_NUM_THREADS', 'POLARS_MAX_THREADS']:
    os.environ[name] = threads
if 'PERPETUUM_BENCH_CORES' in os.environ:
    # A thread that spins on the shared core would count as working.
    os.environ.update(OMP_WAIT_POLICY='passive', OPENBLAS_THREAD_TIMEOUT='4')

import polars

table = polars.read_csv(path).cast(polars.Float32)
X, y = table.drop('label').to_numpy(), table['label'].to_numpy()
if model == 'boosting':
    import lightgbm

    options = dict(objective='binary', max_depth=6, num_leaves=64, learning_rate=0.1, num_threads=int(threads), verbose=-1)
    lightgbm.train(options, lightgbm.Dataset(X, y), int(sys.argv[4])).save_model('model.txt')
else:
    import pickle

    from sklearn.linear_model import LogisticRegression

    with open('model.pickle', 'wb') as file:
        pickle.dump(LogisticRegression().fit(X, y), file)
