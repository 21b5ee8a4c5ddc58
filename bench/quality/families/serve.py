# Runs the peers of a family: python serve.py MODULE. Each line of JSON on standard input goes to the module's `answer`.
# It writes a line for the import and one for each request: {"value": …}, or {"error": "…"}.
import importlib
import json
import sys
import warnings

warnings.filterwarnings('ignore')


def reply(compute):
    try:
        line = json.dumps({'value': compute()}, allow_nan=False, default=lambda array: array.tolist())
    except Exception as error:
        line = json.dumps({'error': str(error)})
    print(line, flush=True)


reply(lambda: importlib.import_module(sys.argv[1]).__name__)
for request in sys.stdin:
    reply(lambda: sys.modules[sys.argv[1]].answer(json.loads(request)))
