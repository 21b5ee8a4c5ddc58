# One worker of distributed boosting: python boosting.py lightgbm|xgboost FILE.csv TREES RANK PORT[,PORT]
# It reads its own file, and prints the version and the log loss on its rows. With one port it trains alone.
import json
import os
import sys

import polars

program, path, trees, rank, ports = sys.argv[1:6]
trees, rank, ports = int(trees), int(rank), [int(port) for port in ports.split(',')]
threads = int(os.environ['OMP_NUM_THREADS'])
table = polars.read_csv(path).cast(polars.Float32)
x, y = table.drop('label').to_numpy(), table['label'].to_numpy()


def train_lightgbm():
    import lightgbm

    options = dict(objective='binary', max_depth=6, num_leaves=64, learning_rate=0.1, num_threads=threads, verbose=-1)
    if len(ports) > 1:
        machines = ','.join(f'127.0.0.1:{port}' for port in ports)
        options.update(
            tree_learner='data', pre_partition=True, num_machines=len(ports), machines=machines,
            local_listen_port=ports[rank],
        )
    model = lightgbm.train(options, lightgbm.Dataset(x, y), trees, keep_training_booster=True)
    return lightgbm.__version__, model.eval_train()[0][2]


def train_xgboost():
    import xgboost
    from xgboost.tracker import RabitTracker

    def train():
        options = dict(objective='binary:logistic', max_depth=6, learning_rate=0.1, nthread=threads)
        rows = xgboost.QuantileDMatrix(x, y, nthread=threads)
        model = xgboost.train(options, rows, trees)
        return xgboost.__version__, model.eval(rows).split(':')[1]

    if len(ports) == 1:
        return train()
    if rank == 0:
        tracker = RabitTracker(len(ports), '127.0.0.1', ports[0])
        tracker.start()
    place = dict(dmlc_tracker_uri='127.0.0.1', dmlc_tracker_port=ports[0], dmlc_task_id=str(rank), dmlc_retry=20)
    with xgboost.collective.CommunicatorContext(**place):
        result = train()
    if rank == 0:
        tracker.wait_for()
    return result


version, loss = train_lightgbm() if program == 'lightgbm' else train_xgboost()
print(json.dumps({'event': 'done', 'version': version, 'loss': float(loss)}, separators=(',', ':')))
