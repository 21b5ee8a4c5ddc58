"""Vowpal Wabbit with low-rank interactions, on one-hot LIBSVM files: vw.py TRAIN TEST PASSES.

Converting the data and scoring the test set are not timed. It parses while it trains, so it has only one time.
"""
import json
import math
import os
import signal
import sys
import tempfile
import time

import vowpalwabbit

LIMIT_SECONDS = 150
# The best of a small search on a part of the data. Rank 4 is the true model's: 8 and 16 are slower and no better.
# --lrq and --new_mf are many times slower, and end at a higher loss. With 21 bits no features collide.
OPTIONS = "--loss_function logistic -b 21 -q aa --rank 4 -l 0.03 --initial_t 200000 --holdout_off --quiet"


def convert(line):
    label, features = line.split(" ", 1)
    return f"{2 * int(label) - 1} |a {features.replace(':1', '')}"


def convert_file(path):
    converted = f"{path}.vw"
    if not os.path.exists(converted):
        with open(path) as source, open(f"{converted}.part", "w") as target:
            target.writelines(map(convert, source))
        os.rename(f"{converted}.part", converted)
    return converted


def log_loss(model, path):
    with open(path) as file:
        rows = (convert(line).strip().split(" ", 1) for line in file)
        losses = [math.log1p(math.exp(-int(label) * model.predict(features))) for label, features in rows]
    return sum(losses) / len(losses)


def main(train, test, passes):
    data = convert_file(train)
    with tempfile.TemporaryDirectory() as folder:
        arguments = [*OPTIONS.split(), "-d", data, "--passes", passes, "--cache_file", f"{folder}/cache"]
        print(f"time limit: {LIMIT_SECONDS} s", file=sys.stderr)
        signal.alarm(LIMIT_SECONDS)
        start = time.perf_counter()
        model = vowpalwabbit.Workspace(arg_list=arguments)
        seconds = time.perf_counter() - start
        signal.alarm(0)
        done = dict(event="done", train=seconds, wall=seconds, loss=log_loss(model, test))
    print(json.dumps(done, separators=(",", ":")))


main(*sys.argv[1:])
