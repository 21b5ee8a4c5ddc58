// Draws a law, an estimator that it applies to, and two or three features together. Then checks the law.
import { createRandom, type Random } from '../../../../bench/quality/random.ts';
import { isListed } from '../exemptions.ts';
import { batchLaws } from './batches.ts';
import { countLaws } from './counts.ts';
import { directionLaws } from './directions.ts';
import { exactRuleLaws } from './exact-rules.ts';
import { exemptions } from './exemptions.ts';
import type { Exports, Options, Subject } from './exports.ts';
import { areCompatible, drawTable, features } from './features.ts';
import { foldLaws } from './folds.ts';
import { fit, isRefusal, type Context, type Law } from './job.ts';
import { marginLaws } from './margins.ts';
import { listChoices, listSizes } from './options.ts';
import { rareLaws } from './rare.ts';
import { roundTripLaws } from './round-trips.ts';
import { scaleLaws } from './scale.ts';
import { trainingLaws } from './training.ts';
import { viewLaws } from './views.ts';
import { boostingLaws } from './boosting.ts';

const laws: readonly Law[] = [
  ...batchLaws,
  ...roundTripLaws,
  ...viewLaws,
  ...directionLaws,
  ...scaleLaws,
  ...rareLaws,
  ...trainingLaws,
  ...exactRuleLaws,
  ...countLaws,
  ...marginLaws,
  ...boostingLaws,
  ...foldLaws,
];

function drawFeatures(law: Law, subject: Subject, random: Random): string[] {
  const suits = (name: string) => features[name]!(subject) && !law.excludes?.includes(name);
  const favoured = random.chance(0.5) ? random.shuffle(law.favours ?? []).filter(suits) : [];
  const option = random.chance(0.5) ? ['option'] : [];
  const candidates = [
    ...(law.requires ?? []),
    ...favoured.slice(0, 1),
    ...option,
    ...random.shuffle(Object.keys(features)),
  ];
  const [count, drawn] = [
    Math.max(2, 1 + (law.requires?.length ?? 0)) + random.below(2),
    [] as string[],
  ];
  for (const name of new Set(candidates.filter(suits))) {
    if (drawn.length < count && areCompatible([...drawn, name])) drawn.push(name);
  }
  return drawn;
}

function drawChoices(law: Law, subject: Subject, count: number, random: Random): Options {
  const isAllowed = (one: Options) => !Object.keys(one).some((key) => law.excludes?.includes(key));
  const lists = listChoices(subject)
    .map((list) => list.filter(isAllowed))
    .filter((list) => list.length > 0);
  let options: Options = {};
  for (let i = 0; i < count && lists.length > 0; i++) {
    const merged = { ...options, ...random.pick(random.pick(lists)) };
    if (subject.accepts(merged)) options = merged;
  }
  return options;
}

const describe = (subject: Subject, options: Options, has: readonly string[], law: Law) =>
  [
    `${subject.name} (${subject.model} ${subject.role}${subject.members ? ` of ${subject.members}` : ''})`,
    JSON.stringify(options, (_, value: unknown) =>
      typeof value === 'function' ? value.name : value,
    ).replaceAll('"', ''),
    `[${has.join(', ')}]: ${law.name}`,
  ].join(' ');

/** A draw is named `CLASS (MODEL ROLE) {OPTIONS} [FEATURES]: LAW`. An exempt one is replaced by the next. */
export function drawCase(seed: number, { subjects }: Exports) {
  const random = createRandom(seed, 120);
  const law = random.pick(laws);
  const suited = subjects.filter((subject) => law.applies(subject));
  for (;;) {
    const subject = random.pick(suited);
    const has = drawFeatures(law, subject, random);
    const count = has.filter((name) => name.endsWith('option')).length;
    const [drawn, own] = [
      drawChoices(law, subject, count, random),
      law.drawOptions?.(subject, random, has),
    ];
    const sizes = has.includes('default sizes') ? {} : listSizes(subject);
    const [options, plainOptions] = [
      { ...sizes, ...drawn, ...own },
      { ...sizes, ...own },
    ];
    const name = describe(subject, options, has, law);
    if (!isListed(exemptions, name))
      return { name, law, subject, has, options, plainOptions, random };
  }
}

/** The tables are so small that a longer draw has a solver that does not stop. */
const maxSeconds = 60;

/** Returns what is wrong, if anything is. Drawn options that the estimator refuses for this table are left out. */
export async function checkDraw(draw: ReturnType<typeof drawCase>, context: Context) {
  const { law, subject, has, plainOptions, random } = draw;
  const sizes = law.drawSizes?.(subject, random) ?? { train: random.size(100, 400), test: 100 };
  const table = drawTable(draw, sizes, random);
  let job = { ...context, subject, table, random, options: draw.options };
  const start = process.cpuUsage();
  try {
    const model = await fit(job, table.train).catch((error: unknown) => {
      if (!isRefusal(error)) throw error;
      job = { ...job, options: plainOptions };
      return fit(job, table.train);
    });
    if (!isListed(exemptions, describe(subject, job.options, has, law)))
      await law.check({ ...job, model });
    const seconds = process.cpuUsage(start).user / 1e6;
    if (seconds > maxSeconds) throw new Error(`takes ${seconds.toFixed()} s of processor time`);
    return undefined;
  } catch (error) {
    const { message, stack = message } = error as Error;
    const text = (error instanceof TypeError ? stack : message).replaceAll(/\s+/g, ' ');
    return `${describe(subject, job.options, has, law)} | ${text.slice(0, 300)}`;
  }
}
