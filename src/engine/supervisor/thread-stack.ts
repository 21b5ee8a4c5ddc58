// Finds where a thread is stuck in an endless loop. The thread cannot answer, so V8's debugger pauses it.

/** Timeout for pausing the thread: a busy machine may be slow to do so. */
const timeoutMs = 2000;

type Paused = {
  readonly callFrames: readonly {
    readonly functionName: string;
    readonly location: {
      readonly scriptId: string;
      readonly lineNumber: number;
      readonly columnNumber: number;
    };
  }[];
};
type Parsed = { readonly scriptId: string; readonly url: string };

/** The messages of a thread's debugger that matter here. */
type DebuggerMessage =
  | { readonly method: 'Debugger.scriptParsed'; readonly params: Parsed }
  | { readonly method: 'Debugger.paused'; readonly params: Paused }
  | { readonly method?: undefined };

/** The stack of a thread, written like the stack of an error; '' if the thread does not stop. */
export function captureStack(threadId: number): Promise<string> {
  // Not imported: the library must also load in builds of Node.js without the inspector.
  const { Session } = process.getBuiltinModule('node:inspector');
  const session = new Session();
  const urls = new Map<string, string>();
  let sessionId: string | undefined;
  const send = (method: string) => {
    const message = JSON.stringify({ id: 1, method });
    session.post('NodeWorker.sendMessageToWorker', { sessionId, message });
  };
  return new Promise((resolve) => {
    const end = (stack: string) => {
      clearTimeout(timer);
      // Disabling the debugger resumes the thread: a paused thread cannot be terminated.
      if (sessionId !== undefined) send('Debugger.disable');
      session.post('NodeWorker.disable');
      session.disconnect();
      resolve(stack);
    };
    const timer = setTimeout(end, timeoutMs, '');
    session.connect();
    session.on('NodeWorker.attachedToWorker', ({ params }) => {
      // Matched by title: `workerId` is a counter within this session, not the thread's id.
      if (!params.workerInfo.title.startsWith(`[worker ${threadId}]`)) return;
      sessionId = params.sessionId;
      send('Debugger.enable');
      send('Debugger.pause');
    });
    session.on('NodeWorker.receivedMessageFromWorker', ({ params }) => {
      const event = JSON.parse(params.message) as DebuggerMessage;
      if (event.method === 'Debugger.scriptParsed') {
        urls.set(event.params.scriptId, event.params.url);
      } else if (event.method === 'Debugger.paused') {
        const frames = event.params.callFrames.map(({ functionName, location }) => {
          const { scriptId, lineNumber, columnNumber } = location;
          return `    at ${functionName} (${urls.get(scriptId)}:${lineNumber + 1}:${columnNumber + 1})`;
        });
        end(frames.join('\n'));
      }
    });
    session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });
  });
}
