// Queries on the page's data: names, shares, words in order of relevance.
import { maxBy, minBy } from '../../../../base/lists.ts';
import { formatPeriodStart } from '../dates.ts';
import type { PageData, PageTopic } from './types.ts';
import { relevanceLambda } from '../relevance.ts';

export type WordBar = {
  readonly word: string;
  /** Occurrences of the word in the topic, and in all topics. */
  readonly inTopic: number;
  readonly total: number;
};

const nameWords = 3;

/**
 * A topic's words by λ ln φ_kw + (1 − λ) ln (φ_kw / p_w), the best first.
 */
export function rankTopicWords(
  data: PageData,
  topic: PageTopic,
  lambda: number,
): readonly WordBar[] {
  const norm = topic.total + data.vocabulary * data.beta;
  const bars: (WordBar & { readonly score: number })[] = [];
  for (let i = 0; i < topic.words.length; i += 2) {
    const [word, total] = data.words[topic.words[i]!]!;
    const inTopic = topic.words[i + 1]!;
    const weight = Math.log((inTopic + data.beta) / norm);
    bars.push({
      word,
      inTopic,
      total,
      score: weight - (1 - lambda) * Math.log(total / data.tokens),
    });
  }
  return bars.sort((a, b) => b.score - a.score);
}

/** Name of a topic: its first words. */
export function formatTopicName(data: PageData, topic: PageTopic): string {
  const words = rankTopicWords(data, topic, relevanceLambda).slice(0, nameWords);
  return words.map(({ word }) => word).join(' · ');
}

/**
 * Font of the circles' labels. Sizes are in thousandths of the map's width.
 * `width`: a letter's ratio of width to height.
 */
export const labelFont = { maxSize: 34, minSize: 24, width: 0.72 };
const circleWords = 12;

/** `isBeside`: the name does not fit into the circle. */
type CircleLabel = { readonly word: string; readonly size: number; readonly isBeside?: true };

/** A circle's label: the topic's best word that fits, and its font size. */
export function chooseCircleLabel(data: PageData, topic: PageTopic): CircleLabel {
  const [, , radius] = topic.at;
  const words = rankTopicWords(data, topic, relevanceLambda).map(({ word }) => word);
  const sized = words.slice(0, circleWords).map((word) => {
    return {
      word,
      size: Math.min(labelFont.maxSize, (2 * radius) / (labelFont.width * word.length)),
    };
  });
  const fits = sized.find(({ size }) => size >= labelFont.minSize);
  return fits ?? { word: words[0] ?? '', size: labelFont.minSize, isBeside: true };
}

/** The topic whose mean share varies most across the three thirds of the time span; undefined without dates. */
export function findMostChangedTopic({ topics, periods }: PageData): number | undefined {
  const { documents } = periods;
  const third = Math.ceil(documents.length / 3);
  if (documents.length < 3) return undefined;
  const changes = topics.map(({ time }) => {
    const means = [0, third, documents.length - third].flatMap((from) => {
      const counts = documents.slice(from, from + third);
      const total = counts.reduce((sum, count) => sum + count, 0);
      const sum = counts.reduce((part, count, p) => part + count * time[from + p]!, 0);
      return total === 0 ? [] : [sum / total];
    });
    return maxBy(means) - minBy(means);
  });
  return changes.indexOf(maxBy(changes));
}

export const topicShare = (data: PageData, topic: PageTopic): number => topic.total / data.tokens;

/** Formats a share as `8.1 %`. Shares below 1 % get two decimals. */
export function formatPercent(share: number): string {
  const value = 100 * share;
  return `${value.toFixed(value >= 0.95 || value === 0 ? 1 : 2)}%`;
}

export const formatCount = (value: number): string => value.toLocaleString('en');

/** Name of period p: `1790s`, `1790–1794`, `1790`. */
export function formatPeriod({ periods }: PageData, p: number): string {
  const from = periods.first + p * periods.years;
  if (periods.years <= 1) return formatPeriodStart(from, periods.years);
  return periods.years === 10 ? `${from}s` : `${from}–${from + periods.years - 1}`;
}
