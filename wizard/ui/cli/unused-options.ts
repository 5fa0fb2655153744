// Refuses an option that its command would ignore because of the other options. A check that also needs DIR or a file
// is in the command. An option that only permits something, such as --yes or --force, is always accepted.

import type { Finding } from '../../util/errors/finding.ts';
import { usageErrorFromFindings } from '../../util/errors/usage.ts';
import type { CommandName, Options } from './catalogue/options.ts';
import type { ParsedCommand } from './command.ts';

/** Options and arguments have the names under which the command reads them. */
type Rule<Name> =
  | { readonly options: readonly Name[]; readonly ignoredWith: Name }
  | { readonly options: readonly Name[]; readonly needOneOf: readonly Name[] };

const optionRules: { readonly [Name in CommandName]?: readonly Rule<keyof Options<Name>>[] } = {
  status: [{ options: ['json'], ignoredWith: 'html' }],
  'access matrix': [{ options: ['json'], ignoredWith: 'html' }],
  deploy: [
    { options: ['data'], needOneOf: ['remove'] },
    { options: ['script', 'restart', 'restore', 'etcd', 'program', 'node', 'keepAccess'], ignoredWith: 'remove' },
    { options: ['restart', 'restore'], ignoredWith: 'script' },
  ],
  'cert show': [{ options: ['pem'], ignoredWith: 'json' }],
  'cert renew': [{ options: ['all', 'days', 'newKey', 'dryRun'], ignoredWith: 'check' }],
  'cert rotate-ca': [{ options: ['cert', 'finish', 'newKeys'], ignoredWith: 'status' }],
  'cert verify': [
    { options: ['cert'], needOneOf: ['endpoint', 'live'] },
    { options: ['key'], needOneOf: ['paths', 'cert'] },
    { options: ['ca', 'crl'], needOneOf: ['paths', 'endpoint', 'live'] },
  ],
  invite: [{ options: ['for', 'approve'], ignoredWith: 'withdraw' }],
  portal: [
    { options: ['host'], ignoredWith: 'folder' },
    { options: ['folder'], ignoredWith: 'prepare' },
  ],
  join: [
    { options: ['device', 'codeEnv', 'codeFd'], ignoredWith: 'tokenEnv' },
    { options: ['device', 'codeEnv', 'codeFd'], ignoredWith: 'tokenFd' },
  ],
  'kv get': [
    { options: ['printValueOnly'], ignoredWith: 'json' },
    { options: ['printValueOnly'], ignoredWith: 'keysOnly' },
  ],
  'snapshot restore': [
    {
      options: ['walDir', 'name', 'initialCluster', 'initialClusterToken', 'initialAdvertisePeerUrls'],
      needOneOf: ['dataDir'],
    },
  ],
};

/**
 * @param given - the command's options and arguments
 * @throws {@link WizardError} `usage`, which names all such options
 */
export function refuseUnusedOptions(command: ParsedCommand, given: Readonly<Record<string, unknown>>): void {
  const rules: readonly Rule<string>[] = optionRules[command.name as CommandName] ?? [];
  const isGiven = (name: string): boolean => [given[name] ?? []].flat().length > 0;
  const spell = (name: string): string =>
    `[${name}...]` in (command.arguments ?? {}) ? name : `--${name.replace(/[A-Z]/g, '-$&').toLowerCase()}`;
  const findings = rules.flatMap((rule) =>
    rule.options.filter(isGiven).flatMap((name): Finding[] => {
      const flag = spell(name);
      if ('ignoredWith' in rule)
        return isGiven(rule.ignoredWith)
          ? [{ what: `${flag} has no effect with ${spell(rule.ignoredWith)}`, hint: 'omit one of them' }]
          : [];
      const needed = rule.needOneOf.map(spell).join(' or ');
      return rule.needOneOf.some(isGiven)
        ? []
        : [{ what: `${flag} has no effect without ${needed}`, hint: `omit it, or add ${needed}` }];
    }),
  );
  if (findings.length > 0) throw usageErrorFromFindings(findings);
}
