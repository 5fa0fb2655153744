// The lines of a member's unit that call host/start-checks.sh.

import { quoteExecArgument } from './quoting.js';

export interface ReadinessPorts {
  readonly client: number;
  /** Only for a member that opens its client port once it has a quorum. */
  readonly peer?: number;
}

export interface StartChecks {
  dataLines(dataLink: string): readonly string[];
  /** Type=notify would wait for a quorum instead, which blocks a script that starts the members in turn. */
  readinessLines(ports: ReadinessPorts): readonly string[];
}

/** @param script its path on the host */
export function scriptChecks(script: string): StartChecks {
  const call = (...args: readonly string[]): string => ['sh', script, ...args].map(quoteExecArgument).join(' ');
  return {
    dataLines: (dataLink) => [
      '# Without its data, as when a disk is not mounted, the member must not create a new, empty cluster.',
      '# "+" runs the checks as root, because only root can read their folder.',
      `ExecStartPre=+${call('require-data', dataLink)}`,
    ],
    readinessLines: ({ client, peer }) => [
      '# Units that are ordered after this one wait until the member listens, for about a minute at most.',
      '# With "-", the member keeps running if it takes longer.',
      `ExecStartPost=-+${call('wait-until-listening', String(client))}${peer === undefined ? '' : ` --peer-port ${peer}`}`,
    ],
  };
}
