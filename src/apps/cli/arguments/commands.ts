// All commands, in the order of the help.
import type { Command } from './command.ts';
import { convert } from './convert.ts';
import { explain } from './explain.ts';
import { inspect } from './inspect.ts';
import { addJoinOptions } from './joining.ts';
import { launch } from './launch.ts';
import { demo, doctor, models } from './machine.ts';
import { map } from './map.ts';
import type { CommandOption } from '../../../jobs/options/option.ts';
import type { OptionGroup } from './option.ts';
import { evaluate, predict } from './predict.ts';
import { profile } from './profile.ts';
import { kernel, newProgram } from './programs.ts';
import { recommend } from './recommend.ts';
import { report } from './report.ts';
import { diff, rerun, status, view, why } from './runs.ts';
import { replay, simulate } from './simulate.ts';
import { topics } from './topics.ts';
import { train } from './train.ts';

export const commands: readonly Command[] = [
  inspect,
  train,
  addJoinOptions(evaluate),
  explain,
  addJoinOptions(predict),
  addJoinOptions(recommend),
  topics,
  map,
  models,
  doctor,
  demo,
  status,
  why,
  view,
  diff,
  rerun,
  profile,
  launch,
  simulate,
  replay,
  newProgram,
  kernel,
  convert,
  report,
];

export const commandNames = commands.map(({ name }) => name);

/** The options of a command besides the common ones, by purpose. */
export const listOptionGroups = ({ options, groups = [] }: Command): readonly OptionGroup[] => [
  { title: 'Options', options },
  ...groups,
];

export const listCommandOptions = (name: string): readonly CommandOption[] =>
  commands
    .filter((command) => command.name === name)
    .flatMap(listOptionGroups)
    .flatMap(({ options }) => options);
