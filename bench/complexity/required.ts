// The calls whose algorithm needs more: a pattern of `subject: call, by axis`, and the reason.
export const required: readonly (readonly [RegExp, string])[] = [
  [
    /^(KNeighbors\w+|NearestNeighbors|H?DBSCAN|UMAP): \w+One, by (categories|words)/,
    'an exact search visits the stored rows, which grow too',
  ],
  [
    /^(KNeighborsClassifier|NearestNeighbors): (predict|score|report|kneighbors)\w*, by (categories|words)/,
    'an exact search compares all pairs of rows',
  ],
  [/^StackingClassifier: \w+, by classes/, 'the final estimator weighs each class for each class'],
  [/^DBSCAN: fit, by (categories|words)/, 'sparse rows have no grid, so all pairs are compared'],
  [/^SVC: \w+, by (categories|words)/, 'the landmarks grow with the rows, and are dense'],
  [/^Autoencoder: (fit|score), by (categories|words)/, 'each row is reconstructed in every column'],
  [/^a used map|^a dropped map: readTable/, 'each key is a column; larger tables are refused'],
];
