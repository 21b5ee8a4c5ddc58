// Messages as the command line shows them, for assertions on their text.
import { formatMessage, type Message } from '../../src/base/message.ts';

export const toTexts = (messages: readonly Message[] = []): string[] =>
  messages.map((message) => formatMessage(message));
