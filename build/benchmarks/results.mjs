// Writes and reads bench/results below a folder: the repository, or the preview of a smoke run.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../setup.mjs';

const locate = (folder, file) => join(folder, 'bench/results', file);
const read = (folder, file) =>
  existsSync(locate(folder, file)) ? readFileSync(locate(folder, file), 'utf8') : '';

/** Error messages can contain local paths. */
const write = (folder, file, text) =>
  writeFileSync(
    locate(folder, file),
    text.replaceAll(join(root, '/'), '').replaceAll(`${tmpdir()}/`, ''),
  );

export function writeReport(folder, { name, report }, { machine, node, date, commit }) {
  const head = `# ${name}\n\n- machine: ${machine}\n- Node ${node}\n- date: ${date}\n- commit: ${commit}`;
  write(folder, `${name}.md`, `${head}\n\n${report}`.trimEnd() + '\n');
}

/** Replaces the results of every step, even by none, so that two runs never mix. */
export function writeRun(folder, outcomes, run) {
  for (const outcome of outcomes) {
    writeReport(folder, outcome, run);
    write(folder, `${outcome.name}.jsonl`, outcome.journal);
  }
  const incomplete = outcomes.flatMap(({ name, failure }) =>
    failure ? [`${name} (${failure})`] : [],
  );
  write(folder, 'run.json', `${JSON.stringify({ ...run, incomplete }, null, 2)}\n`);
}

export const openResults = (folder) => ({
  run: JSON.parse(read(folder, 'run.json') || 'null'),
  readJobs: (step) =>
    read(folder, `${step}.jsonl`)
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line)),
  hasReport: (name) => existsSync(locate(folder, `${name}.md`)),
  /** The origin of a report, and its tables as rows of cells. */
  readReport(name) {
    const [head, ...sections] = read(folder, `${name}.md`).split('\n## ');
    const [machine, node, commit] = ['machine:', 'Node', 'commit:'].map(
      (field) => head.match(`- ${field} ([^;\n]*)`)[1],
    );
    const tables = sections.map((section) => {
      const [title, ...lines] = section.split('\n');
      const rows = lines.filter((line) => line.startsWith('| ')).slice(2);
      return { title, rows: rows.map((row) => row.slice(2, -2).split(' | ')) };
    });
    return { machine, node, commit, tables };
  },
});
