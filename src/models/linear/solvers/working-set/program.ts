// The lasso and the elastic net, with certified solutions.
//
//   min_β,b  1/(2n) ‖y − Xβ − b‖² + λ (α ‖β‖₁ + (1−α)/2 ‖β‖²)                 (b is not penalized)
//
//   one λ     solved from β = 0                                     solver.ts
//   a path    each λ from the solution of the one before            path.ts
//   folds     each fold's path on a worker of its own; on several hosts no worker has all rows,
//             so all workers solve one fold after the other          lasso/folds.ts
//
// The number of partitions does not depend on the number of workers, and sums over them have a fixed order. So the
// result is bit-identical for any number of workers.
import { gramScratchBytes } from '../../shared/gram.ts';
import { lassoSolver } from './layout.ts';
import { solveAll } from './path.ts';

export const workingSetProgram = {
  ...lassoSolver.program(['results', 'out'], solveAll),
  scratchBytes: () => gramScratchBytes,
};
