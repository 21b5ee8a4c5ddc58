// Draws records as a document store has them: with nulls, absent keys, nested objects and lists. Later records also have
// cells that training has not seen.
import type { Prng } from '../../src/base/prng.ts';
import { pick, shuffle } from './drawn-tables.ts';

export type UntidyRecord = Record<string, unknown>;

type Kind = {
  /** A cell that grows with `level`, which is in [0, 1). */
  readonly draw: (level: number, prng: Prng) => unknown;
  readonly odd: readonly unknown[];
};

const at = <T>(choices: readonly T[], level: number) =>
  choices[Math.floor(level * choices.length)]!;
const round = (value: number) => Math.round(100 * value) / 100;

const kinds: Readonly<Record<string, Kind>> = {
  total: {
    draw: (level) => round(90 * level),
    odd: ['TBD', '3+', '12.5', ' 7 ', 1e39, true, 'NA'],
  },
  visits: { draw: (level) => Math.floor(9 * level), odd: ['never', '4', 2.5, -3, '', 300] },
  cost: { draw: (level) => `$${round(900 * level)}`, odd: ['€12', 12, '$1,200.50', 'free'] },
  weight: { draw: (level) => `${round(40 * level)} kg`, odd: ['9000 g', 9, '9kg', 'unknown'] },
  sent: {
    draw: (level) => new Date(1.6e12 + Math.floor(400 * level) * 864e5).toISOString().slice(0, 10),
    odd: ['soon', '2021-13-45', '2021-03-04T10:30:00Z', 'March 4, 2021'],
  },
  paid: { draw: (level) => level > 0.5, odd: ['yes', 'FALSE', 'maybe', 1, 2] },
  plan: {
    draw: (level) => at(['basic', 'free', 'pro'], level),
    odd: ['team', ' pro', 7, true, ''],
  },
  region: { draw: (level) => at(['APAC', 'EMEA', 'NA'], level), odd: ['n/a', 'na', 'LATAM'] },
  shelf: { draw: (level) => at(['07', '12', 'A1', '7.5'], level), odd: [12, 7.5, '7', 'a1'] },
  tags: {
    draw: (level, prng) => [at(['new', 'sale', 'gift'], level), pick(prng, ['red', 'blue'])],
    odd: [[], ['sale'], ['other', 'red'], 'gift'],
  },
  size: {
    draw: (level, prng) => ({ width: round(9 * level), height: round(prng.uniform()) }),
    odd: [{ width: 2 }, { width: 'wide', height: 1 }, { width: null, height: 1, depth: 2 }, {}],
  },
  embedding: {
    draw: (level, prng) => Array.from({ length: 5 }, () => round(level + prng.uniform())),
    odd: [[], [1, 2, 3], [1, 2, 3, 4, 5, 6], [1, null, 3, 4, 5], [1, 'x', 3, 4, 5]],
  },
};

/** What some training records have in place of a field's value. */
type Gaps = 'none' | 'null' | 'absent';

export type UntidyTable = {
  readonly gaps: Readonly<Record<string, Gaps>>;
  readonly training: readonly UntidyRecord[];
  /** For each training record, a number that grows with its fields. */
  readonly scores: readonly number[];
  readonly later: readonly UntidyRecord[];
};

/** Changes one field of a record in one of the ways in which requests differ from training data. */
function disturb(prng: Prng, record: UntidyRecord, name: string): UntidyRecord {
  const { [name]: cell = null, ...others } = record;
  const odd = { ...record, [name]: pick(prng, kinds[name]!.odd) };
  const respelled = typeof cell === 'object' ? record : { ...others, [name.toUpperCase()]: cell };
  return pick(prng, [
    odd,
    odd,
    odd,
    others,
    respelled,
    { ...record, [name]: null },
    { note: 'x', ...record },
  ]);
}

export function drawUntidyTable(
  prng: Prng,
  sizes: Readonly<Record<'training' | 'later', number>>,
): UntidyTable {
  const names = shuffle(prng, Object.keys(kinds)).slice(0, 3 + prng.below(3));
  const gaps = Object.fromEntries(
    names.map((name, i) => [
      name,
      (['none', 'absent'] as const)[i] ?? pick<Gaps>(prng, ['none', 'null', 'absent']),
    ]),
  );
  const draw = (row: number) => {
    const record: UntidyRecord = {};
    let score = 0;
    for (const [i, name] of names.entries()) {
      const level = prng.uniform();
      const hasGap = gaps[name] !== 'none' && (row + i) % 4 === 0;
      if (!hasGap) record[name] = kinds[name]!.draw(level, prng);
      else if (gaps[name] === 'null') record[name] = null;
      score += hasGap ? 0 : level - 0.5;
    }
    return { record, score };
  };
  const training = Array.from({ length: sizes.training }, (_, row) => draw(row));
  const later = Array.from({ length: sizes.later }, (_, row) =>
    row % 3 === 0 ? draw(row).record : disturb(prng, draw(row).record, pick(prng, names)),
  );
  return {
    gaps,
    training: training.map(({ record }) => record),
    scores: training.map(({ score }) => score),
    later,
  };
}
