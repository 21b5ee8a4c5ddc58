// The build writes this file from assembly/primal/gram.ts.
export const PANEL_VALUES = 2048;
export const PANEL_ROW = 2112;
