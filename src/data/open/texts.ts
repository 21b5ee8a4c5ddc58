// Facts about the text of a load's files, by path: oddities that loader threads found, and the steps taken against
// them. They outlive the attempt to load that an oddity has ended.
import type { Talk } from '../../base/together.ts';
import type { Probe, FileForm } from '../probe/shapes.ts';
import { bitsOf, note, oddIn, oddity } from './oddities.ts';

export type Text = {
  /** The cell in which tasks note oddities. */
  cell: SharedArrayBuffer;
  /** Former formats of the file, from the outside in. */
  readonly was: Set<string>;
  /** Settings of the table that the file was converted to. */
  table?: FileForm;
  /** The file had another format than separated text. */
  isConverted?: boolean;
  /** The last probe of the file. */
  last?: Probe;
  /** Oddities that the last attempt found. */
  odd: number;
};

/** Replaces the known bits, after the file was rewritten. */
export function renew(text: Text, bits: number): void {
  text.cell = new SharedArrayBuffer(4);
  note(text.cell, bits);
}

export function createTexts() {
  const texts = new Map<string, Text>();
  const of = (path: string): Text => {
    const text = texts.get(path) ?? {
      cell: new SharedArrayBuffer(4),
      was: new Set<string>(),
      odd: 0,
    };
    texts.set(path, text);
    return text;
  };
  /** Ends an attempt: true if a host found text that must be rewritten. The same on all hosts. */
  const collect = async (talk: Talk): Promise<boolean> => {
    const own = [...texts].map(([path, { cell }]) => [path, oddIn(bitsOf(cell))] as const);
    for (const text of texts.values()) {
      text.odd = 0;
      // The next attempt finds the remaining ones.
      renew(text, bitsOf(text.cell) & (oddity.plain | oddity.unbroken));
    }
    const all = (await talk.exchange(own)).flat();
    for (const [path, bits] of all) of(path).odd |= bits;
    return all.some(([, bits]) => bits !== 0);
  };
  return { of, collect };
}

export type Texts = ReturnType<typeof createTexts>;
