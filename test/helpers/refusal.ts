// Errors of library calls, as text.

/** Code and message of the error that a call ends with; `nothing` if it ends well. */
export async function captureRefusal(body: () => unknown): Promise<string> {
  try {
    await body();
  } catch (error) {
    return `${(error as { code: string }).code} ${(error as Error).message}`;
  }
  return 'nothing';
}
