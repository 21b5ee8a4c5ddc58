// The words that label totals, subtotals and other statistics.

const TOTAL =
  /^((grand|sub|overall|column|running)[ -]?)?(totals?|sums?|averages?|avg|means?|(gesamt|zwischen|end)?summe|gesamt(ergebnis)?|insgesamt|durchschnitt|mittelwert|somme|moyenne|totaux|totale?|suma|promedio|(eind)?totaal|gemiddelde|totalsumma|hovedtotal|общий итог|итого?|всего|celkem|celkový součet|razem|genel toplam|总计|總計|合计|合計|총합계|합계)( (g[eé]n[eé]ral|geral|complessivo|końcowa))? *:?$/i;
export const isTotalName = (text: string): boolean => TOTAL.test(text.trim());

/** Matches the label of a subtotal row, "North total" or "Total North", and captures the group's name. */
const SUBTOTAL =
  // oxlint-disable-next-line regex/linear -- texts have at most 100 characters
  /^(?:(.+?)[ :-]+(?:sub-?)?(?:total|totals|totale|summe|gesamt|ergebnis|somme|suma|totaal|итог)|(?:sub-?)?(?:total|totale|totaal|summe|gesamt)[ :-]+(.+))$/i;

/** Names of statistics. They are dropped only after a total: "Max" may be a name, and "media" a sector. */
const STATISTIC = /^(count|n|median|media|std|sd|stdev|min(imum)?|max(imum)?|\d\d? ?%) *:?$/i;
export const isStatisticName = (text: string): boolean => STATISTIC.test(text);

const MEAN = /average|avg|mean|durchschnitt|mittelwert|moyenne|promedio|gemiddelde/i;
const STEM = new RegExp(
  `tota|s[uo]m|gesamt|ergebnis|итог|всего|celk|razem|toplam|[计計계]|${MEAN.source}`,
  'i',
);

/** A quick test of a line or a cell, which every label of a total passes. */
export const hasTotalWord = (text: string): boolean => STEM.test(text);

export type TotalLabel = {
  readonly column: number;
  readonly text: string;
  /** Set for a subtotal: the name of its group, or '' if the label has none. */
  readonly group?: string;
  readonly isMean: boolean;
};

/** Longer cells are prose. */
const LABEL_LENGTH_MAX = 100;

/** The first cell of a row that is worded like the label of a total. */
export function findTotalLabel(cells: readonly string[]): TotalLabel | undefined {
  for (let column = 0; column < cells.length; column++) {
    const text = cells[column]!;
    if (text.length > LABEL_LENGTH_MAX || !hasTotalWord(text)) continue;
    if (isTotalName(text)) {
      const isSubtotal = /^(sub|zwischen)/i.test(text);
      return { column, text, isMean: MEAN.test(text), ...(isSubtotal && { group: '' }) };
    }
    const [, before, group = before] = SUBTOTAL.exec(text) ?? [];
    if (group !== undefined) return { column, text, group, isMean: false };
  }
  return undefined;
}
