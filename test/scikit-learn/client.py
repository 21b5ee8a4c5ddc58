"""A handle of a fitted model in one Node process (server.mjs), with the library's own names."""
import base64, itertools, json, math, os, select, subprocess, time
from pathlib import Path

import numpy as np
import scipy.sparse as sp

ROOT = os.environ.get("PERPETUUM_ROOT", os.getcwd())
TIMEOUT = float(os.environ.get("PERPETUUM_TIMEOUT", 60))


class Refusal(ValueError):
    """The library rejected an option or the data."""


class Missing(AttributeError):
    """The fitted model lacks an attribute or a method."""


class Crash(RuntimeError):
    """Any other error, or no answer in time."""


def encode(value):
    if isinstance(value, Model):
        return {"$model": value.id}
    if sp.issparse(value):
        csr = sp.csr_matrix(value, dtype=float, copy=True)
        csr.sum_duplicates()
        return encode(dict(columns=csr.shape[1], rowStart=csr.indptr, index=csr.indices, value=csr.data))
    if isinstance(value, np.ndarray) and value.dtype.kind in "fiu" and value.ndim in (1, 2):
        return {"$floats": base64.b64encode(value.astype(float).tobytes()).decode(), "shape": value.shape}
    if isinstance(value, (np.ndarray, np.generic)):
        return encode(value.tolist())
    if isinstance(value, dict):
        return {f"{k:g}" if isinstance(k, float) else str(k): encode(v) for k, v in value.items()}
    if isinstance(value, (list, tuple, set, range)):
        return [encode(item) for item in value]
    if isinstance(value, float) and not math.isfinite(value):
        return {"$number": json.dumps(value)}
    return value if value is None or isinstance(value, (str, int, float)) else f"<{type(value).__name__}>"


class Server:
    process, calls, freed, deadline = None, 0, [], math.inf

    def ask(self, **request):
        if request["op"] == "fit" and time.time() > self.deadline:
            raise TimeoutError("past the deadline")
        if self.process is None:
            command = ["node", Path(__file__).with_name("server.mjs"), ROOT]
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.calls += 1
        free, self.freed = self.freed, []
        print(json.dumps(encode({**request, "free": free})), file=self.process.stdin, flush=True)
        line = select.select([self.process.stdout], [], [], TIMEOUT)[0] and self.process.stdout.readline()
        if not line:
            self.process.kill()
            self.process = None
            raise Crash("no answer")
        answer = json.loads(line, object_hook=lambda o: float(o["$number"]) if "$number" in o else o)
        if error := answer.get("error"):
            kind = {"MISSING": Missing, "ERR_CONFIG": Refusal, "ERR_DATA": Refusal, "ERR_LIMIT": Refusal}.get(error["code"], Crash)
            raise kind(f"{error['code']}: {error['message']}")
        return answer.get("value")


server = Server()


class Model:
    """Pickling goes through the library's `toBytes` and `load`."""

    ids = itertools.count()

    def __init__(self, name, options, *args, method="fit", previous=None):
        """`previous`: the model whose estimator continues, for `partialFit`."""
        self.id, self.name = next(self.ids), name
        server.ask(op="fit", id=self.id, name=name, options={"threads": 1, **options}, method=method, args=args,
                   previous=previous and previous.id)

    def get(self, name, output=None):
        return server.ask(op="member", id=self.id, name=name, output=output)

    def call(self, name, *args):
        return server.ask(op="member", id=self.id, name=name, args=args)

    def get_part(self, index, name):
        """One of its `estimators`, which the class `name` loads."""
        part = Model.__new__(Model)
        part.id, part.name = next(self.ids), name
        server.ask(op="part", id=part.id, whole=self.id, index=index)
        return part

    def __del__(self):
        if server:
            server.freed.append(self.id)

    def __deepcopy__(self, memo):
        return self

    def __getstate__(self):
        return self.name, server.ask(op="save", id=self.id)

    def __setstate__(self, state):
        self.id, self.name = next(self.ids), state[0]
        server.ask(op="load", id=self.id, name=self.name, bytes=state[1])
