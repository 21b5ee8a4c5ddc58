// The plan tells the kernels of supervised topics where their data is. There are D documents, T classes, K topics and
// V words. A row has K cells of 4 bytes, padded to a multiple of 8 cells.
//
//   i32   K, bytes of a row, T
//   addresses of data that all threads share
//         starts    D + 1 × i32: the index of each document's first token
//         words     i32 a token, ascending in a document     topics  i32 a token
//         counts    D rows n_dk        table  V rows n_kw     totals  K × i32, n_k
//         targets   D × i32; −1: no class                      lambda  D × T × f32
//         eta       T rows of f32, 0 after the first K cells
//   addresses of per-thread scratch
//         inverse, running   a row of f32       factors  K rows         stamps  K × i32
//         residuals, gains, without   T × f32         stay weights  K × f32
//   f64   α, β, Vβ, cost c, margin ℓ
//   address of the label sets: T bytes each, 1 for each label in the set. Targets are then indices of sets.
//         If the address is 0, targets are labels

/** Byte offsets within a plan. */
// @ts-ignore: decorator
@inline
export const K = 0, ROW_BYTES = 4, CLASSES = 8, STARTS = 12, WORDS = 16, TOPICS = 20, COUNTS = 24,
  TABLE = 28, TOTALS = 32, TARGETS = 36, LAMBDA = 40, ETA = 44, INVERSE = 48, RUNNING = 52,
  FACTORS = 56, STAMPS = 60, RESIDUALS = 64, GAINS = 68, WITHOUT = 72, STAY_WEIGHTS = 76, ALPHA = 80, BETA = 88,
  VBETA = 96, COST = 104, MARGIN = 112, SETS = 120;

/** True if a document with this target has label t. */
// @ts-ignore: decorator
@inline
export function hasLabel(target: i32, t: i32, plan: usize): bool {
  const sets = load<usize>(plan, SETS);
  return sets ? load<u8>(sets + <usize>(target * load<i32>(plan, CLASSES) + t)) != 0 : t == target;
}
