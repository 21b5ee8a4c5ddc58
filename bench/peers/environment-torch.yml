# PyTorch is fastest with MKL, so it has an environment of its own: PERPETUUM_BENCH_TORCH_PYTHON=DIR/bin/python.
channels: [conda-forge, nodefaults]
dependencies:
  - python=3.12
  - pytorch-cpu=2.13=cpu_mkl*
  - numpy
