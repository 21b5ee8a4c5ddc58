// esbuild: replaces src/models/catalogue.ts by the data that it computes, so that importing the catalogue loads no
// model.
import { join } from 'node:path';
import { importSource } from './import-source.mjs';
import { writeIfChanged } from '../incremental.mjs';
import { root } from '../setup.mjs';

const source = join(root, 'src/models/catalogue.ts');
let loaded;

/** The models' names, summaries and options. */
export const readCatalogue = async () => (await (loaded ??= importSource(source))).catalogue;

/** `keys`: the only fields to keep, at any depth; all by default. */
const createPlugin = (keys) => ({
  name: 'catalogue-data',
  setup({ onLoad }) {
    onLoad({ filter: /[\\/]src[\\/]models[\\/]catalogue\.ts$/ }, async () => {
      const data = await readCatalogue();
      const text = JSON.stringify(data, keys);
      return { contents: `export const catalogue = JSON.parse(${JSON.stringify(text)});` };
    });
  },
});

export const catalogueData = createPlugin();
/** Browsers have no command line: they need only names and choices, for messages. */
export const catalogueNames = createPlugin(['name', 'options', 'choices']);

/** Writes the models' traits to a source file that imports no model, so that pages and the command's first lines can use it. */
export async function writeTraits() {
  const entries = (await readCatalogue()).flatMap(({ name, traits }) => {
    const fields = Object.entries(traits ?? {}).map(
      ([key, value]) => `${key}: ${typeof value === 'string' ? `'${value}'` : value}`,
    );
    const key = name.includes('-') ? `'${name}'` : name;
    return fields.length > 0 ? `  ${key}: { ${fields.join(', ')} },` : [];
  });
  const lines = [
    "// The traits of the models, by name. The build writes this file from the models' definitions.",
    "import type { Traits } from './traits.ts';\n",
    '// oxfmt-ignore',
    'export const traits: Readonly<Record<string, Traits>> = {',
    ...entries,
    '};\n',
  ];
  writeIfChanged(join(root, 'src/models/traits/by-model.ts'), lines.join('\n'));
}
