// Placeholders for scikit-learn classes and functions that the library lacks. Released programs may import them. They are not in
// the API reference or the browser bundles.
import { throwConfigError } from '../errors.ts';

/** `new` is a compile error, which shows the fix. */
type Unavailable<Fix extends string> = CallableFunction & { readonly unavailable: Fix };

function refuse<Fix extends string>(name: string, fix: Fix): Unavailable<Fix> {
  function construct(): never {
    return throwConfigError(`${name} does not exist in Perpetuum: ${fix}`);
  }
  return Object.assign(construct, { unavailable: fix });
}

/** @deprecated It only throws an error that names the replacement. */
export const BaggingClassifier = refuse('BaggingClassifier', 'use RandomForestClassifier');
/** @deprecated It only throws an error that names the replacement. */
export const AdaBoostClassifier = refuse('AdaBoostClassifier', 'use GradientBoostingClassifier');
/** @deprecated It only throws an error that names the replacement. */
export const SGDClassifier = refuse(
  'SGDClassifier',
  "use LinearSVC, or LogisticRegression with solver: 'sgd'",
);
/** @deprecated It only throws an error that names the replacement. */
export const SGDRegressor = refuse('SGDRegressor', 'use Ridge or ElasticNet');
/** @deprecated It only throws an error that names the replacement. */
export const SVR = refuse('SVR', 'use LinearSVR, or KNeighborsRegressor for a nonlinear model');
/** @deprecated It only throws an error that names the replacement. */
export const AgglomerativeClustering = refuse('AgglomerativeClustering', 'use KMeans or DBSCAN');
/** @deprecated It only throws an error that names the replacement. */
export const TSNE = refuse('TSNE', 'use UMAP or PCA');
/** @deprecated It only throws an error that names the replacement. */
export const TfidfVectorizer = refuse(
  'TfidfVectorizer',
  'pass rows with a text column to fit, and see the options table.text and table.tfIdf',
);
/** @deprecated It only throws an error that names the replacement. */
export const CountVectorizer = refuse(
  'CountVectorizer',
  'pass rows with a text column to fit, and see the options table.text and table.tfIdf',
);
/** @deprecated It only throws an error that names the replacement. */
export const OneHotEncoder = refuse(
  'OneHotEncoder',
  'pass the strings to fit, which encodes categories and labels',
);
/** @deprecated It only throws an error that names the replacement. */
export const OrdinalEncoder = refuse(
  'OrdinalEncoder',
  'pass the strings to fit, which encodes categories and labels',
);
/** @deprecated It only throws an error that names the replacement. */
export const LabelEncoder = refuse(
  'LabelEncoder',
  'pass the strings to fit, which encodes categories and labels',
);
/** @deprecated It only throws an error that names the replacement. */
export const SimpleImputer = refuse(
  'SimpleImputer',
  'pass a table to fit, which handles missing values',
);
/** @deprecated It only throws an error that names the replacement. */
export const ColumnTransformer = refuse(
  'ColumnTransformer',
  'pass a table to fit, which encodes each column by its type; the table option overrides the types',
);
/** @deprecated It only throws an error that names the replacement. */
export const OneVsRestClassifier = refuse(
  'OneVsRestClassifier',
  'use the classifier itself, which handles several classes',
);
/** @deprecated It only throws an error that names the replacement. */
export const MultiOutputRegressor = refuse(
  'MultiOutputRegressor',
  'pass a two-dimensional y to fit of the regressor',
);
/** @deprecated It only throws an error that names the replacement. */
export const loadIris = refuse(
  'loadIris',
  "use makeClassification, or readTable('examples/data/customers.csv')",
);
