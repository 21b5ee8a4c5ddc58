// Documents with several labels each. A class of such a corpus is a set of labels, "1,2". medlda learns a classifier
// for each label, and predicts all labels with a score above 0, or the best one if there are none.
import { together } from '../../../base/together.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import type { Metrics } from '../../core/options.ts';

const partsOf = (text: string): readonly string[] => [...new Set(text.split(','))];

/** All labels that occur in the sets, sorted as numbers if they are numbers, else as texts. */
export function labelsIn({ classes }: Pick<Corpus, 'classes'>): readonly string[] {
  const labels = [...new Set(classes.flatMap(partsOf))];
  const areNumbers = labels.every((label) => Number.isFinite(Number(label)));
  return labels.sort((a, b) => (areNumbers ? Number(a) - Number(b) : a < b ? -1 : 1));
}

/** Writes the label sets into the arena as a sets × labels matrix of 0/1 bytes; returns its address. */
export function placeSets(
  { u8, allocate }: Arena,
  { classes }: Pick<Corpus, 'classes'>,
  labels: readonly string[],
): number {
  const at = allocate(classes.length * labels.length + 16);
  const places = new Map(labels.map((label, t) => [label, t]));
  classes.forEach((text, set) => {
    const first = at + set * labels.length;
    u8.fill(0, first, first + labels.length);
    for (const label of partsOf(text)) u8[first + places.get(label)!] = 1;
  });
  return at;
}

/** Predicted and true labels of this host's labelled documents. */
type Judged = Iterable<{ readonly said: readonly number[]; readonly truth: readonly string[] }>;

/** F1 from the numbers of correct, predicted and true labels. */
const f1Of = (right: number, said: number, real: number) =>
  said + real === 0 ? 0 : (2 * right) / (said + real);

/**
 * Multi-label metrics. Accuracy is the share of documents with exactly the right labels. Micro F1 pools all labels.
 * Macro F1 averages over the labels that are true or predicted at least once. The baseline, `guessMicroF1`, always
 * predicts the most frequent label.
 */
export async function scoreSets(
  { world }: Pick<Session, 'world'>,
  labels: readonly string[],
  judged: Judged,
): Promise<Metrics> {
  const T = labels.length;
  const places = new Map(labels.map((label, t) => [label, t]));
  // Layout: three arrays of T counts (label predicted correctly, predicted, true), then three totals (documents,
  // documents with exactly the right labels, true labels that the model does not know).
  const own = new Array<number>(3 * T + 3).fill(0);
  const add = (cell: number) => (own[cell]! += 1);
  for (const { said, truth } of judged) {
    const real = truth.map((label) => places.get(label) ?? -1);
    const right = said.filter((t) => real.includes(t));
    for (const t of right) add(t);
    for (const t of said) add(T + t);
    for (const t of real) add(t < 0 ? 3 * T + 2 : 2 * T + t);
    add(3 * T);
    if (right.length === said.length && right.length === real.length) add(3 * T + 1);
  }
  const hosts = await together(world, 'labels', (talk) => talk.exchange(own));
  const all = own.map((_, cell) => hosts.reduce((sum, host) => sum + host[cell]!, 0));
  const [right, said, real] = [0, 1, 2].map((part) => all.slice(part * T, (part + 1) * T)) as [
    number[],
    number[],
    number[],
  ];
  const [documents = 0, whole = 0, unknown = 0] = all.slice(3 * T);
  if (documents === 0) return {};
  const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);
  const each = right.flatMap((n, t) =>
    said[t]! + real[t]! > 0 ? [f1Of(n, said[t]!, real[t]!)] : [],
  );
  const most = Math.max(...real);
  return {
    accuracy: whole / documents,
    microF1: f1Of(sum(right), sum(said), sum(real) + unknown),
    macroF1: each.length === 0 ? 0 : sum(each) / each.length,
    guessMicroF1: f1Of(most, documents, sum(real) + unknown),
  };
}

/** The labels in class `target`; none for −1. */
export const labelsOf = ({ classes }: Pick<Corpus, 'classes'>, target: number): readonly string[] =>
  target < 0 ? [] : partsOf(classes[target]!);
