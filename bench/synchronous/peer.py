"""Times the peers' calls for synchronous.bench.ts. Each line of input is a request in JSON, and gets a line in reply."""
import json, sys, time, traceback, warnings

import lightgbm, numpy as np, pandas as pd, xgboost
from sklearn import (calibration, cluster, datasets, decomposition, ensemble, linear_model, metrics, mixture,
                     model_selection, naive_bayes, neighbors, neural_network, pipeline, preprocessing, svm, tree)

warnings.simplefilter('ignore')
modules = dict(globals())


def read_input(spec):
    if 'texts' in spec:
        return np.array(spec['texts'])
    return np.fromfile(spec['path'], spec['stored']).reshape(spec['shape']).astype(spec['type'], copy=False)


scope, statement = {}, None


def prepare(request):
    global scope, statement
    scope = {**modules, **{name: read_input(spec) for name, spec in request['inputs'].items()}}
    scope['row'] = scope.get('X', [])[:1]
    exec(request.get('setup', ''), scope)
    statement = compile(request['statement'], 'statement', 'exec')


for line in sys.stdin:
    request, start = json.loads(line), time.process_time()
    try:
        if 'statement' in request:
            prepare(request)
        for _ in range(request.get('repeats', 0)):
            exec(statement, scope)
        print(1000 * (time.process_time() - start), flush=True)
    except Exception:
        traceback.print_exc()
        print('failed', flush=True)
