// Common scikit-learn classes and functions that the library lacks. Importing a missing export is a SyntaxError that names no fix, so
// these placeholders name one. They are not in the API reference or the browser bundles.
import { throwConfigError } from '../../base/errors.ts';

/** `new` is a compile error, which shows the fix. */
type Unavailable<Fix extends string> = CallableFunction & { readonly unavailable: Fix };

function refuse<Fix extends string>(name: string, fix: Fix): Unavailable<Fix> {
  function construct(): never {
    return throwConfigError(`${name} does not exist in Perpetuum: ${fix}`);
  }
  return Object.assign(construct, { unavailable: fix });
}

const forestClassifier = 'use RandomForestClassifier';
const forestRegressor = 'use RandomForestRegressor';
const logistic = 'use LogisticRegression';
const kmeans = 'use KMeans';
const pca = 'use PCA';
const text = 'pass rows with a text column to fit, and see the options table.text and table.tfIdf';
const strings = 'pass the strings to fit, which encodes categories and labels';
const ensemble = 'fit each model, and combine their predictions';
const ownData = "build arrays of numbers, or use readTable('examples/data/customers.csv')";

export const DecisionTreeClassifier = refuse('DecisionTreeClassifier', forestClassifier);
export const ExtraTreesClassifier = refuse('ExtraTreesClassifier', forestClassifier);
export const BaggingClassifier = refuse('BaggingClassifier', forestClassifier);
export const DecisionTreeRegressor = refuse('DecisionTreeRegressor', forestRegressor);
export const ExtraTreesRegressor = refuse('ExtraTreesRegressor', forestRegressor);
export const AdaBoostClassifier = refuse('AdaBoostClassifier', 'use GradientBoostingClassifier');
export const GaussianNB = refuse('GaussianNB', logistic);
export const MultinomialNB = refuse('MultinomialNB', logistic);
export const BernoulliNB = refuse('BernoulliNB', logistic);
export const SGDClassifier = refuse(
  'SGDClassifier',
  "use LinearSVC, or LogisticRegression with solver: 'sgd'",
);
export const SGDRegressor = refuse('SGDRegressor', 'use Ridge or ElasticNet');
export const SVR = refuse('SVR', 'use LinearSVR, or KNeighborsRegressor for a nonlinear model');
export const LassoCV = refuse('LassoCV', 'use Lasso with cv: 5');
export const RidgeCV = refuse('RidgeCV', 'use GridSearchCV with Ridge');
export const DBSCAN = refuse('DBSCAN', kmeans);
export const AgglomerativeClustering = refuse('AgglomerativeClustering', kmeans);
export const GaussianMixture = refuse('GaussianMixture', kmeans);
export const TruncatedSVD = refuse('TruncatedSVD', pca);
export const TSNE = refuse('TSNE', pca);
export const TfidfVectorizer = refuse('TfidfVectorizer', text);
export const CountVectorizer = refuse('CountVectorizer', text);
export const OneHotEncoder = refuse('OneHotEncoder', strings);
export const OrdinalEncoder = refuse('OrdinalEncoder', strings);
export const LabelEncoder = refuse('LabelEncoder', strings);
export const SimpleImputer = refuse(
  'SimpleImputer',
  'pass a table to fit, which handles missing values',
);
export const ColumnTransformer = refuse(
  'ColumnTransformer',
  'pass a table to fit, which encodes each column by its type; the table option overrides the types',
);
export const VotingClassifier = refuse('VotingClassifier', ensemble);
export const StackingClassifier = refuse('StackingClassifier', ensemble);
export const RobustScaler = refuse('RobustScaler', 'use StandardScaler');
export const PolynomialFeatures = refuse(
  'PolynomialFeatures',
  'add the products with X.map, or use FMRegressor',
);
export const OneVsRestClassifier = refuse(
  'OneVsRestClassifier',
  'use the classifier itself, which handles several classes',
);
export const MultiOutputRegressor = refuse(
  'MultiOutputRegressor',
  'use fitTargets of the regressor',
);
export const LogisticRegressionCV = refuse(
  'LogisticRegressionCV',
  'use GridSearchCV with LogisticRegression',
);
export const ElasticNetCV = refuse('ElasticNetCV', 'use GridSearchCV with ElasticNet');
export const DummyClassifier = refuse(
  'DummyClassifier',
  'use the baseline of classificationReport',
);
export const learningCurve = refuse(
  'learningCurve',
  'call crossValidate with returnTrainScore: true on subsets of the rows',
);
export const validationCurve = refuse(
  'validationCurve',
  'use GridSearchCV with returnTrainScore: true, and read cvResults',
);
export const partialDependence = refuse('partialDependence', 'use model.explain(X)');
export const makeClassification = refuse('makeClassification', ownData);
export const makeRegression = refuse('makeRegression', ownData);
export const makeBlobs = refuse('makeBlobs', ownData);
export const loadIris = refuse('loadIris', ownData);
export const readCsv = refuse('readCsv', 'use readTable');
export const ShuffleSplit = refuse('ShuffleSplit', 'use RepeatedKFold or trainTestSplit');
export const StratifiedShuffleSplit = refuse(
  'StratifiedShuffleSplit',
  'use RepeatedStratifiedKFold or trainTestSplit',
);
export const LeaveOneOut = refuse('LeaveOneOut', 'use KFold with nSplits: X.length');
