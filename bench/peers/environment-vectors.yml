# The peers of bench/vectors.bench.ts: micromamba create -p DIR -f environment-vectors.yml, then PERPETUUM_BENCH_VECTORS_PYTHON=DIR/bin/python.
# hnswlib needs an older Python than shap, so it cannot be in environment.yml. The sweep's list `vectors` needs this environment, too.
channels: [conda-forge, nodefaults]
dependencies:
  - python=3.11
  - libblas=*=*openblas
  - scikit-learn=1.9
  - hnswlib=0.8
  - umap-learn=0.5
  - lightgbm
  - py-xgboost=*=cpu*
  - pandas
