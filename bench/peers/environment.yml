# The peers: micromamba create -p DIR -f environment.yml, then PERPETUUM_BENCH_PYTHON=DIR/bin/python.
channels: [conda-forge, nodefaults]
dependencies:
  - python=3.12
  - libblas=*=*openblas
  - scikit-learn=1.9
  - lightgbm=4.7
  - py-xgboost=3.4=cpu*
  - faiss-cpu=1.10
  - libfaiss=*=*openblas*
  - polars=1.44
  - pandas
  - threadpoolctl
  - shap=0.50
  - umap-learn=0.5
  - mallet=2.0.8
  - openjdk=21
