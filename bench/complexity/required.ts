// The calls whose algorithm needs one more power of the size: a pattern of `subject: call, by axis`, and the reason.
// On the axes `categories` and `words`, the rows grow too.
export const required: readonly (readonly [RegExp, string])[] = [
  [
    /^(KNeighbors\w+|NearestNeighbors|H?DBSCAN|UMAP): \w+(One| of one row), by (categories|words)/,
    'an exact search visits the stored rows',
  ],
  [
    /^(KNeighborsClassifier|NearestNeighbors): (predict(Proba)?|score|report|kneighbors), by (categories|words)/,
    'an exact search in many dimensions compares all pairs of rows',
  ],
  [
    /^DBSCAN: fit, by (categories|words)/,
    'an exact search in many dimensions compares all pairs of rows',
  ],
  [
    /^(Ridge|Lasso|PoissonRegressor|LogisticRegression|LinearSVC): shapValues of one row, by words/,
    'the result has a value for each word',
  ],
  [/^Autoencoder: (fit|score), by (categories|words)/, 'each row is reconstructed in every column'],
  [/^a used map|^a dropped map: readTable/, 'each key is a column; larger tables are refused'],
];
