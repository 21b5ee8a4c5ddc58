// The Python interpreters that have the peers: see the environment*.yml files.
export const python = process.env['PERPETUUM_BENCH_PYTHON'] ?? 'python3';
export const torchPython = process.env['PERPETUUM_BENCH_TORCH_PYTHON'] ?? python;
export const vwPython = process.env['PERPETUUM_BENCH_VW_PYTHON'] ?? python;
export const gensimPython = process.env['PERPETUUM_BENCH_GENSIM_PYTHON'] ?? python;

export const pythonHint = 'PERPETUUM_BENCH_PYTHON names a Python with bench/peers/environment.yml';
