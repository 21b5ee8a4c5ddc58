// Writes the licences of the bundled packages, which travel with ours. The packages are those that esbuild reports.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const folders = new Set();

/** esbuild: records the packages of which a build includes code. */
export const recordPackages = {
  name: 'record-packages',
  setup({ initialOptions, onEnd }) {
    initialOptions.metafile = true;
    onEnd(({ metafile }) => {
      for (const { inputs } of Object.values(metafile?.outputs ?? {})) {
        for (const [path, { bytesInOutput }] of Object.entries(inputs)) {
          // A plugin's namespace may precede the path.
          const [, folder] =
            /^(?:[\w-]{2,}:)?(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(path) ?? [];
          if (folder !== undefined && bytesInOutput > 0)
            folders.add(resolve(initialOptions.absWorkingDir ?? '', folder));
        }
      }
    });
  },
};

function readPackage(folder) {
  const read = (name) => readFileSync(join(folder, name), 'utf8');
  const { name, version, license, main } = JSON.parse(read('package.json'));
  // Some packages of the AWS SDK lack the licence file that the others have.
  const owner = name.startsWith('@aws-sdk/') ? '../core' : '.';
  const file = readdirSync(join(folder, owner)).find((entry) => /^licen[cs]e/i.test(entry));
  // Without a licence file, the code itself names its author.
  const licence = file ? read(join(owner, file)) : /\/\*![^]*?\*\//.exec(read(main))[0];
  // Sources that a module was compiled from have their own licences.
  const codec = 'codec/LICENSE.codec.md';
  const others = existsSync(join(folder, codec)) ? [read(codec)] : [];
  return { name, heading: `${name} ${version} (${license})`, licence, others };
}

export function writeNotices(path) {
  const packages = [...folders].sort().map(readPackage);
  const texts = packages.map(({ heading, licence, others }) => {
    // Many packages have the same licence: its text is written once.
    const first = packages.find((other) => other.licence.trim() === licence.trim());
    const text = first.heading === heading ? licence : `The same text as that of ${first.name}.\n`;
    return [heading, text, ...others].join('\n\n');
  });
  writeFileSync(path, texts.join('\n\n----\n\n'));
}
