// Explains a failed login. The messages of ssh and the server are always shown, because no list of causes is complete.

import { quoteShellIfNeeded } from '#templates';
import type { Finding } from '../../../util/errors/finding.ts';
import { escapeInvisible } from '../../../util/format.ts';

/** How many of the last output lines to show. A login banner can be long, and the reason comes after it. */
const maxLines = 8;

/** The three lines of OpenSSH 10.1 and later about a server without a post-quantum key exchange. */
const postQuantumNotice = /^\*\* .*(post-quantum key exchange|store now, decrypt later|openssh\.\w+\/pq\.html)/;

/** Whether a line is empty, a decorative border, or a notice that is not an error. */
const isNoise = (line: string): boolean =>
  /^[@*#=-]*$|^Warning: Permanently added /.test(line) || postQuantumNotice.test(line);

function lastLines(output: string): readonly string[] {
  const lines = output.split(/[\r\n]/).map((line) => line.replace(/^ssh: |^@ | @$/g, '').trim());
  return [...new Set(lines.filter((line) => !isNoise(line)))].slice(-maxLines).map(escapeInvisible);
}

/** Appends what a program has printed: one line after a colon, or several below. */
export function withOutput(summary: string, output: string): string {
  const lines = lastLines(output);
  return lines.length <= 1 ? [summary, ...lines].join(': ') : [`${summary}:`, ...lines].join('\n    ');
}

export const isRefusedLogin = (stderr: string): boolean =>
  /Permission denied \(|Host key verification failed|Too many authentication failures/.test(stderr);

/**
 * Whether the connection failed at a jump host or ProxyCommand. ssh then knows no address, and prints UNKNOWN. Older
 * versions print only the line about the key exchange.
 */
export const isProxyFailure = (stderr: string): boolean => /Connection closed by (UNKNOWN|remote host$)/.test(stderr);

/** Whether a server has closed the connection, and gave no reason. */
export const isDroppedConnection = (stderr: string): boolean =>
  /Connection (closed|reset) by/.test(stderr) &&
  !isRefusedLogin(stderr) &&
  !/open failed|connect to host|Could not resolve/.test(stderr);

/**
 * Explains a changed host key. The host name is taken from ssh's message, because the entry in known_hosts differs from
 * the destination for an alias, another port or a jump host.
 */
function changedHostKey(stderr: string, destination: string): Finding {
  const host = /host key for (\S+) has changed/i.exec(stderr)?.[1] ?? destination;
  const file = /^Offending \S+ key in (.+):\d+/m.exec(stderr)?.[1];
  const fingerprint = /^SHA256:[\w+/]+/m.exec(stderr)?.[0];
  const remove = ['ssh-keygen', '-R', host, ...(file === undefined ? [] : ['-f', file])].map(quoteShellIfNeeded);
  return {
    what: escapeInvisible(
      `the host key of ${host} has changed${fingerprint === undefined ? '' : ` to ${fingerprint}`}`,
    ),
    hint: escapeInvisible(
      `if the host was reinstalled: ${remove.join(' ')}; otherwise the connection may be intercepted`,
    ),
  };
}

/** Patterns of ssh's errors, each with its hint. The first match is used. */
const hintsFor = (typed: string): readonly (readonly [RegExp, string])[] => [
  [/Host key verification failed/, `ssh ${typed} shows the key, and remembers it if you accept it`],
  [/UNPROTECTED PRIVATE KEY/, 'make that key file private with chmod 600'],
  [/Identity file .* not accessible.*Permission denied/s, 'correct the path of the key'],
  [
    /Too many authentication failures/,
    'check the user name. If it is right, ssh offers too many keys: set IdentityFile and IdentitiesOnly yes in ~/.ssh/config',
  ],
  [
    /Permission denied \(/,
    `check the user name and key, so that ssh ${typed} works. Without a terminal, it must ask for nothing: use ssh-add, or ssh-copy-id ${typed}`,
  ],
  [/Could not resolve hostname/, 'check the spelling of that name, or use its address'],
  [/Bad configuration option|Bad owner or permissions|Can't open user config/, 'fix that SSH configuration file'],
  [/Unable to negotiate/, 'allow one of these algorithms in ~/.ssh/config, or update the older SSH'],
  [/administratively prohibited/, 'allow forwarding in the sshd_config of the jump host (AllowTcpForwarding)'],
];

function describeFailure(stderr: string, destination: string): string {
  const host = isProxyFailure(stderr) ? `the jump host for ${destination}` : destination;
  if (stderr.includes('Host key verification failed')) return withOutput(`the host key of ${host} is unknown`, stderr);
  if (isRefusedLogin(stderr)) return withOutput(`${host} refuses the login`, stderr);
  return lastLines(stderr).join('\n    ') || 'the connection was lost';
}

/** Explains a failure of ssh itself, as opposed to the remote command, from its stderr. */
export function explainSshFailure(stderr: string, destination: string): Finding & { readonly hasChangedKey?: true } {
  if (stderr.includes('IDENTIFICATION HAS CHANGED'))
    return { ...changedHostKey(stderr, destination), hasChangedKey: true };
  const typed = quoteShellIfNeeded(destination);
  const hint = hintsFor(typed).find(([pattern]) => pattern.test(stderr))?.[1];
  return {
    what: describeFailure(stderr, destination),
    hint: hint ?? `check that the host is up and that ssh ${typed} works`,
  };
}

/** Explains a server that accepts the login but does not run the command, as cloud images do for root. */
export function explainMissingShell(output: string, destination: string): Finding {
  return {
    what: withOutput('the login succeeds, but commands are not run', output),
    hint: /password has expired/i.test(output)
      ? `log in once with ssh ${quoteShellIfNeeded(destination)}, and change the password`
      : 'log in as a user who has a shell there, and who is root or may use sudo',
  };
}
