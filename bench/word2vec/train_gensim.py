"""gensim's skip-gram with negative sampling: train_gensim.py TEXT FOLDER SETTINGS, with the settings as JSON.

It reads with corpus_file, its fastest way, and keeps its default learning rate. FOLDER gets the words and both float32 matrices.
"""
import json
import sys
import time
from pathlib import Path

from gensim.models import Word2Vec

text, folder, settings = sys.argv[1], Path(sys.argv[2]), json.loads(sys.argv[3])
start, start_cpu = time.perf_counter(), time.process_time()
model = Word2Vec(
    corpus_file=text,
    sg=1,
    workers=1,
    vector_size=settings["size"],
    window=settings["window"],
    negative=settings["negative"],
    min_count=settings["min-count"],
    sample=settings["sample"],
    epochs=settings["max-iter"],
)
done = dict(event="done", train=time.perf_counter() - start, cpu=time.process_time() - start_cpu)
(folder / "words.json").write_text(json.dumps(model.wv.index_to_key))
model.wv.vectors.tofile(folder / "words.f32")
model.syn1neg.tofile(folder / "contexts.f32")
print(json.dumps(done, separators=(",", ":")))
