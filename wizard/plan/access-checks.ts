import { looksLikeHost } from '#pki';
import {
  errorFinding,
  formatPlanPath,
  type PlanFinding,
  type PlanPath,
  warningFinding,
} from '../util/errors/finding.ts';
import { command } from '../util/errors/hints.ts';
import { quoteValue } from '../util/format.ts';
import { didYouMean } from '../util/nearest.ts';
import { isGatewayUser } from './applications.ts';
import { confusableSkeleton } from './look-alikes.ts';
import { checkDuplicateNames } from './member-checks.ts';
import type { PlanCheck, PlanParts } from './parts.ts';
import { rootUserAndRole } from './plan.ts';
import { rolePresets } from './presets.ts';

// Checks that involve several users or roles, or several settings of the CA.

export const authorityChecks: readonly PlanCheck[] = [lifetimes, rootName, tokenKeys, kubernetesGroup];

/** The checks of users and roles. They apply to plans, and to the files of `access apply`. */
export const accessChecks: readonly PlanCheck[] = [
  ({ roles }) => checkDuplicateNames(roles, false),
  literalCharacters,
  unknownRoles,
  repeatedRoles,
  rootKeepsRoot,
  usersWithoutRoles,
  expiringRoles,
];

/** The checks of users that apply only to plans, because their users get certificates. */
export const userChecks: readonly PlanCheck[] = [
  lookAlikeUsers,
  usersNamedAsMembers,
  usersLikeHosts,
  keysElsewhere,
  passwordsNeeded,
  applicationKits,
  applicationPrefixes,
];

/**
 * The most role names that a hint lists. It also limits how many unknown names get a suggestion, because each needs a
 * comparison with every role.
 */
const maxRoles = 20;

/** Every list of roles in the plan: each user's, and those that the portal grants. */
const givenRoles = ({ users, portalRoles }: PlanParts): PlanParts['portalRoles'] => [
  ...users.map(({ path, value }) => ({ path: [...path, 'roles'], value: value.roles })),
  ...portalRoles,
];

function unknownRoles(parts: PlanParts): PlanFinding[] {
  const { roleNames } = parts;
  const known = new Set([...roleNames, rootUserAndRole]);
  const hints = new Map<string, string>();
  const hintFor = (role: string): string | undefined => {
    if (!hints.has(role) && hints.size < maxRoles) hints.set(role, roleHint(role, [...known]));
    return hints.get(role);
  };
  return givenRoles(parts).flatMap(({ path, value }) =>
    value.flatMap((role, index) => {
      if (known.has(role)) return [];
      const hint = hintFor(role);
      const what = `unknown role ${quoteValue(role)}`;
      return [errorFinding([...path, index], what, hint)];
    }),
  );
}

function roleHint(role: string, known: readonly string[]): string {
  const more = known.length > maxRoles ? ` and ${known.length - maxRoles} more` : '';
  const creation = Object.hasOwn(rolePresets, role)
    ? `${command('role add', role, '--preset', role)} creates this one`
    : `${command('role add NAME')} creates another one`;
  return didYouMean(role, known) ?? `roles of the plan: ${known.slice(0, maxRoles).join(', ')}${more}; ${creation}`;
}

function repeatedRoles(parts: PlanParts): PlanFinding[] {
  return givenRoles(parts).flatMap(({ path, value }) =>
    value.flatMap((role, index) =>
      value.indexOf(role) === index ? [] : [errorFinding([...path, index], `${role} is listed twice`)],
    ),
  );
}

/** Reports `*`, which is not a wildcard in etcd, and typographic quotes, which are not quotes in YAML. */
function literalCharacters({ roles }: PlanParts): PlanFinding[] {
  return roles.flatMap(({ path, value }) =>
    value.permissions.flatMap((permission, index) => {
      const [field, text] =
        'prefix' in permission ? (['prefix', permission.prefix] as const) : (['key', permission.key] as const);
      const at = [...path, 'permissions', index, field];
      if (/^[“”„‘’«»]/.test(text))
        return [
          warningFinding(
            at,
            `the typographic quotes in ${quoteValue(text)} are a part of the ${field}`,
            'write " instead',
          ),
        ];
      const begin = text.split('*')[0] ?? '';
      if (begin === text) return [];
      const what = `${quoteValue(text)} matches a literal *: etcd has no wildcards`;
      const hint = `to match all keys with this prefix, write prefix: ${begin || '""'}`;
      return [warningFinding(at, what, hint)];
    }),
  );
}

/** etcd enables auth only if the user root has the role root. */
function rootKeepsRoot({ users }: PlanParts): PlanFinding[] {
  return users
    .filter(({ value }) => value.name === rootUserAndRole && !value.roles.includes(rootUserAndRole))
    .map(({ path }) => errorFinding([...path, 'roles'], 'the user root needs the role root', 'roles: [root]'));
}

function expiringRoles({ users }: PlanParts): PlanFinding[] {
  return users.flatMap(({ path, value: { name, roles, until = {} } }) =>
    Object.keys(until).flatMap((role) => {
      const at = [...path, 'until', role];
      if (name === rootUserAndRole && role === rootUserAndRole)
        return [errorFinding(at, 'the user root needs the role root at all times')];
      return roles.includes(role) ? [] : [errorFinding(at, `${name} does not have this role`, 'add it to roles')];
    }),
  );
}

/** Refuses names that look like another user's or like root. */
function lookAlikeUsers({ users }: PlanParts): PlanFinding[] {
  const first = new Map<string, { readonly path: PlanPath; readonly name: string }>();
  return users.flatMap(({ path, value }) => {
    const key = confusableSkeleton(value.name);
    const earlier = first.get(key);
    const name = quoteValue(value.name);
    if (earlier !== undefined) {
      const same = earlier.name.toLowerCase() === value.name.toLowerCase();
      const what = `${name} ${same ? 'is already' : 'looks like'} the name of ${formatPlanPath(earlier.path)}`;
      return [errorFinding([...path, 'name'], what)];
    }
    first.set(key, { path, name: value.name });
    if (key !== rootUserAndRole || value.name === rootUserAndRole) return [];
    const what = `${name} looks like root`;
    return [errorFinding([...path, 'name'], what, 'choose another name')];
  });
}

/**
 * The common name of a certificate is the user name, so a member's certificate would authenticate as the user with its
 * name.
 */
function usersNamedAsMembers({ users, members }: PlanParts): PlanFinding[] {
  const names = new Set(members.map(({ value }) => confusableSkeleton(value.name)));
  return users
    .filter(({ value }) => names.has(confusableSkeleton(value.name)))
    .map(({ path, value }) =>
      errorFinding(
        [...path, 'name'],
        `${value.name} is also the name of a member, whose certificate would sign in as this user`,
        'rename one of them',
      ),
    );
}

/** Checks the users whose keys are not in DIR. Root can't be one of them, and some fields have no effect for them. */
function keysElsewhere({ users }: PlanParts): PlanFinding[] {
  return users
    .filter(({ value }) => value.key !== undefined)
    .flatMap(({ path, value }) => [
      ...(value.name === rootUserAndRole
        ? [errorFinding([...path, 'key'], 'not possible for root: quorate signs in with this key')]
        : []),
      ...(value.longLived === true && value.key !== 'elsewhere'
        ? [errorFinding([...path, 'longLived'], `has no effect with key: ${value.key}`)]
        : []),
      ...(value.password && value.key === 'existing'
        ? [errorFinding([...path, 'password'], 'needs a client kit, which a user with key: existing does not have')]
        : []),
      ...(value.recipient !== undefined && value.key !== 'elsewhere'
        ? [errorFinding([...path, 'recipient'], `has no effect with key: ${value.key}, because DIR has no kit`)]
        : []),
      ...(value.keyType === undefined
        ? []
        : [errorFinding([...path, 'keyType'], `has no effect with key: ${value.key}`)]),
    ]);
}

function passwordsNeeded({ users }: PlanParts): PlanFinding[] {
  return users
    .filter(({ value }) => value.needsPassword === true && !value.password)
    .map(({ path }) => errorFinding([...path, 'needsPassword'], 'needs password: true'));
}

function applicationKits({ users }: PlanParts): PlanFinding[] {
  return users.flatMap(({ path, value }) => {
    const at = [...path, 'application'];
    if (value.application !== undefined && value.key !== undefined)
      return [errorFinding(at, `an application's kit needs its key, which is not possible with key: ${value.key}`)];
    return isGatewayUser(value) && !value.password ? [errorFinding(at, 'needs password: true')] : [];
  });
}

function applicationPrefixes({ users }: PlanParts): PlanFinding[] {
  return users.flatMap(({ path, value: { application, prefix } }) => {
    const at = [...path, 'prefix'];
    if (prefix === undefined) return [];
    if (/^$|\p{Cc}/u.test(prefix)) return [errorFinding(at, 'must not be empty or contain control characters')];
    if (application === undefined || application === 'http')
      return [warningFinding(at, 'has no effect unless application is kubernetes, patroni, coredns or traefik')];
    return application === 'traefik' && /^\/+$/.test(prefix)
      ? [errorFinding(at, "Traefik's root key needs a name")]
      : [];
  });
}

function usersWithoutRoles({ users }: PlanParts): PlanFinding[] {
  return users
    .filter(({ value }) => value.roles.length === 0 && value.name !== rootUserAndRole)
    .map(({ path, value }) => ({
      ...warningFinding(path, `${value.name} has no role and can neither read nor write`),
      isMinor: true,
    }));
}

function lifetimes({ pki }: PlanParts): PlanFinding[] {
  if (pki === undefined) return [];
  const { certDays, caDays, intermediateDays } = pki;
  const hint = "a certificate can't be valid longer than its CA";
  const findings: PlanFinding[] = [];
  if (certDays > (intermediateDays ?? caDays)) {
    const what = `${certDays} days is longer than the ${intermediateDays ?? caDays} days of the CA`;
    findings.push(errorFinding(['pki', 'certDays'], what, hint));
  }
  if (intermediateDays === undefined) return findings;
  const at = ['pki', 'intermediateDays'];
  if (intermediateDays > caDays) {
    findings.push(errorFinding(at, `${intermediateDays} days is longer than the ${caDays} days of the root CA`, hint));
  }
  if (pki.authority !== 'intermediate') {
    findings.push(
      errorFinding(at, 'needs pki.authority: intermediate', 'set pki.authority to intermediate, or remove this'),
    );
  }
  return findings;
}

/** A common name has at most 64 characters, and that of the root CA is `NAME root CA`. */
const maxRootedNameLength = 56;

function rootName({ clusterName, pki }: PlanParts): PlanFinding[] {
  if (clusterName === undefined || pki === undefined || pki.authority !== 'intermediate') return [];
  if (clusterName.length <= maxRootedNameLength) return [];
  const what = `with pki.authority: intermediate a cluster name has at most ${maxRootedNameLength} characters, this one has ${clusterName.length}`;
  return [errorFinding(['cluster', 'name'], what, 'shorten it, or set pki.authority to root')];
}

/** Refuses settings that don't work with a key on a token. */
function tokenKeys({ pki }: PlanParts): PlanFinding[] {
  if (pki?.key === undefined) return [];
  const findings: PlanFinding[] = [];
  const at = ['pki', 'key'];
  if (pki.keyType === 'ed25519') {
    findings.push(errorFinding(at, "can't be combined with keyType: ed25519", 'use ecdsa-p384 or rsa-3072'));
  }
  if (pki.authority === 'intermediate') {
    const hint = 'use pki.authority: root or offline-root';
    findings.push(
      errorFinding(at, "can't be combined with authority: intermediate, whose root key is in a file", hint),
    );
  }
  return findings;
}

/** If a certificate has no DNS names, OpenSSL applies name constraints to a common name that looks like a host name. */
function usersLikeHosts({ pki, users }: PlanParts): PlanFinding[] {
  if (pki === undefined || (pki.nameConstraints ?? false) === false) return [];
  return users
    .filter(({ value }) => looksLikeHost(value.name))
    .map(({ path, value }) => {
      const what = `${quoteValue(value.name)} looks like a host name, which pki.nameConstraints does not allow`;
      return errorFinding([...path, 'name'], what, 'use a name without dots, or remove pki.nameConstraints');
    });
}

/** Kubernetes reads a certificate's organization as a group, and reserves `system:` for its privileged ones. */
function kubernetesGroup({ pki }: PlanParts): PlanFinding[] {
  if (pki?.organization?.startsWith('system:') !== true) return [];
  const what = `a Kubernetes API server that trusts this CA puts the holders of its certificates in the group ${pki.organization}`;
  return [warningFinding(['pki', 'organization'], what, 'use the name of your company or team')];
}
