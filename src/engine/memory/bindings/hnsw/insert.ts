// The build writes this file from assembly/hnsw/insert.ts.
export const MAX_LAYERS = 16;
export function choiceBytes(m: number): number {
  return ((16 * m) * 2 ** 3);
}
