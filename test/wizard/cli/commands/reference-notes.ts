// What docs/reference/commands.md says besides the catalogue of commands.

export const introduction = `# Commands

<!-- Generated from wizard/cli/catalogue/ by \`npm run test:update\`. Do not edit. -->

In a clone, type \`npm start -- COMMAND\` for \`quorate COMMAND\`. \`--help\` on each command says the same as this page, and \`quorate help --all\` lists them.

Quorate also accepts commands and options of etcdctl, kubectl, terraform and step as aliases, where it has an exact equivalent: \`put\`, \`endpoint health\`, \`user delete\`, \`describe user\`, \`certificate inspect\`, \`apply -auto-approve\`, \`-o json\`.
The output and exit codes are Quorate's. Some others, such as \`destroy\` and \`get users\`, change nothing, exit with 2, and say what to run for your cluster. In scripts, use the names on this page.

An argument may look like a subcommand, as \`key\` does in \`del key a\`, or \`list\` in \`invite list\`. After an alias, such an argument is refused. After a command on this page, Quorate asks for confirmation at a terminal, and prints a warning in a script.

## For all commands

| option | meaning |
| --- | --- |
| \`--dir DIR\` | folder of the cluster. Default: \`QUORATE_DIR\`, else \`./quorate\` |
| \`--plain\` | asks line by line and redraws nothing, for screen readers; \`QUORATE_PLAIN=1\` does the same |
| \`--debug\` | prints every remote command and request, without secrets |
| \`--no-color\` | no colours; \`NO_COLOR\` does the same |
| \`--ca-passphrase-fd N\` | reads the [passphrase](#passphrases) of the CA key from this file descriptor |
| \`--json\` | the result as JSON, where a command lists or reports something |
| \`--yes\` | asks nothing; every command takes it |

Results go to stdout, messages to stderr.

| exit code | meaning |
| --- | --- |
| 0 | done |
| 1 | failed |
| 2 | wrong usage. Also: changes pending (\`plan\`, \`access plan\`), warnings only (\`doctor\`), member still to be started (\`member add\`), certificates due (\`cert renew --check\`), rotation not finished (\`cert rotate-ca\`) |
| 3 | this member was removed from the cluster (\`serve\`) |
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
  init: 'Runs if no command is named. Shows the plan before anything is written, and starts members that run on this machine: [wizard](wizard.md).',
  plan: 'Prints a diff of each file, and how users and roles of the running cluster differ from the plan.',
  apply:
    'Never replaces a key. If it is interrupted, run it again. Files that the plan no longer needs are moved to `DIR/retired/`: [plan file](plan-file.md).',
  up: 'Waits until the members are healthy. Ctrl-C stops those that it started. Exits with 1 if a member that you have named is unavailable.',
  adopt: 'See [take over a running etcd](../how-to/adopting.md).',
  doctor: 'Works for both engines, and for clusters that Quorate did not set up: [doctor](../how-to/doctor.md).',
  bootstrap:
    'Applies users and roles first and enables auth last. Then it reads everything back, and checks that two requests without permission are rejected.',
  serve: 'Also reads a configuration file in the format of etcd (`--config-file`).',
  invite: 'See [invite a user](../guide/people.md#invite-a-user).',
  kubeadm:
    'Safe to repeat. Without `controlPlane` in the plan, run it again after each renewal. Prints what to do next: [Kubernetes](../how-to/kubernetes.md).',
  program:
    'See [what hosts need](../guide/servers.md#what-hosts-need). The archive installs each version in its own folder below `/opt/quorate`, and `quorate` is a symbolic link to one of them. To downgrade, run the printed `ln` command with the older version.',
  'cert issue': 'The request (`--csr`) may come from any tool, in PEM or DER.',
  'cert export': 'Formats and their files: [certificates](../how-to/certificates.md#export-a-certificate).',
  'cert revoke':
    'Running members of the included store refuse the certificate within a second. If it was interrupted, run it again. What else it ends: [end access](../how-to/revoking.md).',
  'cert renew':
    'Without names it renews what is due, so it can run from cron: [renewal](../how-to/renewal.md#renew-certificates).',
  'cert rotate-ca':
    'Each stage is verified on the running members before the next one begins: [CA rotation](../how-to/ca-rotation.md).',
  'cert verify': 'What it checks: [certificates](../how-to/certificates.md#check-certificates).',
  'user add':
    'Adds the user to the plan and the store, and writes a certificate and a client kit: [client kits](../how-to/kits.md).',
  'user remove':
    'Revokes the certificates, deletes the store user, lists leases on keys that the user could write, and moves the kit to `DIR/retired/`: [users](../guide/people.md).',
  'user kit': 'Checks TLS, the user name in the store, and a permitted and a forbidden request.',
  'user request':
    'Writes NAME.key, which stays on that machine, and NAME.csr, which goes to the administrator of the cluster.',
  'user approve': 'The kit in `DIR/users/NAME/` has no key: the user has it.',
  'member add': 'Works for both engines: [members](../how-to/members.md).',
  'access plan': 'Works on any etcd from 3.4 on: [access as code](../how-to/access.md).',
  'kv get':
    "Works on any etcd v3 endpoint. Without `--endpoints` it takes the settings of `etcdctl` from the environment (`ETCDCTL_*`, as a client kit's `NAME.env` sets them), and without those the cluster in DIR. With `--json`, a key or value that is not UTF-8 is in `keyBase64` or `valueBase64`.",
  'kv watch':
    'Reconnects to another member if its member stops. To continue later without a gap, pass the revision after the last change with `--rev`.',
  'snapshot save':
    "The file has the format of etcd's own tools, and each engine restores the other's. It is written atomically: [backup and restore](../guide/backup.md).",
};

export const noteOn = (command: string): string | undefined => notes[command];

/** For the test: a note on a command that does not exist is a mistake. */
export const noted: readonly string[] = Object.keys(notes);
