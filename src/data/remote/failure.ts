// Classifies failed requests: which are worth a retry, and what a final failure says about the file. The codes are those
// that the AWS SDKs retry (@smithy/service-error-classification), and S3's codes for a damaged or conflicting upload.
import { isError } from '../../base/built-ins.ts';
import { toFault } from '../../base/errors.ts';

/** An error response. `code`: the error code in its body, if it has S3's format. */
export class ResponseError extends Error {
  readonly status: number;
  readonly code: string;
  readonly retryAfterMs: number;

  constructor(status: number, code: string, retryAfterMs: number) {
    super(`the server returned ${status}${code === '' ? '' : ` ${code}`}`);
    this.status = status;
    this.code = code;
    this.retryAfterMs = retryAfterMs;
  }
}

const transientStatuses = new Set([408, 425, 429, 500, 502, 503, 504, 509]);

const transientCodes = new Set([
  'RequestTimeout',
  'RequestTimeoutException',
  'PriorRequestNotComplete',
  'InternalError',
  'IDPCommunicationErrorException',
  // Throttling
  'BandwidthLimitExceeded',
  'LimitExceededException',
  'RequestLimitExceeded',
  'RequestThrottled',
  'RequestThrottledException',
  'SlowDown',
  'ThrottledException',
  'Throttling',
  'ThrottlingException',
  'TooManyRequestsException',
  // Uploads
  'BadDigest',
  'IncompleteBody',
  'ConditionalRequestConflict',
  'OperationAborted',
]);

export const isTransient = ({ status, code }: ResponseError): boolean =>
  transientStatuses.has(status) || transientCodes.has(code);

export const isMissingStatus = (status: number): boolean => status === 404 || status === 410;

/** The server refused the connection or its name is unknown: it is restarting, or the address is wrong. */
export const isServerAbsent = (error: NodeJS.ErrnoException): boolean =>
  error.code === 'ENOTFOUND' || error.code === 'ECONNREFUSED';

/** An invalid request, or a certificate that is not trusted. */
export const isMisconfigured = (error: NodeJS.ErrnoException): boolean =>
  /^(ERR_INVALID|ERR_TLS|CERT_|UNABLE_|SELF_SIGNED|DEPTH_ZERO)/.test(error.code ?? '');

/** The cause of the error of a request that was retried in vain. */
export class RetriesExhausted extends Error {}

const findCause = (thrown: unknown) => (isError(thrown) ? thrown.cause : undefined);

/** True if the server has said that the file does not exist. */
export function isMissingFile(thrown: unknown): boolean {
  const cause = findCause(thrown);
  return cause instanceof ResponseError && isMissingStatus(cause.status);
}

export const isExpired = ({ code }: ResponseError): boolean =>
  /^(ExpiredToken(Exception)?|TokenRefreshRequired)$/.test(code);

/** True if the request failed without a final answer from the server. */
export const isUnreachable = (thrown: unknown): boolean =>
  findCause(thrown) instanceof RetriesExhausted;

/** Handles a rejection: undefined if the server has answered, but not with the data. Rethrows any other error. */
export function ignoreRefusal(thrown: unknown): undefined {
  if (toFault(thrown).code !== 'ERR_DATA' || isUnreachable(thrown)) throw thrown;
  return undefined;
}
