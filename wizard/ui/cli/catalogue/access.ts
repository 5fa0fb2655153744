import { connectionOptions, defineCommand, jsonOption, restartOptions } from '../command.ts';

// The commands of the group `access`, in the order of its --help.

const fileOption = {
  '--file <file>': "a plan, or a file with its access: section only; by default DIR's plan",
};
const pruneOption = { '--prune': 'delete users and roles that the file does not contain; never root' };

export const accessCommands = {
  'access plan': defineCommand({
    summary: 'show how users, roles and permissions of a cluster differ from the plan; exit code 2 if they do',
    options: { ...fileOption, ...pruneOption, ...connectionOptions, ...jsonOption },
    examples: {
      'quorate access plan': "DIR's plan and cluster",
      'quorate access plan --file access.yaml --endpoints https://db1:2379 --cacert ca.crt --cert root.crt --key root.key':
        'any etcd',
    },
  }),
  'access apply': defineCommand({
    summary: 'apply users, roles and permissions of the plan to a cluster',
    options: {
      ...fileOption,
      ...pruneOption,
      ...restartOptions,
      '-y, --yes': 'do not ask before removing users who were deleted from the plan, or restarting members',
      '--passwords <file>': 'write generated passwords to this new file (0600), not to the screen',
      ...connectionOptions,
      ...jsonOption,
    },
    examples: {
      'quorate access apply': 'applies what quorate access plan shows; safe to repeat',
      'quorate access apply --prune --passwords new.txt': 'also deletes users and roles that the plan does not contain',
    },
    effects: ({ endpoints, file }) => ({
      changesDir: (endpoints ?? file) === undefined,
      changesCluster: endpoints === undefined,
      applies: 'part',
      endsAccess: endpoints === undefined,
    }),
  }),
  'access export': defineCommand({
    summary: 'print users, roles and permissions of a cluster as YAML, for access plan and apply',
    options: { ...connectionOptions, ...jsonOption },
    examples: {
      'quorate access export --endpoints http://127.0.0.1:2379 > access.yaml': 'start from an existing cluster',
    },
  }),
  'access explain': defineCommand({
    summary: 'show which role lets a user read or write a key, or what is missing',
    arguments: { '<who>': 'a user of the store', '<what>': 'a key, or a prefix with --prefix' },
    options: { '--prefix': 'check all keys with this prefix', ...connectionOptions, ...jsonOption },
    examples: { 'quorate access explain app /app/x': 'exit code 1 if the user can neither read nor write it' },
  }),
  'access denied': defineCommand({
    summary: 'show the requests that members have rejected lately, with user and keys; for the included store',
    options: { '--user <name>': 'only those of this user', ...jsonOption },
    examples: { 'quorate access denied': 'shows which key prefix an application needs permission for' },
  }),
  'access requests': defineCommand({
    summary: 'list the access requests and keys that wait for approval',
    options: jsonOption,
    examples: { 'quorate access requests': 'then quorate user approve NAME, or quorate user reject NAME' },
  }),
  'access history': defineCommand({
    summary: 'show who had which role when, and who granted it',
    options: {
      '--user <name>': 'only this user, also a removed one',
      '--at <date>': 'only this day in UTC (2030-01-31), this time with its zone, or now',
      '--key <key>': 'who could read or write this key',
      '--events': 'list all events instead, with permissions, revocations, invitations, requests and devices',
      '--csv': 'print the result as CSV',
      ...jsonOption,
    },
    examples: {
      'quorate access history --at 2030-01-31': 'who had access on that day',
      'quorate access history --key /pay/rates --at 2030-01-31': 'who could read or write that key on that day',
      'quorate access history --csv > access.csv': 'for an audit',
    },
  }),
  'access matrix': defineCommand({
    summary: 'print which users can read and write which keys',
    options: { '--html <file>': 'write an HTML page without external resources', ...connectionOptions, ...jsonOption },
    examples: { 'quorate access matrix --html access.html': 'for a review' },
  }),
};
