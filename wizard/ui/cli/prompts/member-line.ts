import { urlHost } from '../../../plan/address.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { quoteValue } from '../../../util/format.ts';

/** A member as it is typed: name, address, ports. */
export interface MemberLine {
  readonly name: string;
  readonly host: string;
  readonly clientPort: number;
  readonly peerPort: number;
}

const syntax = 'for example: m1 10.0.0.1, or with other ports than 2379,2380: m1 [::1]:22379,22380';

function refuse(text: string): never {
  throw new WizardError('answer-refused', `${quoteValue(text)} is not a member's name and address`, { hint: syntax });
}

/**
 * Parses a member's name and address, such as `m1 store.example.org`, `m1 10.0.0.1:2379,2380`, `m1 2001:db8::1` or
 * `m1 [2001:db8::1]:2379,2380`. The client port defaults to 2379, and the peer port to the next port. Only the syntax
 * is checked here; the plan's rules check the values.
 * @param defaultName - The name to use if the text is only an address.
 * @throws {@link WizardError} `answer-refused` if the text is malformed.
 */
export function parseMemberLine(text: string, defaultName?: string): MemberLine {
  const words = text.trim().split(/\s+/);
  const [name, address, ...more] = words.length === 1 && /[.:]/.test(text) ? [defaultName, ...words] : words;
  if (name === undefined || address === undefined || more.length > 0) refuse(text);
  const bare = /^[^[\]]*:[^[\]]*:[^[\]]*$/.test(address);
  const match = bare ? undefined : /^(?:\[([^\]]+)\]|([^:[\]]+))(?::(\d{1,6})(?:,(\d{1,6}))?)?$/.exec(address);
  if (bare) return { name, host: address, clientPort: 2379, peerPort: 2380 };
  if (match === null || match === undefined) refuse(text);
  const [, bracketed, plain, client, peer] = match;
  const clientPort = Number(client ?? 2379);
  return { name, host: bracketed ?? plain ?? '', clientPort, peerPort: Number(peer ?? clientPort + 1) };
}

export const printMemberLine = ({ name, host, clientPort, peerPort }: MemberLine): string =>
  `${name} ${urlHost(host)}:${clientPort},${peerPort}`;
