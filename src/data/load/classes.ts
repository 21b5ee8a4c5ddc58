// Turns label texts into class numbers. Each block numbers its labels in order of appearance. Classes have a fixed
// order, so each block's numbers are remapped.
import { msg, withCode, type Message } from '../../base/message.ts';
import { addClassNames, areNumbers, toClassKey } from '../cells/class-order.ts';
import { isMissingLabel } from '../missing.ts';
import { unknownClassTarget } from '../../base/unknown-classes.ts';
import { splitLabelTexts, type KernelStep, type ParsedBlock } from '../tasks.ts';
import type { ParsedFiles, LocatedBlock } from './files.ts';
import { createYielder, distinctLabels, gatherLabels } from './labels.ts';
import type { SamplesOptions } from './sample-options.ts';
import { formatTruncatedList, groupBy } from '../../base/lists.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';
import { gatherShards, type Session } from './session.ts';
import { booleanWordPairs } from '../../base/booleans.ts';
import { createClassFinder, groupAnswers } from '../cells/answers.ts';

/** Derives the classes from the labels, or uses the `known` ones. `toTarget` maps a label to its target. */
export function buildClassMap(
  texts: ReadonlySet<string>,
  known: readonly string[] | undefined,
  ignoreCase?: boolean,
) {
  const numeric = areNumbers([...(known ?? texts)]);
  const keys = known?.map((text) => toClassKey(text, numeric)) ?? sortClassKeys(texts, numeric);
  const { classes, numbers } = indexClasses(keys, known === undefined && ignoreCase);
  const unknown: string[] = [];
  const targetByLabel = new Map<string | undefined, number>();
  for (const text of texts) {
    const key = toClassKey(text, numeric);
    const number = numbers.get(key) ?? (known === undefined ? -1 : findSimilarClass(text, known));
    if (number < 0) unknown.push(text);
    else numbers.set(key, number);
    targetByLabel.set(text, number);
  }
  const labels = unknown.filter((text) => !isMissingLabel(text));
  const unknownClasses = classNames(new Set(labels));
  const indices = new Map(unknownClasses.map((name, index) => [name, index]));
  const areNumeric = areNumbers(labels);
  for (const text of labels) {
    targetByLabel.set(text, unknownClassTarget(indices.get(toClassKey(text, areNumeric))!));
  }
  const toTarget = (text: string | undefined) => targetByLabel.get(text) ?? -1;
  const warnings =
    unknown.length === 0
      ? []
      : [
          withCode(
            'UNKNOWN_CATEGORY',
            `labels not in the training set: ${formatTruncatedList(unknown)}`,
          ),
        ];
  return { classes: known ?? classes, toTarget, unknown, unknownClasses, warnings };
}

/** The known classes, and the labels that are none of them. */
export function extendClasses(
  known: readonly string[],
  texts: Iterable<string>,
  appends = false,
): string[] {
  return addClassNames(known, buildClassMap(new Set(texts), known).unknownClasses, appends);
}

/** The field `unknownClasses` of a data set; absent if there are none. */
export const pickUnknownClasses = ({
  unknownClasses = [],
}: {
  readonly classes: readonly string[];
  readonly unknownClasses?: readonly string[];
}) => (unknownClasses.length === 0 ? {} : { unknownClasses });

/** Finds the classes of samples. Warns of unknown labels, and of labels that differ only in spelling. */
export function buildSampleClassMap(texts: ReadonlySet<string>, options: SamplesOptions) {
  const { like, table, extend } = options;
  const known =
    like && extend === true
      ? extendClasses(like.classes, texts, options.appendsClasses)
      : like?.classes;
  const classMap = buildClassMap(
    texts,
    known,
    table?.ignoreCase ?? (options.keepsLabelTexts ? false : undefined),
  );
  const isOpen = like === undefined && table?.ignoreCase === undefined;
  const similarWarning = isOpen ? describeSimilarLabels(classMap.classes) : undefined;
  return similarWarning === undefined ? classMap : { ...classMap, warnings: [similarWarning] };
}

/** Rewrites the targets of this host's blocks from block-local label numbers to class numbers. */
export async function remapTargets(
  session: Session,
  pieces: readonly ParsedBlock[],
  toTarget: (text: string) => number,
) {
  const { arena } = session;
  const mark = arena.mark();
  const steps: KernelStep[] = [];
  const maybeYield = createYielder();
  for (const { labels, rows: n, target } of pieces) {
    const numbers = splitLabelTexts(labels).map(toTarget);
    await maybeYield(numbers.length);
    if (numbers.every((to, from) => to === from)) continue;
    // Unlabelled rows have target −1, so the map gets an extra entry at index −1.
    const at = allocateIntegers(arena, [-1, ...numbers]);
    steps.push({ op: 'i32_remap', n, map: at + 4, from: target, to: target });
  }
  await session.steps(steps);
  arena.release(mark);
}

/** Finds the classes in the `pieces` of all hosts, and numbers the targets of `blocks`. @throws ERR_DATA for too many classes */
export async function assignClasses(
  session: Session,
  {
    pieces,
    blocks,
  }: { readonly pieces: readonly LocatedBlock[]; readonly blocks: readonly ParsedBlock[] },
  options: SamplesOptions,
) {
  if ((options.labels ?? 'class') !== 'class') return { classes: [], warnings: [], unknown: [] };
  const classMap = buildSampleClassMap(
    await distinctLabels(await gatherLabels(session, pieces)),
    options,
  );
  await remapTargets(session, blocks, classMap.toTarget);
  return classMap;
}

/** Words that are often shortened to their first letter. */
const abbreviatedWords = new Set([...booleanWordPairs.flat(), 'male', 'female']);

/** Normalizes a label for comparison: full-width characters, whitespace, case and trailing full stops. */
export function normalizeLabel(text: string): string {
  const plain = text.normalize('NFKC').trim().replace(/\s+/g, ' ').toLowerCase();
  return plain.replace(/(?<=[^.]) ?\.+$/, '');
}

/**
 * Expands a one-letter label to a word of `abbreviatedWords` ("y" to "yes"), if that is the only other label with this
 * initial. Otherwise returns the label unchanged.
 */
function expandAbbreviation(folded: string, others: Iterable<string>): string {
  if (folded.length !== 1) return folded;
  const words = [...others].filter((word) => word[1] !== undefined && word.startsWith(folded));
  const [word = folded] = words;
  return words.length === 1 && abbreviatedWords.has(word) ? word : folded;
}

/**
 * Groups labels that are probably one class, such as "yes", "Yes", "YES " and "Y". Each group is sorted; most have a
 * single label.
 */
function groupSimilarLabels(labels: readonly string[]): readonly (readonly string[])[] {
  const words = new Set(labels.map(normalizeLabel));
  const groups = groupBy(new Set(labels), (text) =>
    expandAbbreviation(normalizeLabel(text), words),
  );
  return [...groups.values()].map((group) => group.sort());
}

/** A warning about labels that differ only in spelling, with the option that merges them; undefined if none do. */
export function describeSimilarLabels(
  labels: readonly string[],
  remedy = msg`--ignore-case makes`,
): Message | undefined {
  const groups = groupSimilarLabels(labels);
  const variants = groups.filter((group) => group.length > 1);
  if (variants.length === 0) return undefined;
  const examples = variants.slice(0, 3).map((group) => group.map((text) => `"${text}"`).join(', '));
  const list = examples.join(' and ') + (variants.length > 3 ? ', …' : '');
  const isShort = variants.some(([first = '', ...others]) => {
    return first.trim().length === 1 && others.some((text) => text.trim().length > 1);
  });
  const difference = isShort ? 'case and abbreviation' : 'capitals';
  const rule = `labels differ only in ${difference} (${list}) and count as ${labels.length} classes`;
  return msg`${rule}; ${remedy} them ${groups.length}`;
}

function sortClassKeys(texts: ReadonlySet<string>, numeric: boolean): string[] {
  const keys = [...new Set([...texts].map((text) => toClassKey(text, numeric)))];
  if (numeric) return keys.sort((a, b) => Number(a) - Number(b));
  return keys.sort();
}

/** The sorted class names for the distinct texts of a column. */
export const classNames = (texts: ReadonlySet<string>): readonly string[] =>
  sortClassKeys(texts, areNumbers([...texts]));

/**
 * Index of the class that a label probably means, ignoring case, a trailing full stop, "Y" versus "yes", and 1 versus
 * "true". Returns −1 unless exactly one class matches.
 */
function findSimilarClass(text: string, classes: readonly string[]): number {
  const spelled = createClassFinder(classes)(text);
  if (spelled !== undefined) return spelled;
  const normalized = normalizeLabel(text);
  const names = classes.map(normalizeLabel);
  const isSame = names.includes(normalized);
  const word = isSame ? normalized : expandAbbreviation(normalized, names);
  const matches = names.flatMap((name, i) => {
    return word === (isSame ? name : expandAbbreviation(name, [normalized])) ? [i] : [];
  });
  return matches.length === 1 ? (matches[0] ?? -1) : -1;
}

/**
 * Numbers the training labels. Spellings of yes and no share a class, and with `ignoreCase` all variants do, unless it is
 * false. The last (lower-case) one names it.
 */
function indexClasses(labels: readonly string[], ignoreCase: boolean | undefined) {
  const merge = ignoreCase === true ? groupSimilarLabels : groupAnswers;
  const groups = ignoreCase === false ? labels.map((text) => [text]) : merge(labels);
  const named = groups.map((group) => ({ text: group.at(-1) ?? '', group }));
  if (ignoreCase || groups.length < labels.length) named.sort((a, b) => (a.text < b.text ? -1 : 1));
  return {
    classes: named.map(({ text }) => text),
    numbers: new Map(named.flatMap(({ group }, i) => group.map((text) => [text, i] as const))),
  };
}

/** The names of the rows of all hosts, one per line. */
export async function gatherRowNames(session: Session, { pieces }: Pick<ParsedFiles, 'pieces'>) {
  const own = pieces.flatMap(({ rows, names: lines }) => (rows === 0 ? [] : { rows, lines }));
  return (await gatherShards(session, own)).flat();
}
