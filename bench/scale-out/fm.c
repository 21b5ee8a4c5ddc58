// A factorization machine of rank 16 with logistic loss and AdaGrad, updated in place after every row, on one thread.
//
//   fm TRAIN.svm TEST.svm PASSES
//
// Prints a line of JSON: the test log loss.
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { RANK = 16 };
static const float weightRate = 0.05f, factorRate = 0.04f, factorPenalty = 0.01f, initialRange = 0.002f;

typedef struct { float factors[RANK], factorSquares[RANK], weight, weightSquares; } Feature;
typedef struct { uint32_t column; float value; } Entry;
typedef struct { size_t first, end; float label; } Row;
typedef struct { Row *rows; Entry *entries; size_t rowCount; uint32_t columns; } Data;

// Makes room for one more element, doubling the array whenever `count` is a power of two.
static void *grow(void *array, size_t count, size_t size) {
  if (count & (count - 1)) return array;
  if (!(array = realloc(array, (count ? 2 * count : 1) * size))) exit(1);
  return array;
}

static uint32_t parseInteger(char **text) {
  uint32_t value = 0;
  while (**text >= '0' && **text <= '9') value = 10 * value + *(*text)++ - '0';
  return value;
}

// Reads a LIBSVM file whose labels and values are non-negative integers.
static Data readData(const char *path) {
  FILE *file = fopen(path, "r");
  if (!file) perror(path), exit(1);
  Data data = {0};
  char *line = NULL;
  for (size_t capacity = 0, count = 0; getline(&line, &capacity, file) > 0;) {
    char *text = line;
    Row row = {.first = count, .label = parseInteger(&text) ? 1 : -1};
    while (*text++ == ' ') {
      uint32_t column = parseInteger(&text);
      text++;
      data.entries = grow(data.entries, count, sizeof(Entry));
      data.entries[count++] = (Entry){column, parseInteger(&text)};
      if (column >= data.columns) data.columns = column + 1;
    }
    row.end = count;
    data.rows = grow(data.rows, data.rowCount, sizeof(Row));
    data.rows[data.rowCount++] = row;
  }
  free(line);
  fclose(file);
  return data;
}

// Returns the row's logit, and adds its factors to `sums`.
static inline float predict(const Feature *table, const Entry *entries, Row row, float *restrict sums) {
  float logit = 0, pairs[RANK] = {0};
  for (size_t e = row.first; e < row.end; e++) {
    const Feature *feature = table + entries[e].column;
    float x = entries[e].value;
    logit += feature->weight * x;
#pragma GCC unroll 4  // Fully unrolled, the loop is not vectorized.
    for (int k = 0; k < RANK; k++) {
      pairs[k] += sums[k] * feature->factors[k] * x;
      sums[k] += feature->factors[k] * x;
    }
  }
  for (int k = 0; k < RANK; k++) logit += pairs[k];
  return logit;
}

static void update(Feature *table, const Entry *entries, Row row) {
  float sums[RANK] = {0};
  float slope = -row.label / (1 + expf(row.label * predict(table, entries, row, sums)));
  for (size_t e = row.first; e < row.end; e++) {
    Feature *feature = table + entries[e].column;
    float x = entries[e].value, g = slope * x;
    feature->weight -= weightRate * g / sqrtf(1 + (feature->weightSquares += g * g));
#pragma GCC unroll 4
    for (int k = 0; k < RANK; k++) {
      float d = g * (sums[k] - feature->factors[k] * x) + factorPenalty * feature->factors[k];
      feature->factors[k] -= factorRate * d / sqrtf(1 + (feature->factorSquares[k] += d * d));
    }
  }
}

static double logLoss(const Feature *table, Data data) {
  double loss = 0;
  for (size_t i = 0; i < data.rowCount; i++) {
    float sums[RANK] = {0};
    loss += log1p(exp(-data.rows[i].label * predict(table, data.entries, data.rows[i], sums)));
  }
  return loss / data.rowCount;
}

// A linear congruential sequence in [-0.5, 0.5).
static float uniform(void) {
  static uint32_t state = 1;
  state = state * 1664525u + 1013904223u;
  return (float)(state >> 8) / 16777216.0f - 0.5f;
}

int main(int argc, char **argv) {
  if (argc != 4) return fputs("usage: fm TRAIN.svm TEST.svm PASSES\n", stderr), 2;
  Data train = readData(argv[1]), test = readData(argv[2]);
  uint32_t columns = train.columns > test.columns ? train.columns : test.columns;
  size_t bytes = (columns * sizeof(Feature) + 63) / 64 * 64;
  Feature *table = aligned_alloc(64, bytes);
  if (!table) return 1;
  memset(table, 0, bytes);
  for (uint32_t j = 0; j < columns; j++)
    for (int k = 0; k < RANK; k++) table[j].factors[k] = initialRange * uniform();
  for (int pass = atoi(argv[3]); pass > 0; pass--)
    for (size_t i = 0; i < train.rowCount; i++) update(table, train.entries, train.rows[i]);
  printf("{\"event\":\"done\",\"loss\":%.6f}\n", logLoss(table, test));
}
