// Finds the distinct labels of parsed blocks, on all hosts together.
import { limits } from '../../base/limits.ts';
import { findIndices } from '../../base/lists.ts';
import { positionedError, quoteExcerpt, tooManyClassesRule } from '../parse/codes.ts';
import { splitLabelTexts, type BlockLabels } from '../tasks.ts';
import { gatherShards, type Session } from './session.ts';
import { nextTurn } from '../../base/next-turn.ts';
import { findSourceLine, type RecordLines } from '../convert/record-lines.ts';

type LabelledBlock = {
  readonly labels: BlockLabels;
  readonly path: string;
  readonly firstLine: number;
  readonly recordLines?: RecordLines | undefined;
};

/** Labels to process before yielding to the event loop: about 2 ms of work. */
const LABELS_PER_YIELD = 10_000;

/** Returns a function that yields to the event loop every `LABELS_PER_YIELD` labels: one block can have thousands. */
export function createYielder(): (labels: number) => Promise<void> {
  let processed = 0;
  return async (labels) => {
    processed += labels;
    if (processed < LABELS_PER_YIELD) return;
    processed = 0;
    await nextTurn();
  };
}

/** Reduces blocks to the first occurrence of each label. Stops one label beyond `limits.classesMax`. */
async function keepFirstLabels(blocks: readonly LabelledBlock[]): Promise<LabelledBlock[]> {
  const [seen, maybeYield] = [new Set<string>(), createYielder()];
  const kept: LabelledBlock[] = [];
  for (const { labels, path, firstLine, recordLines } of blocks) {
    if (seen.size > limits.classesMax) break;
    const all = splitLabelTexts(labels);
    await maybeYield(all.length);
    const fresh = findIndices(
      all,
      (text) => seen.size <= limits.classesMax && seen.size < seen.add(text).size,
    );
    if (fresh.length === 0) continue;
    const positions = new Int32Array(2 * fresh.length).map(
      (_, i) => labels.positions[2 * fresh[i >> 1]! + (i & 1)]!,
    );
    kept.push({
      path,
      firstLine,
      ...(recordLines && { recordLines }),
      labels: { texts: fresh.map((i) => all[i]).join('\n'), positions },
    });
  }
  return kept;
}

/** The labels of all hosts, for `distinctLabels`. All hosts must call this, with the blocks that they have parsed. */
export const gatherLabels = async (session: Session, blocks: readonly LabelledBlock[]) =>
  (await gatherShards(session, await keepFirstLabels(blocks))).flat();

/** The distinct labels of all blocks. @throws ERR_DATA at the first label beyond `limits.classesMax` */
export async function distinctLabels(blocks: readonly LabelledBlock[]): Promise<Set<string>> {
  const kept = await keepFirstLabels(blocks);
  const texts = kept.flatMap(({ labels }) => splitLabelTexts(labels));
  if (texts.length <= limits.classesMax) return new Set(texts);
  const { path, firstLine, recordLines, labels } = kept.at(-1)!;
  const [line = 0, column = 1] = labels.positions.subarray(-2);
  throw positionedError(
    path,
    findSourceLine({ recordLines }, firstLine + line),
    recordLines ? 1 : column,
    tooManyClassesRule,
    quoteExcerpt(texts.at(-1)!),
  );
}

/** Like `distinctLabels`, for labels that are not parsed from text, such as folder names. @throws ERR_DATA */
export function collectLabels(
  names: readonly (string | undefined)[],
  path: string,
): Promise<Set<string>> {
  const texts = [...new Set(names)].filter((name) => name !== undefined);
  const labels = { texts: texts.join('\n'), positions: new Int32Array(2 * texts.length) };
  return distinctLabels([{ labels, path, firstLine: 1 }]);
}
