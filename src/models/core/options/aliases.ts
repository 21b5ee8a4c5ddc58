// Replaces other libraries' names and values of options by a model's own, as the options declare them. The command line,
// `train` and the estimator classes all call this, before the values are checked.
//
//     eta: 0.3  ──▶  learningRate: 0.3        objective: 'reg:gamma'  ──▶  task: 'regression', loss: 'gamma'
import { formatExcerpt } from '../../../base/errors.ts';
import {
  camelCase,
  kebabCase,
  type Alias,
  type Expansion,
  type OptionSpec,
  type ScalarOptions,
} from './options.ts';
import { isUserCode } from './forms.ts';

/** Options by their names in programs. */
type Settings = Readonly<Record<string, unknown>>;

type Named = Pick<OptionSpec, 'name' | 'aliases' | 'form'>;

/** How a route reports an alias that cannot be used, and writes options in that report. */
export type AliasRoute = {
  /** If it returns, the alias is ignored. */
  report(problem: string): void;
  spell(name: string, value?: ScalarOptions[string]): string;
};

/** The aliases of a model's options, each with the name of its option. All names are in camel case. */
export const listAliases = <Spec extends Named>(specs: readonly Spec[]) =>
  specs.flatMap((spec) =>
    Object.entries(spec.aliases ?? {}).map(([name, alias]) => {
      return { name, alias, spec, target: camelCase(spec.name) };
    }),
  );

/** The options with only those aliases that are also flags. */
export const omitLibraryAliases = <Spec extends Named>(specs: readonly Spec[]): readonly Spec[] =>
  specs.map((spec) => {
    const flags = Object.entries(spec.aliases ?? {}).filter(([, alias]) => !alias.isLibraryOnly);
    return spec.aliases ? { ...spec, aliases: Object.fromEntries(flags) } : spec;
  });

function describeAliasValues({ values }: Alias): Partial<OptionSpec> | undefined {
  if (values === undefined) return undefined;
  const choices = Object.keys(values);
  return { type: choices.includes('true') ? 'boolean' : 'choice', choices, words: {} };
}

/** The aliases as options without defaults, for parsing and checking their values. */
export const listAliasSpecs = (specs: readonly OptionSpec[]): readonly OptionSpec[] =>
  listAliases(specs).map(({ name, alias, spec: { aliases: _, shorthands: __, ...spec } }) => {
    return { ...spec, ...describeAliasValues(alias), name: kebabCase(name), default: undefined };
  });

/** The values that suit the task, if one is given. */
const selectForTask = (values: Readonly<Record<string, Expansion>>, task: unknown = 'auto') =>
  new Map(
    Object.entries(values).filter(([, { sets }]) =>
      ['auto', sets?.['task'] ?? task].includes(task),
    ),
  );

function expand(settings: Settings, { sets, defaults, unless = '' }: Expansion): Settings {
  const added = Object.entries(settings[unless] === undefined ? (defaults ?? {}) : {});
  const missing = added.filter(([name]) => settings[name] === undefined);
  return { ...settings, ...Object.fromEntries(missing), ...sets };
}

function expandShorthands(specs: readonly OptionSpec[], given: Settings, task: unknown): Settings {
  return specs.reduce((settings, { name, shorthands }) => {
    if (shorthands === undefined) return settings;
    const { [camelCase(name)]: value, ...others } = settings;
    const expansion = typeof value === 'string' && selectForTask(shorthands, task).get(value);
    return expansion ? expand(others, expansion) : settings;
  }, given);
}

/** What an alias with this value stands for; or else the rule that it violates. */
function resolveAlias(
  { name, alias, spec, target }: ReturnType<typeof listAliases>[number],
  settings: Settings,
  { task, spell }: Pick<AliasRoute, 'spell'> & { readonly task: unknown },
): Expansion | string {
  const value = settings[name];
  const { values, requires = {}, hint, peerDefault } = alias;
  const unmet = Object.entries(requires).find(([other, needed]) => settings[other] !== needed);
  if (unmet && value === peerDefault) return {};
  if (unmet) return [`${spell(name)} needs ${spell(...unmet)}`, ...(hint ? [hint] : [])].join('; ');
  const isCode = spec.form === 'code' && isUserCode(value);
  const valid = values && !isCode ? selectForTask(values, task) : undefined;
  const expansion = valid ? valid.get(String(value)) : { ...alias, sets: { [target]: value } };
  if (expansion === undefined)
    return `${spell(name)} must be one of ${[...valid!.keys()].join(', ')}, got ${formatExcerpt(value)}`;
  const [given, implied = given] = [settings[target], expansion.sets?.[target]];
  return given === undefined || given === implied
    ? expansion
    : `${spell(target)} and ${spell(name)} set the same option: remove one`;
}

/** Returns the options without aliases and shorthands. `task`: the one that the caller has decided on, if any. */
export function expandAliases(
  specs: readonly OptionSpec[],
  given: Settings,
  { report, spell, task = given['task'] }: AliasRoute & { readonly task?: unknown },
): Settings {
  const aliases = listAliases(specs).filter(({ name }) => given[name] !== undefined);
  // An alias may require what another one sets.
  const ordered = aliases.toSorted((a, b) => Number(!a.alias.values) - Number(!b.alias.values));
  return ordered.reduce(
    (settings, entry) => {
      const { [entry.name]: _, ...others } = settings;
      const expansion = resolveAlias(entry, settings, { task, spell });
      if (typeof expansion !== 'string') return expand(others, expansion);
      report(expansion);
      return others;
    },
    expandShorthands(specs, given, task),
  );
}

/** The standard name for an alias that is only another name, as a search needs it. Both are in kebab case. */
export function renameAlias(specs: readonly OptionSpec[], name: string): string {
  const found = listAliases(specs).find((entry) => entry.name === camelCase(name));
  return found && Object.keys(found.alias).length === 0 ? found.spec.name : name;
}
