// What docs/reference/commands.md says besides the catalogue of commands.

/** @param withoutJson - the names of the commands that have no `--json` */
export const introduction = (withoutJson: readonly string[]): string => `# Commands

<!-- Generated from wizard/ui/cli/catalogue/ by \`npm run test:update\`. Do not edit. -->

In a clone, type \`npm start -- COMMAND\` for \`quorate COMMAND\`. \`--help\` on each command says the same as this page, and \`quorate help --all\` lists them.

Some commands and options have aliases from etcdctl, kubectl, terraform and step, such as \`put\`, \`endpoint health\`, \`user delete\`, \`describe user\`, \`certificate inspect\`, \`apply -auto-approve\` and \`-o json\`.
\`--rw\` stands for \`--readwrite\`, \`--expires\` for \`--until\` of \`user\`, \`-n\` and \`--tail\` for \`logs --lines\`, and \`--client-port\` and \`--nodes\` for \`--port\` and \`--members\` of \`init\`.
The output and exit codes are Quorate's. In scripts, use the names on this page.

A wrong command line changes nothing, and exits with 64. Its error names all its mistakes, and the corrected command if each has only one reading. For an option that is a field of the plan, it shows the \`--set\`. For \`destroy\`, \`stop\` and similar words, it says what to run for your cluster. An option that would have no effect, such as \`--new-key\` with \`cert renew --check\`, is refused in the same way.

An argument that looks like a subcommand, as \`list\` does in \`invite list\`, needs a confirmation at a terminal, and \`--yes\` in a script. After an alias, it is refused.

## For all commands

| option | meaning |
| --- | --- |
| \`--dir DIR\` | folder of the cluster. Default: \`QUORATE_DIR\`, else \`./quorate\` |
| \`--plain\` | asks line by line and redraws nothing, for screen readers; \`QUORATE_PLAIN=1\` does the same |
| \`--verbose\` | prints messages as they happen, with internal steps, serial numbers and each verified claim |
| \`--debug\` | prints every remote command and request, without secrets |
| \`--no-color\` | no colours; \`NO_COLOR\` does the same |
| \`--ca-passphrase-fd N\` | reads the [passphrase](#passphrases) of the CA key from this file descriptor |
| \`--json\` | the result as [JSON](json.md); every command takes it except ${withoutJson.map((name) => `\`${name}\``).join(', ')} |
| \`-y, --yes\` | asks nothing; every command takes it |

Results go to stdout, messages to stderr. At a terminal, reports such as \`status\` summarize what is fine, and omit columns that do not fit. With \`--verbose\`, or in a pipe, they are complete.
Scripts should read \`--json\`, stdout and the exit code. Of stderr, only the lines with a code, a passphrase or an invitation's command are stable.

| exit code | meaning |
| --- | --- |
| 0 | done |
| 1 | failed |
| 2 | the command ran, and steps or differences remain: see each command, and [\`member add\`](../how-to/without-ssh.md#add-a-member) |
| 3 | this member was removed from the cluster (\`serve\`) |
| 64 | wrong usage, or a command other than \`apply\` needs \`--yes\` or a terminal. \`serve\` exits with 2 for an invalid flag, like etcd |
| 130 | cancelled |

### Passphrases

The passphrase of the CA key is typed, or read from a file descriptor (\`--ca-passphrase-fd N\`) or from \`QUORATE_CA_PASSPHRASE\`; never from an argument, which other
users of the machine could read. The PIN of a PKCS#11 token is read the same way.`;

interface Section {
  readonly title: string;
  readonly has: (command: string) => boolean;
}

/** @param words - the first words of its commands */
const group = (title: string, ...words: readonly string[]): Section => ({
  title,
  has: (command) => words.includes(command.split(' ')[0] ?? ''),
});

const groups: readonly Section[] = [
  group('Certificates', 'cert'),
  group('Users', 'user'),
  group('Roles', 'role'),
  group('Portal', 'invite', 'join', 'portal', 'device'),
  group('Members', 'member'),
  group('Access as code', 'access'),
  group('Keys', 'kv'),
  group('Snapshots', 'snapshot'),
];

export const sections: readonly Section[] = [
  { title: 'Cluster', has: (command) => !groups.some(({ has }) => has(command)) },
  ...groups,
];

const notes: Readonly<Record<string, string>> = {
  init: 'Runs if no command is named. See [the wizard](wizard.md).',
  plan: 'See [what is compared](apply.md#what-is-compared).',
  apply: 'Never replaces a key. See [how the plan is applied](apply.md).',
  up: 'Exits with 1 if a member that you have named is unavailable.',
  adopt: 'See [take over a running etcd](../how-to/adopting.md).',
  doctor: 'See [find problems with doctor](../how-to/doctor.md).',
  bootstrap:
    'Applies users and roles first and enables auth last. Then it reads everything back, checks that two requests without permission are rejected, and writes the kits that have waited for auth.',
  serve: 'Also reads a configuration file in the format of etcd (`--config-file`).',
  invite: 'See [invite a user](../guide/people.md#invite-a-user).',
  kubeadm: 'Safe to repeat. See [Kubernetes](../how-to/kubernetes.md).',
  program:
    'See [what hosts need](../guide/servers.md#what-hosts-need). The archive installs each version in its own folder below `/opt/quorate`, and `quorate` is a symbolic link to one of them. To downgrade, run the printed `ln` command with the older version.',
  'cert issue': 'See [issue a certificate](../how-to/certificates.md#issue-a-certificate).',
  'cert export': 'See [the formats and their files](../how-to/certificates.md#export-a-certificate).',
  'cert revoke':
    'Running members of the included store refuse the certificate within a second. See [end access](../how-to/revoking.md).',
  'cert renew': 'See [renew certificates](../how-to/renewal.md#renew-certificates).',
  'cert rotate-ca': 'See [rotate the CA](../how-to/ca-rotation.md).',
  'cert verify': 'See [what it checks](../how-to/certificates.md#check-certificates).',
  'user add': 'See [client kits](../how-to/kits.md).',
  'user remove': 'See [revoke a user](../how-to/revoking.md#revoke-a-user).',
  'user kit': 'Checks TLS, the user name in the store, and a permitted and a forbidden request.',
  'user request': 'See [add a user from a CSR](../how-to/kits.md#add-a-user-from-a-csr).',
  'member add': 'See [members](../how-to/members.md).',
  'access plan': 'See [access as code](../how-to/access.md).',
  'kv get':
    "Works on any etcd v3 endpoint. Without `--endpoints` it takes the settings of `etcdctl` from the environment (`ETCDCTL_*`, as a client kit's `NAME.env` sets them), and without those the cluster in DIR. With `--json`, a key or value that is not UTF-8 is in `keyBase64` or `valueBase64`.",
  'kv watch':
    'Reconnects to another member if its member stops. To continue later without a gap, pass the revision after the last change with `--rev`.',
  'snapshot save': 'The file is written atomically. See [back up and restore](../guide/backup.md).',
};

export const noteOn = (command: string): string | undefined => notes[command];

/** For the test: a note on a command that does not exist is a mistake. */
export const noted: readonly string[] = Object.keys(notes);
