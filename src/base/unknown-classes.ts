// Targets of rows whose class the training data lacks. The model's classes are 0, 1, …, and −1 is a row without a
// label. Unknown classes are −2, −3, …: kernels skip every negative target, and metrics can tell the classes apart.

/** The target of the rows of the unknown class with this index. */
export const unknownClassTarget = (index: number): number => -2 - index;

/** The index of the unknown class that a target below −1 stands for. */
export const unknownClassIndex = (target: number): number => -2 - target;
