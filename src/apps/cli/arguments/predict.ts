// perpetuum predict and perpetuum evaluate: apply a saved model to rows.
import { parseOutputName, tableFormats } from '../../../base/files/output-formats.ts';
import { formatMessage } from '../../../base/message.ts';
import { dataDependent, choice, text } from '../../../models/core/options/options.ts';
import { formatFlagList } from '../../../models/core/options/unused.ts';
import {
  defineCommand,
  listNoEffectWarnings,
  createJobRequest,
  createWriteRequest,
  type Request,
  type ParsedArguments,
} from './command.ts';
import {
  checkData,
  inputGroups,
  parseInputOptions,
  pickProgram,
  resolveResources,
  splitModelArgument,
  listExplicitInput,
} from './input.ts';
import { switchFlag, repeatable } from '../../../jobs/options/option.ts';
import { commonOptions } from './option.ts';
import {
  checkRaw,
  chooseOutputFormat,
  listExtensionWarnings,
  parseKeep,
  rawOption,
} from './output-format.ts';
import { top } from './recommend.ts';
import { deadline, json, memory, program, threads } from './train-options.ts';
import { usageError } from './values.ts';

/** The model, the rows, and how these are read. */
function parseModelInput({ words, given, context }: ParsedArguments) {
  const { modelDirectory, data } = splitModelArgument(words, context, {
    needs: 'MODELDIR and DATA',
  });
  return {
    modelDirectory,
    ...pickProgram(given),
    data: checkData(data, `${context} ${modelDirectory}`),
    ...resolveResources(given, data),
    input: parseInputOptions(given),
    ...listExplicitInput(given),
  };
}

/** The request for `predict --page`: writes an HTML page that predicts in the browser. */
function createPageRequest(
  parsed: ParsedArguments,
  pageOptions: {
    readonly file: string;
    readonly title: string | undefined;
    readonly isConfirmed: boolean;
  },
): Request {
  const {
    words: [modelDirectory, ...rows],
    context,
    given,
  } = parsed;
  if (modelDirectory === undefined || rows.length > 0) {
    const rule = `${context} --page takes a MODELDIR but no data`;
    throw usageError(rule, 'the page asks for a table when it is opened');
  }
  const used = new Set(['page', 'title', 'yes', 'json', ...commonOptions.map(({ name }) => name)]);
  const ignored = Object.keys(given).filter((name) => !used.has(name));
  const warning = `--page ignores ${formatMessage(formatFlagList(ignored))}: predictions are made in the browser`;
  return createWriteRequest(
    { given, ...(ignored.length > 0 && { warning }) },
    { modelDirectory, ...pageOptions },
    async () => (await import('../commands/model-page.ts')).writeModelPage,
  );
}

export const predict = defineCommand({
  name: 'predict',
  summary: 'predicts new rows with a saved model',
  usage: ['predict MODELDIR FILE… [options]', 'predict MODELDIR --page FILE'],
  about: [
    'MODELDIR is a model saved by perpetuum train --out. On a terminal, shows a preview of ' +
      'ten rows; otherwise prints one prediction per line. --as writes a table with row IDs.',
    '--page writes a standalone prediction page: an HTML file that works offline.',
  ],
  everyday: ['out', 'as', 'keep', 'probabilities', 'page', 'json'],
  examples: [
    'predict churn new.csv --as csv --out predictions.csv',
    'predict churn --page churn.html',
  ],
  options: {
    out: text('output file, or FOLDER/ for parts; .parquet, .arrow and .gz set its format', {
      placeholder: 'FILE',
      defaultText: 'stdout',
    }),
    probabilities: switchFlag('output class probabilities instead of labels'),
    as: dataDependent(
      choice('write a table of row IDs, predictions and probabilities', tableFormats),
      'one prediction per line',
    ),
    keep: repeatable(
      text('input columns to copy to the output, comma-separated', { placeholder: 'COLUMNS' }),
    ),
    raw: rawOption,
    inverse: switchFlag(
      'pca, nmf, sparse-coding, autoencoders: reconstruct rows from the codes in FILE',
    ),
    page: text('write a standalone prediction page; takes no data FILE', { placeholder: 'FILE' }),
    title: text('with --page: page title', { placeholder: 'TEXT' }),
    yes: switchFlag(
      'with --page: confirm that the page may contain training rows, or identify people',
    ),
    program,
    threads,
    memory,
    deadline,
    json: switchFlag('also report errors as JSON, and with --out the row counts'),
  },
  groups: inputGroups,
  read(parsed) {
    const { out, probabilities, raw, inverse, page, title, yes } = parsed.options;
    if (page !== undefined)
      return createPageRequest(parsed, { file: page, title, isConfirmed: yes });
    const pageOption = title !== undefined ? '--title' : yes ? '--yes' : undefined;
    if (pageOption !== undefined)
      throw usageError(`${pageOption} needs --page FILE`, 'add --page, or remove this option');
    const rows = parseModelInput(parsed);
    const keep = parseKeep(parsed.options.keep);
    const as =
      chooseOutputFormat(parsed.options) ?? (keep && (parseOutputName(out).format ?? 'csv'));
    checkRaw(raw, as);
    const outputOptions = { out, probabilities, as, raw, inverse, ...(keep && { keep }) };
    const ignored = inverse
      ? listNoEffectWarnings(parsed.given, ['probabilities'], 'with --inverse')
      : [];
    return createJobRequest(parsed.given, { command: 'predict', ...rows, ...outputOptions }, [
      ...ignored,
      ...listExtensionWarnings(out),
    ]);
  },
});

export const evaluate = defineCommand({
  name: 'evaluate',
  summary: 'scores a saved model on a test set',
  usage: ['evaluate MODELDIR FILE… [options]'],
  about: [
    'MODELDIR is a model saved by perpetuum train --out. FILE must contain the target ' +
      'column. Scores are reported next to a constant baseline.',
  ],
  everyday: ['page', 'json'],
  examples: ['evaluate churn later.csv', 'evaluate churn later.csv --page churn.html'],
  options: {
    page: text('write an HTML report with ROC, precision-recall and calibration curves', {
      placeholder: 'FILE',
    }),
    sampleWeight: text('sample weight column for the metrics', { placeholder: 'COLUMN' }),
    excludeKnown: repeatable(
      text('mf: the training ratings; adds ranking metrics on the other items', {
        placeholder: 'DATA',
      }),
    ),
    top: { ...top, help: 'mf: k of the top-k ranking metrics, with --exclude-known' },
    json,
    program,
    threads,
    memory,
    deadline,
  },
  groups: inputGroups,
  read(parsed) {
    const { page: file, excludeKnown: seen, top: topK, sampleWeight: weights } = parsed.options;
    const rows = parseModelInput(parsed);
    if (parsed.given['top'] !== undefined && seen.length === 0) {
      const next = 'pass the ratings that the model was trained on';
      throw usageError('--top needs --exclude-known DATA', next);
    }
    return createJobRequest(parsed.given, {
      command: 'evaluate',
      ...rows,
      ...(weights !== undefined && { weights }),
      page: file === undefined ? undefined : { file, command: parsed.line },
      ranking: seen.length === 0 ? undefined : { seen, top: topK },
    });
  },
});
