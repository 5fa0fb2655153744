import { defineCommand, expiryOptions, jsonOption, newRoleOptions, restartOptions } from '../command.ts';

const prefixOptions = {
  '--read <prefixes...>': "read access to the keys with these prefixes; no other user's access changes",
  '--write <prefixes...>': 'the same, for write access',
  '--readwrite <prefixes...>': 'the same, for read and write access',
};

const grantYesOption = {
  '-y, --yes': 'do not ask, even before restarting the members of etcd if a revoked certificate has this name',
};

// The commands of the group `user`, in the order of its --help.

export const userCommands = {
  'user add': defineCommand({
    summary: 'add users with roles, and create a key, a certificate and a client kit for each',
    arguments: { '[names...]': 'user names' },
    options: {
      '--for <application>':
        'kubernetes, patroni, coredns or traefik: adds its settings to the kit, and gives its usual access unless you name another; http: a password and a certificate for any client of the HTTP gateway',
      '--role <roles...>': 'roles of the user, from the plan; root may do everything',
      ...newRoleOptions,
      '--like <user>': 'give the roles and end dates that this user has',
      ...expiryOptions,
      '--from <file>': 'add the users of a CSV file, with the columns name, role, and optionally until',
      '--csr <file>': 'sign this request of the user, who keeps their own key, as user approve does',
      '--password': 'allow password login as well; the password is generated into the client kit',
      '--password-stdin': 'like --password, but read the password from the first line of stdin',
      '--long-lived': 'for an application: the certificate lasts as long as the CA',
      '--before-auth': 'write the kit although auth is not enabled yet; it has all permissions until then',
      '--pack <file>':
        'also write the client kit as one encrypted file, or those of several users into this folder; each passphrase is shown once',
      ...grantYesOption,
      ...jsonOption,
    },
    examples: {
      'quorate user add ann --role app-writer': 'adds ann to the plan and the store, writes DIR/users/ann',
      'quorate user add shop --readwrite /shop/': 'also creates the role shop-writer',
      'quorate user add patroni --for patroni': 'the kit has all that Patroni needs',
      'quorate user add bob --like ann': 'for a colleague of ann',
      'quorate user add --from people.csv': 'skips the users who were removed or changed since an earlier run',
      'quorate user add ann bob eve --role app-writer --pack kits':
        'writes kits/ann.kit, kits/bob.kit and kits/eve.kit',
    },
    effects: { changesDir: true },
  }),
  'user grant': defineCommand({
    summary: 'give a user prefixes or roles, in the plan and the store',
    arguments: { '<name>': 'user name', '[roles...]': 'roles of the plan, or root' },
    options: { ...prefixOptions, ...expiryOptions, ...grantYesOption, ...jsonOption },
    examples: {
      'quorate user grant ann --read /billing/': 'adds it to a role that only ann has',
      'quorate user grant ann app-writer': "if all of ann's roles end, a terminal proposes the same date",
      'quorate user grant ann root --until 2h': 'the role ends by itself',
    },
    effects: { changesDir: true },
  }),
  'user revoke': defineCommand({
    summary: 'revoke prefixes or roles from a user; their certificates stay valid',
    arguments: { '<name>': 'user name', '[roles...]': 'roles of the user' },
    options: { ...prefixOptions, ...restartOptions, ...jsonOption },
    examples: {
      'quorate user revoke ann --write /billing/': 'ann keeps any read access',
      'quorate user revoke ann app-writer': 'takes effect immediately',
    },
    effects: { changesDir: true, isUrgent: true, endsAccess: true },
  }),
  'user remove': defineCommand({
    summary: 'remove users from plan and store, and revoke their certificates',
    arguments: { '<names...>': 'user names' },
    options: { ...restartOptions, ...jsonOption },
    examples: {
      'quorate user remove ann': 'safe to repeat if it was interrupted or the cluster was down',
      'quorate user remove ann bob': 'etcd restarts only once',
    },
    effects: { changesDir: true, isUrgent: true, endsAccess: true },
  }),
  'user export': defineCommand({
    summary: "write a user's client kit into one file, to hand it over",
    arguments: { '<name>': 'user name' },
    options: {
      '--out <file>':
        'the new file: NAME.tar.gz, NAME.zip, or NAME.kit, which is encrypted with a new passphrase; by default DIR/exports/NAME.tar.gz',
      ...jsonOption,
    },
    examples: {
      'quorate user export ann': 'it has the private key, so send it securely',
      'quorate user export ann --out ann.kit': 'ann opens it with quorate user kit',
    },
    effects: { skipsRootKit: true },
  }),
  'user reset': defineCommand({
    summary:
      "replace a lost or leaked kit: revoke the user's certificates, password and devices, and give a new kit or invitation",
    arguments: { '<name>': 'user name' },
    options: { ...restartOptions, ...jsonOption },
    examples: { 'quorate user reset ann': 'for a lost laptop; ann keeps her roles' },
    effects: { changesDir: true, endsAccess: true },
  }),
  'user passwd': defineCommand({
    summary: 'replace the password of a user, and test the new one',
    arguments: { '<name>': 'user name' },
    options: {
      '--password-stdin': 'read the password from the first line of stdin; by default it is generated',
      ...restartOptions,
      ...jsonOption,
    },
    examples: {
      'quorate user passwd patroni': 'writes it to the client kit; for a user without one, prints it once',
      'quorate user passwd patroni --password-stdin': 'at a terminal, asks for it',
    },
    effects: { changesDir: true, isUrgent: true, endsAccess: true },
  }),
  'user list': defineCommand({
    summary: 'list the users with their roles, and when their certificates expire',
    options: {
      '--expiring [days]': 'only users whose certificate expires within this many days; by default 30',
      ...jsonOption,
    },
    examples: { 'quorate user list --json | jq .users': 'for programs' },
  }),
  'user show': defineCommand({
    summary: 'show roles, permissions and credentials of a user, and whether the store matches the plan',
    arguments: { '<name>': 'user name' },
    options: jsonOption,
    examples: { 'quorate user show ann': 'what ann can do, and everything that ann can authenticate with' },
  }),
  'user renew': defineCommand({
    summary: 'renew the certificate of a user, for the same key unless that is revoked',
    arguments: { '<name>': 'user name' },
    options: {
      '--request <file>': 'a new signing request, which proves that the user still has the key',
      '--days <n>': "validity; by default the plan's certDays",
      '--watch': 'for a kit from the portal, in the folder NAME: renew it whenever it is due',
      '--reload <command>': 'for a kit from the portal: command to run after each renewal, including this one',
      '--portal <address>': 'for a kit from the portal: new address of the portal',
    },
    examples: {
      'quorate user renew ann': 'then send DIR/users/ann/ann.crt to the user',
      'quorate user renew ~/ann --watch': 'for a kit from quorate join; without --watch it is renewed once',
      'quorate user renew ann --request ann.csr': 'after the user ran quorate user request ann --key ann.key',
    },
    effects: { skipsRootKit: true },
  }),
  'user request': defineCommand({
    summary: 'on the machine of the user: create a key and a certificate signing request, or request another role',
    arguments: { '<name>': 'your user name; with --role, the folder of your kit from the portal' },
    options: {
      '--out <folder>': 'folder for NAME.key and NAME.csr; by default this folder',
      '--key-type <type>': 'type of the key; by default ecdsa-p384',
      '--key <file>': 'use this existing key, to renew its certificate',
      '--role <roles...>': 'request this role at the portal, as the user of the kit',
      '--reason <text>': 'what you need the role for',
      ...expiryOptions,
      ...jsonOption,
    },
    examples: {
      'quorate user request ann': 'writes ann.key, which you keep, and ann.csr, which you send to the administrator',
      'quorate user request ann --key ann.key':
        'before the certificate expires; the administrator runs quorate user renew',
      "quorate user request ~/ann --role ops --until 8h --reason 'on call'": 'an administrator has to approve it',
    },
    effects: { skipsRootKit: true },
  }),
  'user approve': defineCommand({
    summary: 'approve a pending access request or key from the portal, or a certificate signing request',
    arguments: { '<file>': 'the user with a pending request, or the certificate signing request, NAME.csr' },
    options: {
      '--role <roles...>': 'roles of the user, from the plan; for an access request, by default the requested one',
      ...newRoleOptions,
      ...expiryOptions,
      '--before-auth': 'issue the certificate although auth is not enabled yet; it has all permissions until then',
      '--fingerprint <words>': 'approve only the key with this fingerprint, without asking',
      '-y, --yes': 'do not ask',
      ...jsonOption,
    },
    examples: {
      'quorate user approve ann --until 30d': 'answers an access request; quorate access requests lists them',
      'quorate user approve ann.csr --role app-writer': 'adds ann to the plan and the store, writes DIR/users/ann',
      "quorate user approve ann.csr --role app-writer --fingerprint '2721 04de 7eb3 5fb4 68ad'": 'in a script',
    },
    effects: { changesDir: true },
  }),
  'user reject': defineCommand({
    summary: 'reject a pending access request or key from the portal',
    arguments: { '<name>': 'user name' },
    options: { '--reason <text>': 'shown to the user, and kept in the history' },
    examples: { "quorate user reject ann --reason 'ask for app-reader'": 'ann can ask again' },
    effects: { changesDir: true, isUrgent: true },
  }),
  'user kit': defineCommand({
    summary: 'set up a client kit on the machine of the user, and test the connection and its permissions',
    arguments: { '[kit]': 'folder of the kit, or an encrypted NAME.kit; by default this folder' },
    options: {
      '--key <file>': 'your key from user request; it is copied into the kit',
      '--identity <file>': 'your age key, for a kit from apply --kits',
      '--out <folder>': 'folder to unpack the kit to; by default ./CLUSTER-NAME-ID, in scripts ./NAME',
      '--passphrase-fd <n>': 'read the passphrase of a packed kit from this file descriptor',
      '--passphrase-env <name>': 'read it from this environment variable',
      ...jsonOption,
    },
    examples: {
      'quorate user kit ann --key ann.key': 'exit code 1 if a test fails',
      'quorate user kit ann.kit': 'asks for the passphrase',
      'quorate user kit ann.kit --identity key.txt': 'a kit that is encrypted to your age key',
    },
  }),
};
