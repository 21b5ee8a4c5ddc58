# One worker of distributed LightGBM: python boosting.py FILE.csv TREES RANK PORT,PORT
# It reads its own file, and prints the log loss on its rows.
import json
import sys

import lightgbm
import polars

path, trees, rank, ports = sys.argv[1:5]
ports = ports.split(',')
table = polars.read_csv(path).cast(polars.Float32)
rows = lightgbm.Dataset(table.drop('label').to_numpy(), table['label'].to_numpy())
options = dict(
    objective='binary', max_depth=6, num_leaves=64, learning_rate=0.1, num_threads=1, verbose=-1,
    tree_learner='data', pre_partition=True, num_machines=len(ports),
    machines=','.join(f'127.0.0.1:{port}' for port in ports), local_listen_port=int(ports[int(rank)]),
)
model = lightgbm.train(options, rows, int(trees), keep_training_booster=True)
print(json.dumps({'event': 'done', 'loss': float(model.eval_train()[0][2])}, separators=(',', ':')))
