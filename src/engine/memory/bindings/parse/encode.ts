// The build writes this file from assembly/parse/encode.ts.
export const Tally = {
  bytes: 68,
  fields: {
    sum: { type: 'f64', offset: 0 },
    numbers: { type: 'f64', offset: 8 },
    unread: { type: 'i32', offset: 16 },
    unreadLine: { type: 'i32', offset: 20 },
    unreadAt: { type: 'u32', offset: 24 },
    unreadBytes: { type: 'i32', offset: 28 },
    minimum: { type: 'f64', offset: 32 },
    maximum: { type: 'f64', offset: 40 },
    values: { type: 'u32', offset: 48 },
    outputs: { type: 'u32', offset: 52 },
    days: { type: 'u32', offset: 56 },
    column: { type: 'u32', offset: 60 },
    unreadRows: { type: 'u32', offset: 64 },
  },
} as const;
export const TALLY = 72;
export function countWorkBytes(records: number): number {
  return 20 * (records + 1) + 1;
}
export function locateKeptIndex(rows: number, records: number): number {
  return (rows + 1) * 16 + records * ((2 * Math.floor((rows + 1) / 2))) * 20;
}
