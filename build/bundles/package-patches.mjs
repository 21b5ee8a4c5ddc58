// Edits the code of bundled packages as esbuild loads it.
import { readFileSync } from 'node:fs';
import { resolveSource } from '../setup.mjs';

/** Replaces `instanceof` by the checks of src/base/built-ins.ts. The import comes last, so lines keep their numbers. */
function acceptEveryRealm(source) {
  const check = /\b(\w[\w.[\]]*) instanceof (Error|Date|ArrayBuffer|Uint8Array|Int32Array)\b/g;
  const edited = source.replace(check, '__builtIns.is$2($1)');
  const path = JSON.stringify(resolveSource('src/base/built-ins.ts'));
  return edited === source ? source : `${edited}\nimport * as __builtIns from ${path};\n`;
}

/** Edits that must change their files. */
const patches = [
  // src/data/convert/tables/parquet-pages.ts takes only LZ4 from this package.
  [/hyparquet-compressors.src.index\.js$/, () => "export * from './lz4.js';"],
  // Stored checkpoints may have a column or a metric with one of these names. As own fields they are harmless.
  [
    /@msgpack.*[\\/]Decoder\.mjs$/,
    (source) => source.replace(' || key === "constructor" || key === "prototype"', ''),
  ],
  // webpack removes this import of `createRequire`, and leaves its call. The bundle has its own `require`.
  [/fflate.esm.index\.mjs$/, (source) => source.replace(/^.*\bcreateRequire\b.*$/gm, '')],
  // The image decoders are given their modules, but name files for them, which webpack would look for.
  [
    /@jsquash.*_dec\.js$/,
    (source) =>
      source
        .replace(/new URL\(("\w+\.wasm"),import\.meta\.url\)\.href/, '$1')
        .replace(/if\(import\.meta\.url===undefined\)\{[^}]*\}/, '')
        .replace('import.meta.url', '""'),
  ],
  // The AWS command line also knows this name.
  [
    /@smithy.*getProfileName\.js$/,
    (source) => source.replace('|| DEFAULT_PROFILE', '|| process.env.AWS_DEFAULT_PROFILE $&'),
  ],
  // A user in a container may have no home.
  [
    /@smithy.*getHomeDir\.js$/,
    (source) => source.replace(/^.* = homedir\(\);$/m, 'try {$&} catch { return sep; }'),
  ],
];

export const packagePatches = {
  name: 'package-patches',
  setup({ onLoad }) {
    const filter = /node_modules.(hyparquet|@jsquash|@uwdata|@msgpack|comlink|fflate).*\.m?js$/;
    const edit = ({ path }) => {
      const source = readFileSync(path, 'utf8');
      const patch = patches.find(([file]) => file.test(path))?.[1];
      const patched = patch?.(source) ?? source;
      if (patch && patched === source) throw new Error(`${path} has changed: review its patch`);
      const contents = acceptEveryRealm(patched);
      return contents === source ? undefined : { contents };
    };
    onLoad({ filter }, edit);
    onLoad({ filter: /@smithy.*get(ProfileName|HomeDir)\.js$/ }, edit);
  },
};
