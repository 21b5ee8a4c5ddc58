// The data of a map's page: html.ts writes it, and client.ts draws it.

export type Category = {
  readonly label: string;
  readonly rows: number;
  /** For a cluster: its typical row. */
  readonly typical?: number;
};

/** A colour for each category, the largest first. */
export type CategoryColoring = {
  readonly kind: 'categories';
  readonly name: string;
  readonly categories: readonly Category[];
  /** The index of each row's category; −1 for a row without one. */
  readonly codes: readonly number[];
  /** What such a row is called. */
  readonly noneLabel: string;
};

/** A scale of colours. Values beyond its ends have the colour of the end. */
export type ScaleColoring = {
  readonly kind: 'scale';
  readonly name: string;
  readonly values: readonly (number | null)[];
  readonly from: number;
  readonly to: number;
  /** The values are milliseconds since 1970. */
  readonly isDate: boolean;
};

export type Coloring = CategoryColoring | ScaleColoring;

export type MapData = {
  /** Positions, around 0, scaled so that the longer side of the map is 1. */
  readonly x: readonly number[];
  readonly y: readonly number[];
  readonly ids: readonly string[] | undefined;
  readonly texts: readonly string[] | undefined;
  /** The first is by cluster. */
  readonly colorings: readonly [CategoryColoring, ...Coloring[]];
  /** Index of the coloring that the page opens with. */
  readonly initial: number;
};
