// The build writes this file from assembly/validation.ts.
export const FULL_ROW_LOSS = 12.5;
