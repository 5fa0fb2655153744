import {
  checkName,
  type KeyType,
  keyTypes,
  maxLeafDays,
  type Profile,
  type ProfileChoice,
  peerName,
  resolveProfile,
} from '#pki';
import { implicitAltNames, memberAltNames } from '../artifacts/members.ts';
import { findUser, hasCluster, type Plan } from '../plan/plan.ts';
import { findProfile, profileNames } from '../plan/profiles.ts';
import { isLongLivedProfile, type PlannedValidity, untilCaExpires } from '../plan/validity.ts';
import type { Finding } from '../util/errors/finding.ts';
import { unknownChoiceFinding, usageErrorFromFindings, validateNumberFlag } from '../util/errors/usage.ts';
import type { AdHocIssueRequest } from './issue-one.ts';
import { type CertificateHolder, checkHolderName } from './issue-one.ts';
import { parseAltNames, toSafeFileName } from './typed-names.ts';

/** The unvalidated arguments of `cert issue`. */
export interface IssueArguments {
  readonly profile: string;
  readonly name?: string | undefined;
  /** Additional DNS names and addresses. */
  readonly names?: readonly string[];
  readonly days?: string | undefined;
  readonly keyType?: string | undefined;
  readonly organization?: string | undefined;
  /** Whether a certificate signing request supplies the key. */
  readonly hasKey?: boolean;
}

const help = 'quorate cert issue --help has examples';
/** RFC 5280 appendix A.1. Clients verify the alternative names, which may be longer. */
const maxCommonNameLength = 64;

/**
 * Validates the arguments against the plan and the profile.
 * @throws {@link WizardError} `usage` listing all problems
 */
export function parseIssueArguments(asked: IssueArguments, plan: Plan): AdHocIssueRequest {
  const found = findProfile(plan, asked.profile);
  const profile = found && resolveProfile(found.choice);
  const holder = profile === undefined ? 'none' : holderOf(profile);
  const allowsUris = profile?.nameKinds.includes('uri') === true;
  const typed = asked.name ?? profile?.commonNameDefault ?? '';
  const [name = '', ...more] = holder === 'user' ? [typed] : parseAltNames([typed], false);
  const names = [...more, ...parseAltNames(asked.names ?? [], allowsUris)];
  const mistakes = [
    found === undefined
      ? unknownChoiceFinding('profile', asked.profile, profileNames(plan))
      : checkHolderName(holder, name, plan),
    ...keyFindings(asked),
    validateNumberFlag('--days', asked.days, 1, profile?.daysMax ?? maxLeafDays),
    ...(found === undefined || found.choice === 'peer' ? [] : markFindings([name, ...names])),
  ];
  if (found === undefined || mistakes.some((mistake) => mistake !== undefined))
    throw usageErrorFromFindings(mistakes, help);
  return complete({ asked: { ...asked, names }, plan, found, name, holder });
}

const keyFindings = ({ keyType, hasKey }: IssueArguments): readonly (Finding | undefined)[] =>
  keyType === undefined
    ? []
    : [
        keyTypes.some((type) => type === keyType) ? undefined : unknownChoiceFinding('--key-type', keyType, keyTypes),
        hasKey === true ? keyIsGiven : undefined,
      ];

/** etcd members accept any certificate with a name in this domain as a peer. */
const markDomain = peerName.slice(peerName.indexOf('.'));

const markFindings = (names: readonly string[]): Finding[] =>
  names
    .filter((name) => {
      const verdict = checkName(name);
      return verdict.accepted && `.${verdict.name.value}`.endsWith(markDomain);
    })
    .map((name) => ({
      what: `the name ${name} is reserved for peer certificates`,
      hint: 'the profile peer adds it automatically',
    }));

interface Checked {
  readonly asked: IssueArguments;
  readonly plan: Plan;
  readonly found: { readonly choice: ProfileChoice; readonly keyType?: KeyType };
  readonly name: string;
  readonly holder: CertificateHolder;
}

function complete({ asked, plan, found, name, holder }: Checked): AdHocIssueRequest {
  const { choice } = found;
  const { names = [], days } = asked;
  const member = holder === 'member' ? plan.members.find((each) => each.name === name) : undefined;
  const user = holder === 'user' ? findUser(plan, name) : undefined;
  const isPlanned = member !== undefined && (choice === 'server' || choice === 'peer');
  const organization = asked.organization ?? (isPlanned ? plan.pki.organization : undefined);
  const own = isPlanned ? memberAltNames(plan, member, choice) : [];
  const keyType = keyTypes.find((type) => type === asked.keyType);
  // In `cert issue server lb --san lb.example.org`, a CA with name constraints could not sign the name lb.
  const isLabel =
    holder === 'member' && names.length > 0 && Boolean(plan.pki.nameConstraints) && !/[.:]|^localhost$/.test(name);
  return {
    profile: choice,
    commonName: holder === 'none' ? '' : name.slice(0, maxCommonNameLength),
    names: [...own, ...(holder !== 'user' && !isLabel && !isPlanned ? [name] : []), ...names],
    ...(isPlanned && { optionalNames: implicitAltNames(plan, member, choice).filter((each) => !names.includes(each)) }),
    ...(days === undefined ? defaultValidity(choice, plan) : { days: Number(days) }),
    keyType: keyType ?? found.keyType ?? member?.keyType ?? user?.keyType ?? plan.pki.keyType,
    fileName: holder === 'user' ? name : toSafeFileName(name),
    notes:
      holder === 'user' && user === undefined && choice !== 'metrics-client' && hasCluster(plan)
        ? [unknownUser(name)]
        : [],
    ...(organization === undefined ? {} : { organization }),
  };
}

/** Servers need a host name; the common name of a client is its user name; without one it belongs to neither. */
const holderOf = ({ commonName, extendedUsages }: Profile): CertificateHolder =>
  commonName === 'absent' ? 'none' : extendedUsages.includes('serverAuth') ? 'member' : 'user';

function defaultValidity(choice: ProfileChoice, plan: Plan): PlannedValidity {
  if (isLongLivedProfile(plan, choice)) return untilCaExpires;
  const { daysDefault, daysMax } = resolveProfile(choice);
  return { days: typeof choice === 'string' ? Math.min(plan.pki.certDays, daysMax) : daysDefault };
}

const unknownUser = (name: string): string =>
  `the plan has no user ${name}: with auth enabled, the store rejects this certificate until there is one`;

const keyIsGiven: Finding = { what: '--key-type and --csr exclude each other: the request contains a key' };
