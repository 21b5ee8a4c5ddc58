// The sections on approximate search, and on HDBSCAN and UMAP. Each has its own commit.
import { cite, formatTable } from './format.mjs';

const names = {
  debian: 'LSA vectors of texts',
  mnist: 'MNIST',
  '20news': '20 Newsgroups',
  'fashion-mnist': 'Fashion-MNIST',
};
const nameData = (cell) => cell.replace(/^[\w-]+/, (folder) => names[folder] ?? folder);

const mapColumns = {
  trustworthiness: 1,
  "the peer's trustworthiness": 2,
  '10-NN accuracy': 3,
  "the peer's accuracy": 4,
  'time ratio': 7,
};

const speedupColumns = { 'one, s': 1, 'two, s': 2, speedup: 3 };

/** `tables`: by the start of a table's title, the positions of the columns that the page shows. */
const describeReport =
  (name, tables, first = 'data') =>
  (results) => {
    if (!results.hasReport(name)) return [];
    const report = results.readReport(name);
    const paragraphs = Object.entries(tables).flatMap(([start, columns]) => {
      const table = report.tables.find(({ title }) => title.startsWith(start));
      if (table === undefined) return [];
      const rows = table.rows.map((row) => [
        nameData(row[0]),
        ...Object.values(columns).map((at) => row[at]),
      ]);
      return [`${nameData(table.title)}:`, formatTable([first, ...Object.keys(columns)], rows)];
    });
    return [...paragraphs, cite(name, report)];
  };

export const describeVectors = describeReport('vectors', {
  'Approximate search': { 'build, s': 1, 'build ratio': 3, 'query, µs': 6, 'query ratio': 8 },
  'Wall time': speedupColumns,
  'An index of random': { 'build, s': 1, 'peak memory with the input, GiB': 2, 'recall@10': 3 },
});

const callColumns = {
  ms: 1,
  'hnswlib-node, ms': 2,
  ratio: 3,
  'recall@10 at efSearch': 4,
  "the peer's": 5,
};

export const describeVectorIndex = describeReport(
  'vector-index',
  {
    'mnist: one call': callColumns,
    'debian: one call': callColumns,
    'mnist: after': {
      'recall@10': 3,
      'deleted ids found': 5,
      'peak memory over the fresh index': 8,
    },
    'An index of vectors': { 'save, s': 2, 'load, s': 3, 'peak memory, GiB': 4 },
  },
  '`VectorIndex`',
);

export const describeMaps = describeReport('maps', {
  HDBSCAN: { 'ARI, exact': 2, 'time ratio, exact': 6, 'ARI, approximate': 7 },
  'UMAP against umap-learn': mapColumns,
  'UMAP against umap-js': mapColumns,
  'Wall time': speedupColumns,
});
