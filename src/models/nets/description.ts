// Parses the description of a network's layers, given in --layers or in a file that it names:
//
//   conv 32, pool, residual 64 stride 2, mean, dropout 0.2, 128 tanh
import { SystemError } from '../../base/errors.ts';
import { activations, type Activation } from './network.ts';

export type Item = {
  /** Activation of this layer, if it differs from --activation. */
  readonly activation?: Activation;
} & (
  | { readonly kind: 'dense'; readonly units: number }
  | {
      readonly kind: 'conv';
      readonly units: number;
      readonly across: number;
      readonly down: number;
      readonly stride: number;
      /** True if windows stay inside the image, without padding. */
      readonly inside: boolean;
    }
  | { readonly kind: 'residual'; readonly units: number; readonly stride: number }
  /** Pooling. A size of 0 means global pooling, over the whole image. */
  | {
      readonly kind: 'max' | 'mean';
      readonly across: number;
      readonly down: number;
      readonly stride: number;
    }
  /** A layer with a user's kernels; default for `units`: the number of inputs. */
  | {
      readonly kind: 'own';
      readonly name: string;
      readonly units: number | undefined;
      readonly rows: number;
    }
  /** Drops a share of the previous layer's output. */
  | { readonly kind: 'dropout'; readonly share: number }
);

const [layersMax, unitsMax] = [64, 65_536];

const examples = {
  dense: '128',
  conv: 'conv 32, or conv 32 5x5 stride 2 inside',
  pool: 'pool, or pool 3x3 stride 2',
  mean: 'mean, or mean 2x2',
  residual: 'residual 64, or residual 64 stride 2',
  dropout: 'dropout 0.2',
  own: 'own NAME, or own NAME 32 weights 1',
} as const;
type Word = keyof typeof examples;

const isWord = (word: string): word is Word => Object.hasOwn(examples, word) && word !== 'dense';
const isActivation = (word: string): word is Activation => Object.hasOwn(activations, word);

/** Parses one layer. */
function itemOf(text: string): Item {
  const words = text.trim().split(/\s+/);
  const kind = isWord(words[0]!) ? words[0] : 'dense';
  const isKnown = kind !== 'dense' || /^\d+$/.test(words[0]!);
  if (kind !== 'dense') words.shift();
  const refuse = (): never => {
    const rule = isKnown
      ? `write ${examples[kind]}`
      : `a layer is a number of units, or one of ${Object.keys(examples).slice(1).join(', ')}`;
    throw new SystemError('ERR_CONFIG', `--layers: ${rule}; got "${text.trim()}"`);
  };
  const number = (least: number, most: number) => {
    const value = Number(words.shift());
    return value >= least && value <= most ? value : refuse();
  };
  const count = (most: number) => {
    const value = number(1, most);
    return Number.isInteger(value) ? value : refuse();
  };
  const size = (usual: number): readonly [number, number] => {
    const found = /^(\d+)x(\d+)$/.exec(words[0] ?? '');
    if (found === null) return [usual, usual];
    words.shift();
    const [across, down] = found.slice(1).map(Number) as [number, number];
    return across > 0 && down > 0 ? [across, down] : refuse();
  };
  const named = (name: string) => words[0] === name && words.shift() !== undefined;
  const stride = (usual: number) => (named('stride') ? count(1000) : usual);

  const read = (): Item => {
    if (kind === 'dense') return { kind, units: count(unitsMax) };
    if (kind === 'dropout') return { kind, share: number(0, 0.99) };
    if (kind === 'residual') return { kind, units: count(unitsMax), stride: stride(1) };
    if (kind === 'own') {
      const name = /^[a-z_]\w*$/i.exec(words.shift() ?? '')?.[0] ?? refuse();
      const units = /^\d+$/.test(words[0] ?? '') ? count(unitsMax) : undefined;
      return { kind, name, units, rows: named('weights') ? count(unitsMax) : 0 };
    }
    if (kind === 'conv') {
      const units = count(unitsMax);
      const [across, down] = size(3);
      return { kind, units, across, down, stride: stride(1), inside: named('inside') };
    }
    const [across, down] = size(kind === 'pool' ? 2 : 0);
    const own = { across, down, stride: stride(Math.max(across, down)) };
    return { kind: kind === 'pool' ? 'max' : 'mean', ...own };
  };
  const item = read();
  const [activation, ...more] = words;
  if (activation === undefined) return item;
  return more.length === 0 && isActivation(activation) ? { ...item, activation } : refuse();
}

/** @throws ERR_CONFIG that names the wrong part of a layer, and the correct form */
export function itemsOf(line: string): readonly Item[] {
  const items = line.split(',').map(itemOf);
  if (items.length <= layersMax) return items;
  throw new SystemError(
    'ERR_CONFIG',
    `--layers has at most ${layersMax} layers, got ${items.length}`,
  );
}
