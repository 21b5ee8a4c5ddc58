// The settings of a training as a table: each value with its source.
import { formatTruncatedList } from '../../../base/lists.ts';
import { kebabCase } from '../../../base/name-case.ts';
import type { TrainDone } from '../../../jobs/job.ts';
import type { Setting, SettingMap } from '../../../models/core/settings/settings.ts';
import { formatSeconds, formatTable } from '../../../base/format.ts';
import { printable } from '../../../base/printable.ts';

const formatValue = (value: Setting['value']): string =>
  printable(typeof value === 'number' ? String(Number(value.toPrecision(6))) : String(value));

export function formatSettings({ settings, trials = [] }: TrainDone): string {
  if (settings === undefined) return '';
  const { options, input = {}, columns = [], targets = {} } = settings;
  const formatSource = ({ source, by }: Setting) => (by ? `${source}: ${by}` : source);
  const listRows = (map: SettingMap, suffix = '') =>
    Object.entries(map).map(([name, setting]) => {
      return [kebabCase(name) + suffix, formatValue(setting.value), formatSource(setting)];
    });
  const rows = [
    ...listRows(input),
    ...columns.map((group) => [
      `${formatValue(group.value)} columns`,
      printable(formatTruncatedList(group.columnNames, 3)),
      formatSource(group),
    ]),
    ...listRows(options),
    ...Object.entries(targets).flatMap(([name, own]) => listRows(own, ` (${printable(name)})`)),
  ];
  const times = trials.map(({ name, seconds }) => `${name} ${formatSeconds(seconds)}`);
  const spent = times.length === 0 ? '' : `Time in trials: ${times.join(', ')}.\n`;
  return formatTable([['setting', 'value', 'source'], ...rows], new Set([0, 1, 2])) + spent;
}
