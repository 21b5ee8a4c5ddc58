// Labels that spell yes or no in several ways are one class: yes, Yes and YES. So is Y, if the labels are only the two
// answers, since a single letter may also be a class of its own.
import { booleanWordPairs, booleanWords } from '../../base/booleans.ts';
import { groupBy } from '../../base/lists.ts';
import { findCategory, indexCategories } from './categories.ts';

/** The pair of words that the labels spell, in full or as an initial. */
function findAnswerPair(labels: readonly string[]): readonly string[] | undefined {
  if (!labels.every((label) => booleanWords.has(label.toLowerCase()))) return undefined;
  const words = labels.map((label) => label.toLowerCase());
  const spells = (answer: string, word: string) => word === answer || word === answer[0];
  return booleanWordPairs.find(
    (pair) =>
      words.every((word) => pair.some((answer) => spells(answer, word))) &&
      pair.every((answer) => words.some((word) => spells(answer, word))),
  );
}

/** Returns the function that gives the answer of a text among `labels`; undefined for a text that is none. */
function createAnswerReader(labels: readonly string[]): (text: string) => string | undefined {
  const pair = findAnswerPair(labels) ?? [];
  return (text) => {
    const word = text.toLowerCase();
    if (!booleanWords.has(word)) return undefined;
    return word.length > 1 ? word : pair.find((answer) => answer[0] === word);
  };
}

/** The labels by class. The last of a group, which names it, is its fullest spelling in the lowest case. */
export function groupAnswers(labels: readonly string[]): string[][] {
  const readAnswer = createAnswerReader(labels);
  const groups = groupBy(labels, (label) => readAnswer(label) ?? label);
  const order = (a: string, b: string) => a.length - b.length || (a < b ? -1 : 1);
  return [...groups.values()].map((group) => group.toSorted(order));
}

export const mergeAnswers = (labels: readonly string[]): string[] =>
  groupAnswers(labels).map((group) => group.at(-1)!);

/** Returns the function that finds the class of a label in any spelling. */
export function createClassFinder(
  classes: readonly string[],
): (label: string) => number | undefined {
  const [indices, readAnswer] = [indexCategories(classes), createAnswerReader(classes)];
  const answers = new Map(classes.map((name, index) => [readAnswer(name), index]));
  answers.delete(undefined);
  return (label) => findCategory(indices, label) ?? answers.get(readAnswer(label));
}

const isName = (label: string) =>
  Number.isNaN(Number(label)) && !booleanWords.has(label.toLowerCase());

/** True if the string NA is a class beside these labels, as a region is. Among numbers or answers it is a missing one. */
export const allowsNaClass = (labels: readonly string[]): boolean =>
  labels.length === 0 || labels.some(isName);
