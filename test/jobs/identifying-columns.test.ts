// Which categories make a standalone prediction page ask for --yes.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { writeModelPage } from '../../src/apps/cli/commands/model-page.ts';
import { withFolder } from '../helpers/command.ts';
import { runLine } from '../helpers/run-line.ts';

const cases = [
  ['plan', 20, (i: number) => `kind ${i}`, false],
  ['customer_type', 4, (i: number) => `kind ${i}`, false],
  ['code', 21, (i: number) => `P${i}x`, true],
  ['contact', 2, (i: number) => `c${i}@example.org`, true],
  ['Last Name', 3, (i: number) => ['Ito', 'Okoro', 'Silva'][i], true],
] as const;

for (const model of ['logistic', 'decision-tree']) {
  test(`prediction page: asks before it lists people (${model})`, () =>
    withFolder(async (folder) => {
      for (const [i, [name, count, create, asks]] of cases.entries()) {
        const rows = Array.from(
          { length: 210 },
          (_, row) => `${create(row % count)},${row % 13},${row % 11 < 4}`,
        );
        fs.writeFileSync(join(folder, 'a.csv'), `${name},amount,late\n${rows.join('\n')}\n`);
        await runLine(folder, `train ${model} @a.csv --label late --threads 1 --out @${i}`);
        const file = join(folder, `${i}.html`);
        const request = { modelDirectory: join(folder, `${i}`), file, title: undefined };
        const write = (isConfirmed: boolean) =>
          writeModelPage({ ...request, isConfirmed }, () => {});
        const said = await write(false).catch(String);
        assert.is(said.includes(`"${name}", which may identify people`), asks, said);
        assert.is(fs.existsSync(file), !asks, name);
        assert.match(await write(true), file);
      }
    }));
}

test.run();
