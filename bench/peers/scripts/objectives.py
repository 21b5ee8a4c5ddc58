# LightGBM with the custom objectives of bench/objectives.bench.ts. Prints the raw scores of the test rows, and the processor time.
#
#   python objectives.py LOSS FOLDER COLUMNS ROUNDS
import json
import sys
import time

import lightgbm
import numpy as np
from scipy.optimize import brentq

loss, folder, columns, rounds = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])


def focal(y, s, gamma=2):
    sign = 2 * y - 1
    p = 1 / (1 + np.exp(-sign * s))
    q, log = 1 - p, -np.log1p(np.exp(-sign * s))
    inner = gamma * p * log - q
    return sign * q**gamma * inner, p * q**gamma * (q * (gamma * log + gamma + 1) - gamma * inner)


def asymmetric(y, s):
    factor = np.where(s < y, 5.0, 1.0)
    return factor * (s - y), factor


derivatives = {"focal": focal, "asymmetric": asymmetric}[loss]
train, test = (np.fromfile(f"{folder}/{name}").reshape(-1, columns + 1) for name in ("train", "test"))
y = train[:, -1]
# LightGBM would start at 0. It gets the best constant, as Perpetuum finds it.
start = brentq(lambda s: derivatives(y, np.full_like(y, s))[0].sum(), -30, 30)
options = {
    "objective": lambda scores, data: derivatives(data.get_label(), scores),
    "max_depth": 6,
    "num_leaves": 64,
    "min_data_in_leaf": 1,
    "min_sum_hessian_in_leaf": 1,
    "lambda_l2": 1,
    "num_threads": 1,
    "verbose": -1,
}
began = time.process_time()
model = lightgbm.train(options, lightgbm.Dataset(train[:, :-1], y, init_score=np.full_like(y, start)), rounds)
seconds = time.process_time() - began
print(json.dumps({"seconds": seconds, "scores": (start + model.predict(test[:, :-1])).tolist()}))
