import type { Effects } from '../../../operations/steps/context.ts';
import { defineCommand, jsonOption, releaseOptions, restartOptions } from '../command.ts';
import type { OptionValues } from '../option-types.ts';

// The commands that compare the cluster with the plan, and apply it.

const jobOptions = {
  '--plan <file>': 'for a pipeline: use this plan, with a temporary DIR that is pulled from the hosts',
  '--identity <file>': "with --plan: an admin's age key, with the cluster's fingerprint in a comment",
};

export const planEffects: Effects = { skipsRootKit: true };
export const applyEffects: Effects = {
  changesDir: true,
  applies: 'plan',
  endsAccess: true,
  listsInstallers: true,
  needsUpload: true,
};

export const isJob = ({ plan, identity }: OptionValues<keyof typeof jobOptions>): boolean =>
  (plan ?? identity) !== undefined;

export const applyCommands = {
  plan: defineCommand({
    summary:
      'show what apply would change, without changing it; exit code 2 if there are changes, 1 if the plan is refused',
    options: {
      '--live': 'in scripts: a new or stopped cluster also counts as a change',
      '--no-restart': 'on etcd: do not list connections that may be open since a revocation',
      '--offline': 'compare only the files in DIR',
      '--base <file>': 'for a review: compare the plan with this earlier one, without keys or a cluster',
      ...jobOptions,
      ...releaseOptions,
      ...jsonOption,
    },
    examples: {
      'quorate plan': 'after an edit of DIR/quorate.yaml',
      'git show origin/main:quorate/quorate.yaml | quorate plan --base /dev/stdin': 'what a branch changes',
      'quorate plan --json | jq .changes': 'machine-readable output',
    },
    effects: planEffects,
  }),
  apply: defineCommand({
    summary: 'make the cluster match DIR/quorate.yaml: files, members, settings, users and roles',
    options: {
      '--set <path=value...>': 'change a field of the plan, as with init; repeatable. Implies --live',
      '--listen <address>':
        'let other machines reach the members on this machine, and a portal, at this address. Implies --live',
      '--san <names...>': "add DNS names or IPs to the members' certificates. Implies --live",
      '--live':
        'in scripts: also install or start a new or stopped cluster on servers, instead of only writing its files',
      ...restartOptions,
      '-y, --yes': 'do not ask, even for a CA passphrase',
      ...releaseOptions,
      '--allow-downgrade': 'also switch to an older version, as after reverting an upgrade',
      ...jobOptions,
      '--kits <folder>': 'write the kits of the users who have a recipient to this folder, encrypted to them',
      ...jsonOption,
    },
    examples: {
      'quorate apply': 'at a terminal: lists the changes, asks, and makes them; safe to repeat',
      'quorate apply --yes': 'the same without questions; exit code 2 if something is left to you',
      'quorate apply --set quota-backend-bytes=8G': 'edits the plan, and applies it',
      'quorate apply --plan quorate/quorate.yaml --identity key.txt --yes': 'in a pipeline; it leaves no key behind',
    },
    // A job runs these steps itself, in its temporary DIR.
    effects: (given) => (isJob(given) ? planEffects : applyEffects),
  }),
};
