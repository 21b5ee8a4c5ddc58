// Synthetic tables: each column adds an effect to a hidden score, from which the label is drawn.
import { sumBy, upTo } from '../../src/base/lists.ts';
import type { Random } from './random.ts';
import {
  labelColumn,
  type Cell,
  type Column,
  type Row,
  type Table,
  type TableRequest,
} from './table.ts';

/** `draw` returns a cell, and its effect, which has a variance of about 1. */
type Source = Column & { draw(): readonly [cell: Cell, effect: number] };

const testRows = 2000;
const maxCells = 300_000;

const shapes = [
  (x: number) => x,
  (x: number) => 1.4 * Math.sin(2 * x),
  (x: number) => (x > 0 ? 1 : -1),
  // A tenth of the rows forms a group far from the others.
  (x: number) => (x > 1.28 ? 3 : -0.33),
];

export function createNumber(random: Random, name: string, isLinear: boolean): Source {
  const shape = isLinear ? shapes[0]! : random.pick(shapes);
  const draw = () => {
    const x = random.normal();
    return [x, shape(x)] as const;
  };
  return { name, kind: 'number', draw };
}

function createCategory(random: Random, name: string, count: number, areIntegers = false): Source {
  const effects = random.normals(count);
  const draw = () => {
    const value = areIntegers ? random.below(count) : random.zipf(count);
    return [areIntegers ? value + 1 : `${name} ${value}x`, effects[value]!] as const;
  };
  return { name, kind: 'category', draw };
}

const toWord = (index: number) =>
  [...String(100 + index)].map((digit, i) => 'bdfgklmnrt'[Number(digit)]! + 'aio'[i]!).join('');

/** A dozen words, of which one tells the effect. */
function createText(random: Random): Source {
  const effects = random.normals(12);
  const draw = () => {
    const mood = random.below(effects.length);
    const words = upTo(8 + random.below(8)).map(() => toWord(effects.length + random.zipf(300)));
    return [random.shuffle([...words, toWord(mood)]).join(' '), effects[mood]!] as const;
  };
  return { name: 'review', kind: 'text', draw };
}

/** Lists of codes such as E11.9, which commas separate. */
function createTags(random: Random): Source {
  const effects = random.normals(random.size(10, 400));
  const draw = () => {
    const tags = [...new Set(upTo(1 + random.below(4)).map(() => random.below(effects.length)))];
    const codes = tags.map((tag) => `E${10 + (tag % 30)}.${Math.floor(tag / 30)}`);
    return [codes.join(','), sumBy(tags, (tag) => effects[tag]!) / Math.sqrt(tags.length)] as const;
  };
  return { name: 'codes', kind: 'tags', draw };
}

/** The kinds of columns other than numbers, by trait. */
export const extras: Readonly<Record<string, (random: Random) => readonly Source[]>> = {
  categories: (random) => upTo(3).map((i) => createCategory(random, `c${i}`, random.size(2, 20))),
  'rare categories': (random) => [createCategory(random, 'town', random.size(50, 1000))],
  'integer ids': (random) =>
    ['user', 'item'].map((name) => createCategory(random, name, random.size(20, 200), true)),
  text: (random) => [createText(random)],
  tags: (random) => [createTags(random)],
};

/** Returns a description, and the function from a score of variance 1 to a label. */
function drawLabelRule(random: Random, { target, isBinary }: TableRequest) {
  const noise = random.logUniform(0.1, 2);
  const blur = (score: number) => (score + noise * random.normal()) / Math.hypot(1, noise);
  if (target === 'classes') {
    const cuts =
      isBinary === true || random.chance(0.65)
        ? [0]
        : random.pick([
            [-0.4, 0.4],
            [-1, -0.3, 0.3, 1],
          ]);
    const label = (score: number) => {
      const blurred = blur(score);
      return `class ${'abcde'[cuts.filter((cut) => blurred > cut).length]}`;
    };
    return { trait: `${cuts.length + 1} classes`, label };
  }
  if (target === 'numbers' && random.chance(0.6)) return { trait: 'normal labels', label: blur };
  const skew = random.pick([0.3, 1]);
  return {
    trait: `label skew ${skew}`,
    label: (score: number) => 50 * Math.exp(skew * blur(score)),
  };
}

/** `weights`: of the first sources in the score; the others are noise. */
export function createRowDrawer(
  sources: readonly Source[],
  weights: readonly number[],
  label: (score: number) => Cell,
) {
  const norm = Math.hypot(...weights);
  const drawRow = (): Row => {
    const drawn = sources.map(({ draw }) => draw());
    const score = sumBy(upTo(weights.length), (i) => weights[i]! * drawn[i]![1]) / norm;
    const cells = sources.map(({ name }, i) => [name, drawn[i]![0]] as const);
    return { ...Object.fromEntries(cells), [labelColumn]: label(score) };
  };
  return (count: number) => upTo(Math.round(count)).map(drawRow);
}

export function drawSyntheticTable(random: Random, request: TableRequest): Table {
  const isWide = random.chance(0.2);
  const rows = random.size(50, isWide ? Math.min(500, request.maxRows) : request.maxRows);
  const width = Math.min(
    isWide ? random.size(rows / 4, 2 * rows) : random.size(1, 40),
    maxCells / rows,
  );
  const isLinear = random.chance(0.5);
  const numbers = upTo(Math.floor(width)).map((i) => createNumber(random, `x${i}`, isLinear));
  const kinds = Object.keys(extras).filter(() => request.target !== 'none' && random.chance(0.18));
  const others = kinds.flatMap((kind) => extras[kind]!(random));
  const sources = [...others, ...numbers];
  // Every other column matters, and the first few numbers.
  const weights = upTo(others.length + Math.min(numbers.length, random.size(1, 8))).map((i) =>
    i < others.length ? 1 : random.normal(),
  );
  const { trait, label } = drawLabelRule(random, request);
  const drawRows = createRowDrawer(sources, weights, label);
  return {
    columns: sources.map(({ name, kind }) => ({ name, kind })),
    train: drawRows(rows),
    more: drawRows(Math.max(30, rows / 10)),
    test: drawRows(testRows),
    traits: [isLinear ? 'linear' : 'nonlinear', trait, ...kinds, ...(isWide ? ['wide'] : [])],
  };
}
