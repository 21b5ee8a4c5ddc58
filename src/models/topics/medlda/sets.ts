// Documents with several labels each. A class of such a corpus is a set of labels, "1,2". medlda learns a classifier
// for each label, and predicts all labels with a score above 0, or the best one if there are none.
import { maxBy } from '../../../base/lists.ts';
import { collective } from '../../../base/collective.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import type { Metrics } from '../../core/options/options.ts';

const splitLabels = (text: string): readonly string[] => [...new Set(text.split(','))];

/** All labels that occur in the sets, sorted as numbers if they are numbers, else as texts. */
export function listLabels({ classes }: Pick<Corpus, 'classes'>): readonly string[] {
  const labels = [...new Set(classes.flatMap(splitLabels))];
  const areNumbers = labels.every((label) => Number.isFinite(Number(label)));
  return labels.sort((a, b) => (areNumbers ? Number(a) - Number(b) : a < b ? -1 : 1));
}

/** Writes the label sets into the arena as a sets × labels matrix of 0/1 bytes; returns its address. */
export function writeLabelSets(
  { u8, allocate }: Arena,
  { classes }: Pick<Corpus, 'classes'>,
  labels: readonly string[],
): number {
  const at = allocate(classes.length * labels.length + 16);
  const indexByLabel = new Map(labels.map((label, t) => [label, t]));
  classes.forEach((text, set) => {
    const first = at + set * labels.length;
    u8.fill(0, first, first + labels.length);
    for (const label of splitLabels(text)) u8[first + indexByLabel.get(label)!] = 1;
  });
  return at;
}

/** Predicted and true labels of this host's labelled documents. */
type LabelPredictions = Iterable<{
  readonly predicted: readonly number[];
  readonly truth: readonly string[];
}>;

/** F1 from the numbers of correct, predicted and true labels. */
const computeF1 = (correct: number, predicted: number, actual: number) =>
  predicted + actual === 0 ? 0 : (2 * correct) / (predicted + actual);

/**
 * Multi-label metrics. Accuracy is the share of documents with exactly the right labels. Micro F1 pools all labels.
 * Macro F1 averages over the labels that are true or predicted at least once. The baseline, `baselineMicroF1`, always
 * predicts the most frequent label.
 */
export async function scoreLabelSets(
  { world }: Pick<Session, 'world'>,
  labels: readonly string[],
  predictions: LabelPredictions,
): Promise<Metrics> {
  const T = labels.length;
  const indexByLabel = new Map(labels.map((label, t) => [label, t]));
  // Layout: three arrays of T counts (label predicted correctly, predicted, true), then three totals (documents,
  // documents with exactly the right labels, true labels that the model does not know).
  const localCounts = new Array<number>(3 * T + 3).fill(0);
  const add = (cell: number) => (localCounts[cell]! += 1);
  for (const { predicted, truth } of predictions) {
    const actual = truth.map((label) => indexByLabel.get(label) ?? -1);
    const correct = predicted.filter((t) => actual.includes(t));
    for (const t of correct) add(t);
    for (const t of predicted) add(T + t);
    for (const t of actual) add(t < 0 ? 3 * T + 2 : 2 * T + t);
    add(3 * T);
    if (correct.length === predicted.length && correct.length === actual.length) add(3 * T + 1);
  }
  const hosts = await collective(world, 'labels', (comm) => comm.allGather(localCounts));
  const totals = localCounts.map((_, cell) => hosts.reduce((sum, host) => sum + host[cell]!, 0));
  const [correct, predicted, actual] = [0, 1, 2].map((part) =>
    totals.slice(part * T, (part + 1) * T),
  ) as [number[], number[], number[]];
  const [documents = 0, exactMatches = 0, unknown = 0] = totals.slice(3 * T);
  if (documents === 0) return {};
  const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);
  const perLabelF1 = correct.flatMap((n, t) =>
    predicted[t]! + actual[t]! > 0 ? [computeF1(n, predicted[t]!, actual[t]!)] : [],
  );
  const maxLabelCount = maxBy(actual);
  return {
    accuracy: exactMatches / documents,
    microF1: computeF1(sum(correct), sum(predicted), sum(actual) + unknown),
    macroF1: perLabelF1.length === 0 ? 0 : sum(perLabelF1) / perLabelF1.length,
    baselineMicroF1: computeF1(maxLabelCount, documents, sum(actual) + unknown),
  };
}

/** The labels in class `target`; none for −1. */
export const getClassLabels = (
  { classes }: Pick<Corpus, 'classes'>,
  target: number,
): readonly string[] => (target < 0 ? [] : splitLabels(classes[target]!));
