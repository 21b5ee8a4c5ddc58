// Reads the signatures of kernels from their sources: a compiled module has no parameter names.

/** The exported functions of a source file. */
export function parseFunctions(source, text) {
  const functions = text.matchAll(/^export function (\w+)\(([^)]*)\): (\w+)/gm);
  return Array.from(functions, ([, name, list, result]) => {
    const typed = [...list.matchAll(/(\w+):\s*(\w+)/g)];
    const declared = typed.map(([, parameter, type]) => `${parameter}: ${type}`).join(', ');
    const parameters = typed.map(([, parameter]) => parameter);
    return { source, name, parameters, text: `${name}(${declared}): ${result}` };
  });
}

/** The kernels that `index` exports. `readSource` returns a file's text by its path without the extension. */
export function readSignatures(readSource) {
  const exported = readSource('index').matchAll(/^export (?:\*|\{([^}]*)\}) from '\.\/(.+)';/gm);
  return [...exported].flatMap(([, names, source]) =>
    parseFunctions(source, readSource(source)).filter(
      ({ name }) => names === undefined || names.match(/\w+/g).includes(name),
    ),
  );
}
