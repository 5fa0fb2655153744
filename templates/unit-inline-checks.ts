// The checks of start-checks.sh as self-contained unit lines. They are for callers of the library's `memberUnit`, whose
// hosts do not have that script.

import { quoteExecArgument, quoteShell, quoteShellIfNeeded } from './quoting.js';
import type { ReadinessPorts, StartChecks } from './unit-checks.js';

/**
 * The wait for the first port. Together with `quorumSeconds`, it stays below systemd's default TimeoutStartSec of 90.
 */
const startSeconds = 60;
const quorumSeconds = 5;

const hex = (port: number): string => port.toString(16).toUpperCase().padStart(4, '0');

/**
 * Returns a shell loop that waits until a socket listens on the hexadecimal `port`, or the member's process exits. In
 * /proc/net/tcp, the state 0A means LISTEN.
 */
const untilListening = (port: string): string =>
  `until grep -qs :${port}' 0*:0000 0A' /proc/self/net/tcp*; do kill -0 $MAINPID 2>/dev/null || exit; sleep 0.2; done`;

/**
 * Returns an ExecStartPost line that runs a script with a timeout. The `-` keeps the member running if the time is up.
 */
const waitLine = (seconds: number, script: string): string =>
  `ExecStartPost=-timeout ${seconds} sh -c ${quoteExecArgument(script)}`;

function readinessLines({ client, peer }: ReadinessPorts): readonly string[] {
  const purpose = `# Units that are ordered after this one wait until the member listens on port ${client} (hexadecimal ${hex(client)}).`;
  if (peer === undefined) return [purpose, waitLine(startSeconds, untilListening(hex(client)))];
  // The port is chosen on the host, so that adding a member does not change the other members' units and restart them.
  const choosePort = `case $ETCD_INITIAL_CLUSTER in *,*) port=${hex(peer)};; *) port=${hex(client)};; esac`;
  return [
    purpose,
    `# That takes a quorum, so a member with peers gets only ${quorumSeconds} s more once it listens for them.`,
    waitLine(startSeconds, `${choosePort}; ${untilListening('$port')}`),
    waitLine(quorumSeconds, untilListening(hex(client))),
  ];
}

function dataLines(dataLink: string): readonly string[] {
  const link = quoteShellIfNeeded(dataLink);
  const message = `error: the data of this member is missing: the target of ${dataLink} does not exist. Mount its disk, or run quorate recover`;
  const script = `test -e ${link} || test ! -L ${link} || { echo ${quoteShell(message)}; exit 1; }`;
  return [
    '# Without its data, as when a disk is not mounted, the member must not create a new, empty cluster.',
    `ExecStartPre=+sh -c ${quoteExecArgument(script)}`,
  ];
}

export const inlineChecks: StartChecks = { dataLines, readinessLines };
