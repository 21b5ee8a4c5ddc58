// Facts about the text of a load's files, by path: oddities that loader threads found, and the steps taken against
// them. They outlive the attempt to load that an oddity has ended.
import type { Talk } from '../../base/together.ts';
import type { Probe } from '../probe/shapes.ts';
import { bitsOf, note, oddIn, oddity } from './oddities.ts';
import type { Opened } from '../tasks.ts';

export type Table = { readonly delimiter: string; readonly header?: boolean };

export type Texts = {
  /** The cell in which tasks note oddities. */
  cellOf(path: string): SharedArrayBuffer;
  /** Replaces the facts after the file was rewritten. */
  renew(path: string, bits: number): void;
  /** Records an opened layer: its format, and the resulting file. */
  opened(path: string, result: Opened): void;
  wasOf(path: string): readonly string[];
  /** Settings of the table that the file was converted to. */
  tableOf(path: string): Table | undefined;
  /** Remembers the last probe of the file. */
  remember(path: string, probe: Probe): void;
  lastOf(path: string): Probe | undefined;
  /** Ends an attempt: true if a host found text that must be rewritten. The same on all hosts. */
  collect(talk: Talk): Promise<boolean>;
  /** Oddities that the last attempt found in the file. */
  oddOf(path: string): number;
};

export function createTexts(): Texts {
  const cells = new Map<string, SharedArrayBuffer>();
  const probes = new Map<string, Probe>();
  const layers = new Map<string, readonly string[]>();
  const tables = new Map<string, Table>();
  let odd = new Map<string, number>();
  const cellOf = (path: string) => {
    const cell = cells.get(path) ?? new SharedArrayBuffer(4);
    cells.set(path, cell);
    return cell;
  };
  const renew = (path: string, bits: number) => {
    cells.delete(path);
    note(cellOf(path), bits);
  };
  return {
    cellOf,
    renew,
    opened(path, { was, content, names }) {
      const known = layers.get(path) ?? [];
      if (!known.includes(was)) layers.set(path, [...known, was]);
      if (content !== 'table') return;
      tables.set(path, {
        delimiter: ',',
        ...(names !== undefined && { header: names }),
      });
    },
    wasOf: (path) => layers.get(path) ?? [],
    tableOf: (path) => tables.get(path),
    remember: (path, probe) => void probes.set(path, probe),
    lastOf: (path) => probes.get(path),
    oddOf: (path) => odd.get(path) ?? 0,
    async collect(talk) {
      const own = [...cells].map(([path, cell]) => [path, oddIn(bitsOf(cell))] as const);
      odd = new Map();
      for (const [path, bits] of (await talk.exchange(own)).flat()) {
        if (bits !== 0) odd.set(path, (odd.get(path) ?? 0) | bits);
      }
      // The next attempt finds the remaining ones.
      for (const [path] of own)
        renew(path, bitsOf(cellOf(path)) & (oddity.plain | oddity.unbroken));
      return odd.size > 0;
    },
  };
}
