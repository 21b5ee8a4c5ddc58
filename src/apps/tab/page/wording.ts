// Words a message for the training page, which has controls instead of a command line.
import { formatMessage, type Message } from '../../../base/message.ts';

/** Advice that takes the place of a clause with one of these options. */
const controls: Readonly<Record<string, string>> = {
  label: 'to predict another column, choose it under “Target”',
  drop: 'to leave a column out, clear its box under “Features”',
};

/** Brackets an option's name in the text. Being noncharacters, they are in no cell or name. */
const [open, close] = ['\ufdd0', '\ufdd1'];
const advicePattern = /\ufdd0([\w-]*)|\bperpetuum [a-z]/;

/** Clauses that name an option or a command are replaced by the page's control for it, or else left out. */
export function formatForPage(message: Message): string {
  const text = formatMessage(message, (option, following) => open + option + close + following);
  const [first = '', ...others] = text.split(/(?=\n|[;:] |, which \ufdd0)/);
  const advice = new Set<string>();
  const kept = others.filter((clause) => {
    const match = advicePattern.exec(clause);
    const control = controls[match?.[1] ?? ''];
    if (control !== undefined) advice.add(control);
    return match === null;
  });
  const problem = [first.replaceAll(open, '').replaceAll(close, ''), ...kept].join('');
  return [problem.replaceAll('\n', '; '), ...advice].join('; ');
}
