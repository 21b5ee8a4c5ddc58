// A sentence of the dashboard, as a list of parts.

/** Style of highlighted text. */
type Tone = 'good' | 'bad' | 'slow';

export type Part = string | { readonly text: string; readonly tone: Tone };

export type Sentence = readonly Part[];
