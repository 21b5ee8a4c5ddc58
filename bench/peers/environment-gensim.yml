# For word2vec.bench.ts: PERPETUUM_BENCH_GENSIM_PYTHON=DIR/bin/python.
channels: [conda-forge, nodefaults]
dependencies:
  - python=3.14
  - gensim=4.4
