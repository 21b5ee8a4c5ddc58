// The lines of events.jsonl, which have the stored names of fields and options.
import { toStoredOptions, upgradeOptions } from '../../base/stored-names/options.ts';
import { logLineShape, translateResult } from '../../base/stored-names/results.ts';
import { getLineModel, type LogLine } from './log-line.ts';

export function toStoredLine(line: LogLine, jobModel: string): unknown {
  const fields =
    line.kind === 'begin' ? { ...line, options: toStoredOptions(jobModel, line.options) } : line;
  const model = getLineModel(line, jobModel);
  return translateResult(fields, logLineShape, { to: 'released', model });
}

export function fromStoredLine(stored: LogLine, jobModel: string): LogLine {
  const upgrade = (model?: string) =>
    translateResult(stored, logLineShape, { to: 'standard', model }) as LogLine;
  // The name of the selected model is known only after the other fields are translated.
  const line = upgrade(getLineModel(upgrade(), jobModel));
  return line.kind === 'begin'
    ? { ...line, options: upgradeOptions(jobModel, line.options) }
    : line;
}
