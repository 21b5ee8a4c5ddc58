# The peers of bench/vectors.bench.ts: micromamba create -p DIR -f environment-vectors.yml, then PERPETUUM_BENCH_VECTORS_PYTHON=DIR/bin/python.
channels: [conda-forge, nodefaults]
dependencies:
  - python=3.11
  - libblas=*=*openblas
  - scikit-learn
  - hnswlib=0.8
  - umap-learn=0.5
