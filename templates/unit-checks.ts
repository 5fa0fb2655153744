// Generates the lines of a member's systemd unit that call host/start-checks.sh.

import { quoteExecArgument } from './quoting.ts';

export interface StartChecks {
  /** The path of start-checks.sh on the host. */
  readonly script: string;
  /** A symbolic link to the member's data. While it exists and its target does not, the member does not start. */
  readonly dataLink: string;
  /** The unit counts as started only once the member listens on this port. */
  readonly clientPort: number;
  /** Set only for a member that does not open its client port until it has a quorum. */
  readonly peerPort?: number;
}

const call = (script: string, ...args: readonly string[]): string =>
  ['sh', script, ...args].map(quoteExecArgument).join(' ');

export const linesBeforeStart = ({ script, dataLink }: StartChecks): readonly string[] => [
  '# Without its data, as when a disk is not mounted, the member must not create a new, empty cluster.',
  '# "+" runs the checks as root, because only root can read their folder.',
  `ExecStartPre=+${call(script, 'require-data', dataLink)}`,
];

/**
 * Returns the lines that wait until the member listens, and create the link to its data. Type=notify waits for a quorum
 * instead, which blocks a script that starts the members one at a time.
 * @param notifies - Whether the user has chosen Type=notify anyway.
 */
export function linesAfterStart({ script, clientPort, peerPort }: StartChecks, notifies: boolean): readonly string[] {
  if (notifies) return [`ExecStartPost=-+${call(script, 'link-data')}`];
  const peer = peerPort === undefined ? [] : ['--peer-port', String(peerPort)];
  return [
    '# Units that are ordered after this one wait until the member listens, for about a minute at most.',
    '# With "-", the member keeps running if it takes longer.',
    `ExecStartPost=-+${call(script, 'wait-until-listening', String(clientPort), ...peer)}`,
  ];
}
