"""XGBoost, LightGBM and ONNX Runtime, for libraries.ts. Reads a JSON request from each line, and answers with a line.

    {"seed": 7}                      draws a table and a model, and predicts other rows: see `Draw` in check.ts
    {"file": "model.json", ...}      predicts rows with an exported model
"""
import base64, json, sys, warnings
import numpy as np, pandas as pd, scipy.sparse

warnings.simplefilter('ignore')
TRAINING_ROWS, ORDINARY_ROWS, EDGE_ROWS = 300, 40, 40


def pick(rng, *items):
    return items[rng.integers(len(items))]


NUMBERS = {
    'real': lambda rng, n: rng.normal(size=n) * 3,
    'decimal': lambda rng, n: rng.integers(-300, 300, n) / 10,
    'single': lambda rng, n: np.float32(rng.integers(0, 600, n) / 10).astype(float),
    'count': lambda rng, n: rng.integers(-2, 4, n).astype(float),
    'flag': lambda rng, n: rng.integers(0, 2, n).astype(float),
    'day': lambda rng, n: 20240101.0 + rng.integers(0, 28, n),
    'time': lambda rng, n: 1.7e9 + rng.integers(0, 3000, n),
    'id': lambda rng, n: 4e15 + rng.integers(0, 90, n),
    'ratio': lambda rng, n: np.where(rng.random(n) < 0.3, rng.choice([-np.inf, np.inf], n), rng.random(n)),
}
CATEGORIES = {
    'words': ['red', 'green', 'NA', 'null', 'dark blue', 'a,b', 'Red'],
    'places': ['Berlin', 'Düsseldorf', 'Essen', 'São Paulo', '東京', 'Ko\u0308ln'],
    'blanks': ['', 'a', 'a ', 'b'],
    'integers': [-3, 5, 7, 40, 2024],
    'ordered': ['low', 'middle', 'high', 'top'],
    'stars': [1, 2, 3, 4, 5],
}


class Table:
    """Columns of drawn kinds, in a data frame, an array or a sparse matrix."""

    def __init__(self, rng, forms, kinds, has_missing=True):
        self.rng, self.form = rng, pick(rng, *forms)
        kinds = [kind for kind in kinds if kind not in CATEGORIES or self.form == 'frame']
        self.kinds = [pick(rng, *kinds) for _ in range(rng.integers(2, 5))]
        self.missing = [pick(rng, 0, 0.15) * has_missing for _ in self.kinds]
        self.names = [f'{kind}_{"abcd"[j]}' for j, kind in enumerate(self.kinds)]

    def draw_rows(self, n, is_training=False):
        """None is a missing value, or an absent entry. Only new rows have the last ordered category."""
        rng, columns = self.rng, []
        for kind, missing in zip(self.kinds, self.missing):
            if kind in CATEGORIES:
                names = CATEGORIES[kind][: -1 if is_training and kind == 'ordered' else None]
                cells = [pick(rng, *names) for _ in range(n)]
            else:
                cells = (rng.integers(0, 70, n) * 1.0 if kind == 'code' else NUMBERS[kind](rng, n)).tolist()
            share = 0.4 if self.form == 'sparse' else missing if is_training else 0.15 * any(self.missing)
            columns.append([None if rng.random() < share else cell for cell in cells])
        return [list(row) for row in zip(*columns)]

    def draw_scores(self, rows):
        """A standardized target with steps in every column."""
        scores = np.zeros(len(rows))
        for column in zip(*rows):
            values = sorted({cell for cell in column if cell is not None})
            steps = self.rng.normal(size=13)
            effects = {value: steps[12 * i // len(values)] for i, value in enumerate(values)}
            scores += [effects.get(cell, steps[12]) for cell in column]
        return (scores - scores.mean()) / scores.std()

    def draw_edge_rows(self, thresholds, precision=np.float64):
        """Rows with values on the thresholds, which are pairs of a column and a number, and next to them."""
        rows = self.draw_rows(EDGE_ROWS)
        for row in rows * 2 if thresholds else []:
            column, value = pick(self.rng, *thresholds)
            value = precision(value)
            near = pick(self.rng, value, np.nextafter(value, -np.inf), np.nextafter(value, np.inf))
            # LightGBM takes numbers up to 1e-35 for 0, but only in dense rows.
            if self.kinds[column] in NUMBERS and abs(value) < 1e30 and (self.form != 'sparse' or abs(value) > 1e-34):
                row[column] = float(near)
        return rows

    def convert(self, rows):
        if self.form != 'frame':
            return to_matrix(rows, self.form == 'sparse')
        return pd.DataFrame({
            name: pd.Categorical(cells, CATEGORIES[kind], kind in ('ordered', 'stars'))
            if kind in CATEGORIES else np.array(cells, float)
            for name, kind, cells in zip(self.names, self.kinds, zip(*rows))
        })


def to_matrix(rows, is_sparse):
    dense = np.array(rows, float)
    if not is_sparse:
        return dense
    places = np.nonzero(~np.isnan(dense))
    return scipy.sparse.csr_matrix((dense[places], places), dense.shape)


def to_labels(scores, task):
    ranks = scores.argsort().argsort() / len(scores)
    if task in (2, 3):
        return (ranks * task).astype(int)
    return {'real': scores, 'positive': np.exp(scores / 2), 'share': ranks, 'rank': (ranks * 4).astype(int)}[task]


def to_probabilities(outputs):
    """For two classes the libraries give one probability, and those of one-vs-all do not add up to 1."""
    outputs = outputs.reshape(len(outputs), -1).astype(float)
    return np.hstack([1 - outputs, outputs]) if outputs.shape[1] == 1 else outputs / outputs.sum(1, keepdims=True)


def draw_lightgbm(rng):
    import lightgbm
    objective, task = pick(
        rng, *[(name, 'real') for name in ('regression', 'regression_l1', 'huber', 'fair', 'quantile', 'mape')],
        *[(name, 'positive') for name in ('poisson', 'gamma', 'tweedie')], ('cross_entropy', 'share'),
        ('cross_entropy_lambda', 'share'), ('lambdarank', 'rank'), ('rank_xendcg', 'rank'), ('binary', 2), ('binary', 2),
        ('multiclass', 3), ('multiclassova', 3))
    table = Table(rng, ['frame', 'frame', 'array', 'sparse'], [*NUMBERS, *CATEGORIES, 'code'])
    training = table.draw_rows(TRAINING_ROWS, True)
    params = dict(
        objective=objective, num_class=3 if task == 3 else 1, num_leaves=8, learning_rate=0.4, min_data_in_leaf=4,
        min_data_per_group=4, cat_smooth=1, min_data_in_bin=pick(rng, 1, 3), sigmoid=pick(rng, 1, 0.7), verbose=-1,
        num_threads=1, seed=1, **pick(
            rng, {}, {}, {}, {'zero_as_missing': True}, {'use_missing': False}, {'reg_sqrt': True}, {'boosting': 'dart'},
            {'boosting': 'rf', 'bagging_freq': 1, 'bagging_fraction': 0.7}))
    listed = [j for j, kind in enumerate(table.kinds) if kind in ('code', 'words', 'places', 'blanks', 'integers')]
    data = lightgbm.Dataset(
        table.convert(training), to_labels(table.draw_scores(training), task), categorical_feature=listed,
        group=[30] * (TRAINING_ROWS // 30) if task == 'rank' else None)
    booster = lightgbm.train(params, data, 6)
    dump = booster.dump_model()
    nodes = [tree['tree_structure'] for tree in dump['tree_info']]
    for node in nodes:
        nodes += [node[side] for side in ('left_child', 'right_child') if side in node]
    thresholds = [(node['split_feature'], node['threshold']) for node in nodes if node.get('decision_type') == '<=']
    rows = table.draw_rows(ORDINARY_ROWS) + table.draw_edge_rows(thresholds)
    outputs = booster.predict(table.convert(rows), num_threads=1)
    text = pick(rng, booster.model_to_string(), json.dumps(dump))
    # The file does not say which column a list of categories belongs to.
    unclear = {'ordered', 'stars', 'code'} & {*table.kinds} or len(dump['feature_infos']) < len(table.kinds)
    refusals = ['categories of column'] * bool(unclear) + ['same cell'] * ('blanks' in table.kinds)
    return f'LightGBM {lightgbm.__version__} {params}', table, text.encode(), rows, outputs, task, refusals


def draw_xgboost(rng):
    import xgboost
    objective, task = pick(
        rng, *[(f'reg:{name}error', 'real') for name in ('squared', 'absolute', 'pseudohuber', 'quantile')],
        *[(name, 'positive') for name in ('count:poisson', 'reg:gamma', 'reg:tweedie', 'reg:squaredlogerror')],
        ('reg:logistic', 'share'), ('rank:ndcg', 'rank'), ('rank:pairwise', 'rank'), ('binary:logistic', 2),
        ('binary:logistic', 2), ('multi:softprob', 3), ('multi:softmax', 3))
    table = Table(rng, ['frame', 'frame', 'array', 'sparse'], [kind for kind in [*NUMBERS, *CATEGORIES] if kind != 'ratio'])
    training = table.draw_rows(TRAINING_ROWS, True)
    params = dict(objective=objective, max_depth=3, nthread=1, verbosity=0, min_child_weight=0.1, **pick(
        rng, {}, {}, {'tree_method': 'approx'}, {'booster': 'dart', 'rate_drop': 0.4}, {'base_score': 0.3},
        {'num_parallel_tree': 2, 'subsample': 0.7}, {'max_cat_to_onehot': 10}))
    params |= {'num_class': 3} if task == 3 else {'quantile_alpha': 0.3} if 'quantile' in objective else {}
    convert = lambda rows, **more: xgboost.DMatrix(table.convert(rows), enable_categorical=True, nthread=1, **more)
    labels = to_labels(table.draw_scores(training) ** 3 + rng.normal(size=TRAINING_ROWS) / 9, task)
    if task in (2, 3):
        labels[: TRAINING_ROWS // 5] = 1
    queries = np.arange(TRAINING_ROWS) // 30 if task == 'rank' else None
    booster = xgboost.train(params, convert(training, label=labels, qid=queries), 5)
    file = bytes(booster.save_raw('json'))
    model = json.loads(file)['learner']['gradient_booster']
    thresholds = [
        (column, value) for tree in model.get('gbtree', model)['model']['trees']
        for column, value, child, is_set in zip(*map(tree.get, ('split_indices', 'split_conditions', 'left_children', 'split_type')))
        if child >= 0 and not is_set]
    rows = table.draw_rows(ORDINARY_ROWS) + table.draw_edge_rows(thresholds, np.float32)
    outputs = booster.predict(convert(rows), output_margin=task == 3)
    is_garbled = 'places' in table.kinds and xgboost.__version__ < '3.4'
    refusals = ['cut off the category names'] * is_garbled + ['same cell'] * ('blanks' in table.kinds)
    name = f'XGBoost {xgboost.__version__} {params}'
    return name, table, file, rows, np.exp(outputs) if task == 3 else outputs, task, refusals


def run_onnx(file, names, rows):
    """The last output of a model, which has an input for each column or one for all."""
    import onnxruntime
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads, options.log_severity_level = 1, 3
    session = onnxruntime.InferenceSession(file, options)
    feeds = {}
    for given in session.get_inputs():
        cells = [[row[names.index(given.name)]] for row in rows] if names and given.name in names else rows
        kind = {'float': np.float32, 'double': float, 'int64': np.int64}.get(given.type[7:-1])
        texts = lambda: np.array([['' if cell is None else str(cell)] for cell, in cells])
        feeds[given.name] = np.array(cells, float).astype(kind) if kind else texts()
    return session.run(None, feeds)[-1]


def draw_scikit_learn(rng):
    from sklearn import ensemble, impute, linear_model, pipeline, preprocessing, tree
    from skl2onnx import to_onnx
    task, precision, has_missing = pick(rng, 'real', 2, 3), pick(rng, np.float32, np.float64), pick(rng, True, False)
    # ONNX Runtime has no imputer of doubles, and skl2onnx declares the wrong type for the outputs of their trees.
    precision = np.float32 if has_missing or task != 'real' else precision
    table = Table(rng, ['array'], [kind for kind in NUMBERS if kind != 'ratio'], has_missing)
    kind = 'Regressor' if task == 'real' else 'Classifier'
    family = pick(rng, 'DecisionTree', 'RandomForest', 'ExtraTrees', 'GradientBoosting', 'linear')
    size = {} if family == 'DecisionTree' else {'n_estimators': 4}
    scalers = pick(rng, [], *[[getattr(preprocessing, f'{name}Scaler')()] for name in ('Standard', 'MinMax', 'MaxAbs', 'Robust')])
    if family == 'linear':
        learner = linear_model.Ridge() if task == 'real' else linear_model.LogisticRegression()
        scalers = [preprocessing.StandardScaler()]
    else:
        learner = getattr(ensemble if size else tree, family + kind)(max_depth=5, random_state=1, **size)
    model = pipeline.make_pipeline(*[impute.SimpleImputer(strategy='median')] * has_missing, *scalers, learner)
    training = table.draw_rows(TRAINING_ROWS, True)
    X = table.convert(training).astype(precision)
    model.fit(X, to_labels(table.draw_scores(training), task))
    options = None if task == 'real' else {id(learner): {'zipmap': False}}
    converted = to_onnx(model, X[:1], options=options, target_opset={'': 17, 'ai.onnx.ml': 3})
    if family != 'linear':
        converted.graph.output[-1].type.tensor_type.elem_type = 1
    file = converted.SerializeToString()
    # Thresholds lie midway between two values.
    middles = [(j, (a + b) / 2) for j, column in enumerate(X.T) for values in [np.unique(column)] for a, b in zip(values, values[1:])]
    rows = table.draw_rows(ORDINARY_ROWS) + table.draw_edge_rows(middles, precision)
    if family == 'linear':
        # A matrix for a linear model has no missing values, and its digits count, also those that the file would round.
        rows = [row for row in table.convert(rows[:ORDINARY_ROWS]).astype(precision).tolist() if not np.isnan(row).any()]
    # For a forest of two classes, ONNX Runtime 1.26 gives -p in place of 1 - p.
    outputs = run_onnx(file, None, rows)[:, -1 if task == 2 else 0 :]
    return f'{" ".join(str(model).split())} of {precision.__name__}', table, file, rows, outputs, task, []


def draw_onnx(rng):
    """Random trees with every kind of comparison, in opset 3 or 5, perhaps after some arithmetic."""
    from onnx import helper, numpy_helper
    opset, precision = pick(rng, 3, 5, 5), pick(rng, np.float32, np.float64, np.float32, np.float64, np.int64)
    is_whole = precision is np.int64
    table = Table(rng, ['array'], ['count', 'flag', 'code', 'day', 'id'] if is_whole else NUMBERS, not is_whole)
    real = pick(rng, np.float32, np.float64) if is_whole else precision
    width, targets = len(table.kinds), pick(rng, 1, 1, 3)
    shift, factor = rng.normal(size=width).astype(real), rng.normal(size=width).astype(real)
    step = pick(rng, None, None, 'Mul', 'Div')
    nodes = [helper.make_node('Cast', ['X'], ['cast'], to=helper.np_dtype_to_tensor_dtype(np.dtype(real)))]
    if step:
        nodes += [helper.make_node('Sub', ['cast', 'shift'], ['shifted']), helper.make_node(step, ['shifted', 'factor'], ['scaled'])]
    samples = np.nan_to_num(table.convert(table.draw_rows(50, True)), nan=0, posinf=1, neginf=-1).astype(real)
    inputs = {None: lambda: samples, 'Mul': lambda: (samples - shift) * factor, 'Div': lambda: (samples - shift) / factor}[step]()
    splits, thresholds, weights = [], [], rng.normal(size=24).astype(real)
    for _ in range(21):
        row, j = rng.integers(50), int(rng.integers(width))
        tests_sets = is_whole and not step and table.kinds[j] in ('flag', 'code')
        splits.append((j, int(rng.integers(4 + tests_sets * (2 + (opset == 5)))), inputs[row, j], inputs[:9, j]))
        thresholds.append((j, samples[row, j]))
    columns, modes, values, _ = zip(*splits)
    missing, tensor = rng.integers(0, 2, 21).tolist(), lambda items, kind=real: numpy_helper.from_array(np.array(items, kind))
    # Three trees of seven splits and eight leaves: the children of node i are 2 i + 1 and 2 i + 2.
    if opset == 5:
        sides = {side: [(t, 2 * i + k) for t in range(3) for i in range(7)] for side, k in (('true', 1), ('false', 2))}
        members = [x for _, mode, _, items in splits if mode == 6 for x in [*np.unique(items), np.nan]]
        attributes = dict(
            tree_roots=[0, 7, 14], nodes_featureids=columns, nodes_modes=tensor(modes, np.uint8), nodes_splits=tensor(values),
            nodes_missing_value_tracks_true=missing, leaf_targetids=[i // 8 % targets for i in range(24)],
            leaf_weights=tensor(weights), aggregate_function=pick(rng, 0, 1),
            **{f'nodes_{side}leafs': [int(i >= 7) for _, i in children] for side, children in sides.items()},
            **{f'nodes_{side}nodeids': [7 * t + i if i < 7 else 8 * t + i - 7 for t, i in children] for side, children in sides.items()},
            **({'membership_values': tensor(members)} if members else {}))
    else:
        pad = lambda items, leaf: [items[7 * t + i] if i < 7 else leaf for t in range(3) for i in range(15)]
        names = [f'BRANCH_{("LEQ", "LT", "GTE", "GT", "EQ", "NEQ")[mode]}' for mode in modes]
        as_given = lambda name, items: {f'{name}_as_tensor': tensor(items)} if real is np.float64 else {name: [*map(float, items)]}
        targets, attributes = 1, dict(
            nodes_treeids=[i // 15 for i in range(45)], nodes_nodeids=[*range(15)] * 3, nodes_featureids=pad(columns, 0),
            nodes_modes=pad(names, 'LEAF'), nodes_missing_value_tracks_true=pad(missing, 0),
            nodes_truenodeids=pad([*range(1, 15, 2)] * 3, 0), nodes_falsenodeids=pad([*range(2, 15, 2)] * 3, 0),
            target_treeids=[i // 8 for i in range(24)], target_nodeids=[*range(7, 15)] * 3, target_ids=[0] * 24,
            aggregate_function=pick(rng, 'SUM', 'AVERAGE'), **as_given('nodes_values', pad(values, 0)), **as_given('target_weights', weights))
    operator = 'TreeEnsemble' if opset == 5 else 'TreeEnsembleRegressor'
    nodes.append(helper.make_node(operator, nodes[-1].output, ['scores'], domain='ai.onnx.ml', n_targets=targets, **attributes))
    nodes.append(helper.make_node('Softmax' if targets > 1 else 'Identity', ['scores'], ['Y']))
    declare = lambda name, kind, size: helper.make_tensor_value_info(name, helper.np_dtype_to_tensor_dtype(np.dtype(kind)), [None, size])
    constants = [numpy_helper.from_array(shift, 'shift'), numpy_helper.from_array(factor, 'factor')]
    graph = helper.make_graph(nodes, 'trees', [declare('X', precision, width)], [declare('Y', real if opset == 5 else np.float32, targets)], constants)
    sets = [helper.make_opsetid('', 17), helper.make_opsetid('ai.onnx.ml', opset)]
    file = helper.make_model(graph, opset_imports=sets, ir_version=10).SerializeToString()
    rows = table.draw_rows(ORDINARY_ROWS) + (table.draw_rows(EDGE_ROWS) if is_whole else table.draw_edge_rows(thresholds, pick(rng, real, np.float64)))
    name = f'{operator} of {precision.__name__} as {real.__name__}, after {step}'
    return name, table, file, rows, run_onnx(file, None, rows), 3 if targets > 1 else 'real', []


def draw(seed):
    rng = np.random.default_rng(seed)
    source = [draw_lightgbm, draw_xgboost, draw_lightgbm, draw_xgboost, draw_lightgbm, draw_onnx, draw_scikit_learn][seed % 7]
    name, table, file, rows, outputs, task, refusals = source(rng)
    outputs = to_probabilities(outputs) if task in (2, 3) else outputs.reshape(-1, 1)
    return dict(
        name=f'{name} on a {table.form} of {", ".join(table.kinds)}', form=table.form, names=table.names, rows=rows,
        ordinaryRows=ORDINARY_ROWS, outputs=outputs.tolist(), refusals=refusals, file=base64.b64encode(file).decode())


def predict(file, form, names, rows):
    if file.endswith('.onnx'):
        rows = to_matrix(rows, True).toarray().tolist() if form == 'sparse' else rows
        return run_onnx(file, names, rows).reshape(len(rows), -1).tolist()
    import xgboost
    # Before 3.4, XGBoost raises an error for a data frame whose categories are not ASCII.
    if xgboost.__version__ < '3.4' and not json.dumps(rows, ensure_ascii=False).isascii():
        return None
    booster = xgboost.Booster(model_file=file, params={'nthread': 1})
    if form == 'frame':
        frame = pd.DataFrame(rows, columns=names)[booster.feature_names]
        X = frame.astype({name: 'category' if kind == 'c' else float for name, kind in zip(frame, booster.feature_types)})
    else:
        X = to_matrix(rows, form == 'sparse')
    return booster.predict(xgboost.DMatrix(X, enable_categorical=True, nthread=1)).reshape(len(rows), -1).tolist()


for line in sys.stdin:
    request = json.loads(line)
    try:
        answer = {'value': draw(request['seed']) if 'seed' in request else predict(**request)}
    except Exception as error:
        answer = {'error': f'{type(error).__name__}: {error}'}
    print(json.dumps(answer).replace('Infinity', '1e999'), flush=True)
