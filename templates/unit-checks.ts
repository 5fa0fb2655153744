// Generates the lines of a member's systemd unit that call host/start-checks.sh.

import { quoteExecArgument } from './quoting.js';

export interface ReadinessPorts {
  readonly client: number;
  /** The peer port. It is set only for a member that does not open its client port until it has a quorum. */
  readonly peer?: number;
}

export interface StartChecks {
  dataLines(dataLink: string): readonly string[];
  /**
   * Returns unit lines that wait until the member listens. Type=notify would wait for a quorum instead, which would
   * block a script that starts the members one at a time.
   */
  readinessLines(ports: ReadinessPorts): readonly string[];
  /** Returns the lines that create the link to the data in a unit without `readinessLines`, which otherwise do that. */
  linkLines?(): readonly string[];
}

/**
 * Returns the checks that run through start-checks.sh.
 * @param script - The path of that script on the host.
 */
export function scriptChecks(script: string): StartChecks {
  const call = (...args: readonly string[]): string => ['sh', script, ...args].map(quoteExecArgument).join(' ');
  return {
    dataLines: (dataLink) => [
      '# Without its data, as when a disk is not mounted, the member must not create a new, empty cluster.',
      '# "+" runs the checks as root, because only root can read their folder.',
      `ExecStartPre=+${call('require-data', dataLink)}`,
    ],
    linkLines: () => [`ExecStartPost=-+${call('link-data')}`],
    readinessLines: ({ client, peer }) => [
      '# Units that are ordered after this one wait until the member listens, for about a minute at most.',
      '# With "-", the member keeps running if it takes longer.',
      `ExecStartPost=-+${call('wait-until-listening', String(client))}${peer === undefined ? '' : ` --peer-port ${peer}`}`,
    ],
  };
}
