// Spellings of yes and no in tables, in several languages.

const pairs =
  'true/false yes/no y/n t/f on/off ja/nein oui/non si/no sí/no wahr/falsch vrai/faux verdadero/falso vero/falso sim/não';

export const booleanWordPairs = pairs.split(' ').map((pair) => pair.split('/'));

/** All spellings of yes and no, with their values. */
export const booleanWords: ReadonlyMap<string, number> = new Map(
  booleanWordPairs.flat().flatMap((text, i) => {
    const capital = text.charAt(0).toUpperCase() + text.slice(1);
    const value = 1 - (i % 2);
    return [text, capital, text.toUpperCase(), String(value)].map((word) => [word, value] as const);
  }),
);
