"""Trains an MLP on FOLDER/data.npz: torch_mlp.py SETTINGS FOLDER. It follows the protocol of `external` in models.py."""
import json
import sys

import numpy as np
import torch
from torch import nn

settings, data = json.loads(sys.argv[1]), np.load(f'{sys.argv[2]}/data.npz')
X, y, test = (torch.from_numpy(data[name]) for name in ('X', 'y', 'test'))
torch.set_num_threads(settings['threads'])
torch.set_flush_denormal(True)
torch.manual_seed(1)
classifies, sizes = not y.is_floating_point(), [X.shape[1], *settings['layers']]
activation = nn.Tanh if settings['activation'] == 'tanh' else nn.ReLU
hidden = [layer for shape in zip(sizes, sizes[1:]) for layer in (nn.Linear(*shape), activation())]
network = nn.Sequential(*hidden, nn.Linear(sizes[-1], int(y.max()) + 1 if classifies else 1))
optimizer = torch.optim.Adam(network.parameters(), settings['rate'], weight_decay=settings['penalty'], fused=True)


def mark(predicts):
    if predicts == settings['predicts']:
        input('mark\n')


mark(False)
mean = X.mean(0)
X = X - mean
deviation = X.square().mean(0).sqrt().clamp(min=1e-6)
X /= deviation
for _ in range(settings['epochs']):
    for rows in torch.randperm(len(y)).split(settings['batch']):
        output = network(X[rows])
        loss = nn.functional.cross_entropy(output, y[rows]) if classifies else nn.functional.mse_loss(output[:, 0], y[rows].float()) / 2
        optimizer.zero_grad()
        loss.backward()
        optimizer.step()
mark(False)
mark(True)
with torch.no_grad():
    output = torch.cat([network((rows - mean) / deviation) for rows in test.split(1024)])
    predicted = output.softmax(1) if classifies else output[:, 0]
mark(True)
print(json.dumps({'predicted': predicted[:5000].tolist()}))
