// The default λ of relevance (words.ts), in a file of its own so that the page's script needs no kernels.

/** λ with which people recognise topics best, according to Sievert and Shirley. */
export const relevanceLambda = 0.6;
