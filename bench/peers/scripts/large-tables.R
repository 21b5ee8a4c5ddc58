# Tables of 5,000 to 200,000 rows as CSV files: Rscript large-tables.R FOLDER [u.data.gz of MovieLens 100K]
# Prints a line for each table: name, label, kind of label, kind of split. A table with a time split is in time order,
# and one with a group split has the group in its first column. Names of generated tables begin with "synthetic".
# Debian: the packages of tables.R, r-cran-lme4 and r-cran-mlmrev.
folder <- commandArgs(TRUE)[1]
movielens <- commandArgs(TRUE)[2]

load_table <- function(package, name) as.data.frame(get(data(list = name, package = package, envir = environment())))
as_category <- function(codes) paste0("x", chartr("0123456789", "bcdfghjklm", codes), "x")
draw_zipf <- function(values, n) sample(values, n, TRUE, 1 / (10 + seq_len(values)))
draw_label <- function(log_odds) ifelse(runif(length(log_odds)) < plogis(log_odds), "yes", "no")

# `rows` is evaluated lazily, after the seed is set, so no table depends on the others.
export <- function(name, label, split, rows) {
  set.seed(sum(utf8ToInt(name)))
  rows <- rows[!is.na(rows[[label]]), ]
  if (split != "time") rows <- rows[sample(nrow(rows), min(nrow(rows), 200000)), ]
  write.csv(rows, file.path(folder, paste0(name, ".csv")), row.names = FALSE, na = "")
  cat(name, label, if (is.numeric(rows[[label]])) "number" else "class", split, "\n")
}

if (file.exists(movielens)) {
  ratings <- read.table(movielens, col.names = c("viewer", "film", "rating", "time"))
  ratings <- transform(ratings[order(ratings$time), ], viewer = as_category(viewer), film = as_category(film))
  export("MovieLens-later", "rating", "time", ratings)
  export("MovieLens-new-users", "rating", "group", ratings)
}
housing <- load_table("ggplot2", "txhousing")
export("txhousing-later", "median", "time", housing[order(housing$date), names(housing) != "volume"])
export("Chicago-later", "ridership", "time", transform(load_table("modeldata", "Chicago"), date = as.numeric(date)))
export("synthetic-orders", "late", "time", {
  n <- 40000
  time <- cumsum(sample(60, n, TRUE))
  size <- rnorm(n)
  depot <- sample(30, n, TRUE)
  data.frame(time, size, depot = as_category(depot), late = draw_label(size + rnorm(30)[depot] / 2 + time / max(time) - 2))
})

lectures <- transform(load_table("lme4", "InstEval"), s = as_category(s), d = as_category(d), dept = as_category(dept))
export("InstEval", "y", "random", lectures)
export("InstEval-new-students", "y", "group", lectures)
exams <- with(load_table("mlmRev", "Chem97"), data.frame(school = as_category(school), lea = as_category(lea), gender, age, gcsescore, score))
export("Chem97-new-schools", "score", "group", exams)
export("Chem97", "score", "random", exams)

export("LetterRecognition-full", "lettr", "random", load_table("mlbench", "LetterRecognition"))
export("synthetic-48-classes", "account", "random", {
  n <- 15000
  merchant <- sample(800, n, TRUE)
  account <- ifelse(runif(n) < 0.95, merchant %% 48, sample(48, n, TRUE) - 1)
  data.frame(merchant = as_category(merchant), amount = rnorm(n), account = as_category(account))
})
export("synthetic-20-classes", "account", "random", {
  n <- 30000
  merchant <- draw_zipf(1500, n)
  amount <- rnorm(n)
  account <- ifelse(runif(n) < 0.8, sample(20, 3000, TRUE)[merchant + 1500 * (amount > 0.5)], sample(20, n, TRUE))
  data.frame(merchant = as_category(merchant), amount, account = as_category(account))
})

export("synthetic-store-effects", "sales", "random", {
  n <- 50000
  store <- sample(2000, n, TRUE)
  x <- rnorm(n)
  data.frame(store = as_category(store), x, sales = 10 * x + rnorm(2000)[store] + 0.3 * rnorm(n))
})
export("synthetic-store-slopes", "sales", "random", {
  n <- 60000
  store <- sample(600, n, TRUE)
  price <- rnorm(n)
  data.frame(store = as_category(store), price, other = rnorm(n), sales = rnorm(600)[store] * price + rnorm(n))
})
export("synthetic-category-pairs", "click", "random", {
  n <- 200000
  site <- draw_zipf(3000, n)
  topic <- sample(12, n, TRUE)
  x <- rnorm(n)
  affinity <- rowSums(matrix(rnorm(6000), 3000)[site, ] * matrix(rnorm(24), 12)[topic, ])
  data.frame(site = as_category(site), topic = as_category(topic), x, click = draw_label(affinity + x / 2 - 1))
})
export("synthetic-wide-pairs", "amount", "random", {
  n <- 100000
  store <- sample(400, n, TRUE)
  product <- draw_zipf(1000, n)
  amount <- rnorm(400, 0.3)[store] * rnorm(1000, 0.3)[product] + rnorm(n)
  data.frame(store = as_category(store), product = as_category(product), amount)
})

export("diamonds-full", "price", "random", load_table("ggplot2", "diamonds"))
export("CPS1988-full", "wage", "random", load_table("AER", "CPS1988"))
export("Fertility", "morekids", "random", load_table("AER", "Fertility"))
