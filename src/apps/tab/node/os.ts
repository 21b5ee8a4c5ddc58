export const availableParallelism = (): number => 1;
export const totalmem = (): number => 2 ** 32;
