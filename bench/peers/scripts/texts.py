# Classes of texts by scikit-learn's tf-idf and logistic regression: PYTHON texts.py TRAIN TEST C
import json
import sys
import time

import pandas
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.linear_model import LogisticRegression

start = time.time()
train, test = (pandas.read_csv(path, keep_default_na=False) for path in sys.argv[1:3])
words = TfidfVectorizer()
model = LogisticRegression(C=float(sys.argv[3]), max_iter=1000)
model.fit(words.fit_transform(train.iloc[:, 0]), train.iloc[:, 1])
accuracy = model.score(words.transform(test.iloc[:, 0]), test.iloc[:, 1])
print(json.dumps({'seconds': time.time() - start, 'accuracy': accuracy}))
