# Vowpal Wabbit needs an older setuptools, so it has an environment of its own: PERPETUUM_BENCH_VW_PYTHON=DIR/bin/python.
channels: [conda-forge, nodefaults]
dependencies:
  - python=3.12
  - vowpalwabbit=9.10
  - setuptools<80
