import { defineCommand, expiryOptions, jsonOption, newRoleOptions, restartOptions } from '../command.ts';

// The commands for self-service access, in the order of --help.

export const portalCommands = {
  invite: defineCommand({
    summary: 'create an invitation link with which a user generates a key and gets a certificate',
    arguments: { '[name]': 'user name' },
    options: {
      '--role <roles...>': 'roles of the user, from the plan; root may do everything',
      ...newRoleOptions,
      ...expiryOptions,
      '--for <time>': 'how long the link can be used, such as 2h or 3d; by default 24h',
      '--approve': 'require approval of the key before issuing a certificate: quorate user approve NAME',
      '--from <file>':
        'invite the users of a CSV file with the columns name, role and until, and print their links as CSV',
      '--withdraw': 'withdraw the invitation instead',
      ...jsonOption,
    },
    examples: {
      'quorate invite ann --role app-writer':
        'prints a link and a code for ann; at a terminal, offers to start the portal',
      'quorate invite kim --read /shop/': 'if kim has not joined yet, this replaces the earlier link and its access',
      'quorate invite ann': 'for another machine of ann, or after her certificate has expired; replaces an unused link',
      'quorate invite --from people.csv > links.csv':
        'reads a CSV export from a spreadsheet; --role and --until fill empty cells',
    },
    effects: ({ withdraw }) => ({ changesDir: true, changesCluster: true, isUrgent: withdraw === true }),
  }),
  portal: defineCommand({
    summary: 'run the web page where users get and renew their certificates',
    options: {
      '--host <name>': 'the name or address in links, which is kept in the plan; by default that of the first member',
      '-d, --detach': 'run it in the background, until quorate down',
      '--prepare': 'only create its files, and print their folder',
      '--folder <folder>': "run from a copy of DIR's folder portal, on another machine",
    },
    examples: { 'quorate portal': 'runs until Ctrl-C; its port is 8443, or the one in the plan' },
  }),
  'portal admin': defineCommand({
    summary: 'print a link to the page with users, requests, devices, roles and history',
    options: jsonOption,
    examples: { 'quorate portal admin': 'the link signs in one browser, for an hour' },
    effects: { changesCluster: true },
  }),
  'portal check': defineCommand({
    summary: 'test the single sign-on (SSO) settings: sign in, and print the claims and the resulting roles',
    options: jsonOption,
    examples: {
      'quorate portal check': 'changes nothing, and needs no running portal; exit code 1 if you would get no role',
    },
  }),
  join: defineCommand({
    summary: 'get access on your own machine: by an invitation, single sign-on, or the token of a CI job',
    arguments: { '<link>': "the link that you were sent, or the portal's address, including the part after #" },
    options: {
      '--out <folder>':
        'folder for your key and certificate; by default ./CLUSTER-NAME-ID, in scripts ./NAME. Your earlier kit there is replaced',
      '--device <name>': 'the name of this machine for the administrator; by default its host name',
      '--code-env <name>': 'read the code from this environment variable, instead of asking',
      '--code-fd <n>': 'read it from this file descriptor',
      '--token-env <name>': "read a CI job's OIDC token from this environment variable",
      '--token-fd <n>': 'read it from this file descriptor',
      ...jsonOption,
    },
    examples: {
      "quorate join 'https://db1:8443/join/Zk3…#9fQ…'": 'asks for the code; put the link in quotes',
      "quorate join 'https://db1:8443/#9fQ…'": "single sign-on; the portal's page shows the address",
      "quorate join 'https://db1:8443/#9fQ…' --token-env ID_TOKEN": 'in a job that portal.jobs in the plan describes',
    },
    effects: { skipsRootKit: true },
  }),
  'device list': defineCommand({
    summary: 'list the devices that have a certificate from the portal, and when each was last renewed',
    options: { '--user <name>': 'only those of this user', ...jsonOption },
    examples: { 'quorate device list --user ann': 'to find a lost laptop' },
  }),
  'device revoke': defineCommand({
    summary: "revoke every certificate of one device; the user's other devices keep working",
    arguments: { '<device>': 'device ID, ID prefix, device name, or a user who has one device' },
    options: {
      '--user <name>': 'its user, if several devices have that name',
      '--reason <text>': 'for the history',
      ...restartOptions,
      ...jsonOption,
    },
    examples: { "quorate device revoke 272104de --reason 'left on a train'": 'its key never gets a certificate again' },
    effects: { changesDir: true, isUrgent: true, endsAccess: true },
  }),
};
