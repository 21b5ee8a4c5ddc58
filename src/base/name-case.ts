// Converts the name of an option between the library and the command line.

/** Converts `learningRate` to its name on the command line, `learning-rate`. `C` stays as it is. */
export const kebabCase = (name: string): string =>
  name === 'C' ? name : name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

/** Converts `learning-rate` to its name in programs, `learningRate`. */
export const camelCase = (name: string): string =>
  name.replace(/-([a-z0-9])/g, (_, letter: string) => letter.toUpperCase());
