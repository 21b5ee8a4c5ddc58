// Parses the description of a network's layers, given in an option or in a file that it names:
//
//   conv 32, pool, residual 64 stride 2, mean, dropout 0.2, 128 tanh
import { SystemError } from '../../base/errors.ts';
import { activations, type Activation } from './network.ts';

export type LayerDescription = {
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
      readonly validPadding: boolean;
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

const [maxLayers, maxUnits] = [64, 65_536];

const examples = {
  dense: '128',
  conv: 'conv 32, or conv 32 5x5 stride 2 inside',
  pool: 'pool, or pool 3x3 stride 2',
  mean: 'mean, or mean 2x2',
  residual: 'residual 64, or residual 64 stride 2',
  dropout: 'dropout 0.2',
  own: 'own NAME, or own NAME 32 weights 1',
} as const;
type Keyword = keyof typeof examples;

const isKeyword = (word: string): word is Keyword =>
  Object.hasOwn(examples, word) && word !== 'dense';
const isActivation = (word: string): word is Activation => Object.hasOwn(activations, word);

function parseLayer(text: string): LayerDescription {
  const words = text.trim().split(/\s+/);
  const kind = isKeyword(words[0]!) ? words[0] : 'dense';
  const isKnown = kind !== 'dense' || /^\d+$/.test(words[0]!);
  if (kind !== 'dense') words.shift();
  const refuse = (): never => {
    const rule = isKnown
      ? `write ${examples[kind]}`
      : `a layer is a number of units, or one of ${Object.keys(examples).slice(1).join(', ')}`;
    throw new SystemError('ERR_CONFIG', `layers: ${rule}; got "${text.trim()}"`);
  };
  const readNumber = (min: number, max: number) => {
    const value = Number(words.shift());
    return value >= min && value <= max ? value : refuse();
  };
  const readCount = (max: number) => {
    const value = readNumber(1, max);
    return Number.isInteger(value) ? value : refuse();
  };
  const readSize = (fallback: number): readonly [number, number] => {
    const match = /^(\d+)x(\d+)$/.exec(words[0] ?? '');
    if (match === null) return [fallback, fallback];
    words.shift();
    const [across, down] = match.slice(1).map(Number) as [number, number];
    return across > 0 && down > 0 ? [across, down] : refuse();
  };
  const accept = (name: string) => words[0] === name && words.shift() !== undefined;
  const readStride = (fallback: number) => (accept('stride') ? readCount(1000) : fallback);

  const read = (): LayerDescription => {
    if (kind === 'dense') return { kind, units: readCount(maxUnits) };
    if (kind === 'dropout') return { kind, share: readNumber(0, 0.99) };
    if (kind === 'residual') return { kind, units: readCount(maxUnits), stride: readStride(1) };
    if (kind === 'own') {
      const name = /^[a-z_]\w*$/i.exec(words.shift() ?? '')?.[0] ?? refuse();
      const units = /^\d+$/.test(words[0] ?? '') ? readCount(maxUnits) : undefined;
      return { kind, name, units, rows: accept('weights') ? readCount(maxUnits) : 0 };
    }
    if (kind === 'conv') {
      const units = readCount(maxUnits);
      const [across, down] = readSize(3);
      return { kind, units, across, down, stride: readStride(1), validPadding: accept('inside') };
    }
    const [across, down] = readSize(kind === 'pool' ? 2 : 0);
    const window = { across, down, stride: readStride(Math.max(across, down)) };
    return { kind: kind === 'pool' ? 'max' : 'mean', ...window };
  };
  const item = read();
  const [activation, ...more] = words;
  if (activation === undefined) return item;
  return more.length === 0 && isActivation(activation) ? { ...item, activation } : refuse();
}

/** @throws ERR_CONFIG that names the wrong part of a layer, and the correct form */
export function parseLayers(line: string): readonly LayerDescription[] {
  const items = line.split(',').map(parseLayer);
  if (items.length <= maxLayers) return items;
  throw new SystemError(
    'ERR_CONFIG',
    `a network has at most ${maxLayers} layers, got ${items.length}`,
  );
}
