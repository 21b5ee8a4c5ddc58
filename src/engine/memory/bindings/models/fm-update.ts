// The build writes this file from assembly/models/fm-update.ts.
export function updateWorkBytes(outputs: number, rank: number): number {
  return 4 * (outputs + (outputs + 1) * (rank + 3));
}
