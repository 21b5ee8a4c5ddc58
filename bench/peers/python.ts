// The Python interpreter that has the peers.
export const python = process.env['PERPETUUM_BENCH_PYTHON'] ?? 'python3';

export const pythonHint = 'PERPETUUM_BENCH_PYTHON names a Python with bench/peers/environment.yml';
