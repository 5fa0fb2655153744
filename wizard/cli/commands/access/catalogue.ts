import { type CommandCatalogue, connectionOptions, type HelpTexts, jsonOption } from '../command.js';

// The commands of the group `access`, in the order of its --help.

const fileOption: HelpTexts = {
  '--file <file>': "a plan, or a file with its access: section only; by default DIR's plan",
};
const pruneOption: HelpTexts = { '--prune': 'delete users and roles that the file does not contain; never root' };

export const accessCommands: CommandCatalogue = {
  'access plan': {
    summary: 'show how users, roles and permissions of a cluster differ from the plan; exit code 2 if they do',
    options: { ...fileOption, ...pruneOption, ...connectionOptions, ...jsonOption },
    examples: {
      'quorate access plan': "DIR's plan and cluster",
      'quorate access plan --file access.yaml --endpoints https://db1:2379 --cacert ca.crt --cert root.crt --key root.key':
        'any etcd',
    },
    load: async () => (await import('./plan.js')).accessPlanCommand,
  },
  'access apply': {
    summary: 'apply users, roles and permissions of the plan to a cluster',
    options: {
      ...fileOption,
      ...pruneOption,
      '--passwords <file>': 'write generated passwords to this new file (0600), not to the screen',
      ...connectionOptions,
      ...jsonOption,
    },
    examples: {
      'quorate access apply': 'applies what quorate access plan shows; safe to repeat',
      'quorate access apply --prune --passwords new.txt': 'also deletes users and roles that the plan does not contain',
    },
    changesCluster: ({ endpoints }) => endpoints === undefined,
    load: async () => (await import('./plan.js')).accessApplyCommand,
  },
  'access export': {
    summary: 'print users, roles and permissions of a cluster as YAML, for access plan and apply',
    options: { ...connectionOptions, ...jsonOption },
    examples: {
      'quorate access export --endpoints http://127.0.0.1:2379 > access.yaml': 'start from an existing cluster',
    },
    load: async () => (await import('./look.js')).exportAccess,
  },
  'access explain': {
    summary: 'show which role lets a user read or write a key, or what is missing',
    arguments: { '<who>': 'a user of the store', '<what>': 'a key, or a prefix with --prefix' },
    options: { '--prefix': 'check all keys with this prefix', ...connectionOptions, ...jsonOption },
    examples: { 'quorate access explain app /app/x': 'exit code 1 if the user can neither read nor write it' },
    load: async () => (await import('./look.js')).accessExplainCommand,
  },
  'access denied': {
    summary: 'show the requests that members have rejected lately, with user and keys; for the included store',
    options: { '--user <name>': 'only those of this user', ...jsonOption },
    examples: { 'quorate access denied': 'shows which key prefix an application needs permission for' },
    load: async () => (await import('./denied.js')).accessDeniedCommand,
  },
  'access requests': {
    summary: 'list the access requests and keys that wait for approval',
    options: jsonOption,
    examples: { 'quorate access requests': 'then quorate user approve NAME, or quorate user reject NAME' },
    load: async () => (await import('../portal/decisions.js')).listAccessRequests,
  },
  'access history': {
    summary: 'show who had which role when, and who granted it',
    options: {
      '--user <name>': 'only this user, also a removed one',
      '--at <date>': 'only this day in UTC (2030-01-31), or this time with its zone',
      '--events': 'list all events instead, with invitations, requests and devices',
      '--csv': 'print the result as CSV',
      ...jsonOption,
    },
    examples: {
      'quorate access history --at 2030-01-31': 'who had access on that day',
      'quorate access history --csv > access.csv': 'for an audit',
    },
    load: async () => (await import('./history.js')).accessHistoryCommand,
  },
  'access matrix': {
    summary: 'print which users can read and write which keys',
    options: { '--html <file>': 'write an HTML page without external resources', ...connectionOptions, ...jsonOption },
    examples: { 'quorate access matrix --html access.html': 'for a review' },
    load: async () => (await import('./look.js')).accessMatrixCommand,
  },
};
