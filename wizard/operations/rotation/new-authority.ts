import { createPublicKey } from 'node:crypto';
import { join } from 'node:path';
import {
  type AuthorityChain,
  authorityNotes,
  authorityPublicKey,
  authorityState,
  createAuthority,
  importAuthority,
  rootOf,
  validateAuthorityChain,
} from '#pki';
import { authorityArtifact } from '../../artifacts/desired.ts';
import type { AuthorityArtifact } from '../../artifacts/kinds/authority.ts';
import {
  type ConfirmWarnings,
  inheritedPassphrase,
  nextCaName,
  readSigningCa,
  requireOtherTokenKey,
  type SuppliedCa,
} from '../../certificates/ca.ts';
import {
  earlyExpiryWarnings,
  otherRootWarnings,
  refuseLeavingCompanyCa,
  requireSuccessor,
} from '../../certificates/ca-checks.ts';
import type { PassphraseSource } from '../../dir/authority.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { nextPkiFolder, requestedPkiFolder } from '../../dir/layout.ts';
import { moveWithinDir } from '../../dir/rotation-stage.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';

export interface NewAuthorityOptions {
  readonly plan: Plan;
  readonly dir: string;
  readonly dirState: DirState;
  readonly now: () => Date;
  readonly passphrases: PassphraseSource;
  /** The new CA. If it is absent, the CA from `cert ca-request` is used, or else a CA is created. */
  readonly supplied?: SuppliedCa | undefined;
  /** Confirms that a CA which Quorate creates replaces a company's CA. */
  readonly selfSigned?: boolean;
  /** Replace every key and password in DIR. Applies until the rotation is finished. */
  readonly newKeys: boolean;
  /** Called once before a rotation starts, even without warnings. Throw to abort. */
  readonly confirmWarnings: ConfirmWarnings;
}

/** Installs the new CA in DIR, and returns lines to print. */
export type InstallNextCa = () => Promise<readonly string[]>;

/**
 * Chooses and checks the new CA, without changing anything.
 * @returns A function that installs the CA.
 */
export async function prepareNextCa(options: NewAuthorityOptions): Promise<InstallNextCa> {
  const { plan, dir, dirState, supplied, confirmWarnings } = options;
  const existing = await readSigningCa(dir);
  if (supplied !== undefined) return prepareSupplied(options, supplied);
  const requested = await authorityState(join(dir, requestedPkiFolder));
  if (options.selfSigned === true && requested.state !== 'absent') throw pendingRequest(dir);
  if (requested.state === 'whole') return prepareRequested(options, requested);
  if (requested.state !== 'absent') throw requested.error;
  const { root, ...wanted } = authorityArtifact(plan);
  if (root === 'elsewhere') throw offlineRoot();
  requireOtherTokenKey(wanted.key, existing.keyUri);
  if (options.selfSigned !== true) await refuseLeavingCompanyCa(dirState, existing);
  await confirmWarnings([]);
  return async () => [`created the new CA ${await createNextAuthority(options, wanted, root)}`];
}

async function prepareSupplied(
  options: NewAuthorityOptions,
  { certificates, key }: SuppliedCa,
): Promise<InstallNextCa> {
  const { plan, dir, now, confirmWarnings } = options;
  const chain = validateAuthorityChain({ certificates, key: authorityPublicKey(key), now: now() });
  await requireSuccessor(plan, dir, chain);
  await confirmWarnings(await successorWarnings(options, chain));
  const passphrase = await inheritedPassphrase(options);
  return async () => {
    await importAuthority({ folder: join(dir, nextPkiFolder), certificates, key, passphrase, now: now() });
    const stored = await authorityState(join(dir, nextPkiFolder));
    const isPlain = stored.state === 'whole' && !stored.keyIsEncrypted;
    return [
      ...describeCa(chain),
      ...(isPlain ? [`note: its key is not encrypted in DIR; ${command('cert passphrase')} encrypts it`] : []),
    ];
  };
}

async function prepareRequested(options: NewAuthorityOptions, chain: AuthorityChain): Promise<InstallNextCa> {
  const { plan, dir, now, newKeys, confirmWarnings } = options;
  // Validate the chain again, because it may have expired since it was installed.
  const { certificate, issuers } = chain;
  validateAuthorityChain({
    certificates: [certificate, ...issuers],
    key: createPublicKey(certificate.pem),
    now: now(),
  });
  await requireSuccessor(plan, dir, chain);
  const leak = `the key in ${requestedPkiFolder} is only safe if quorate cert ca-request ran after the leak`;
  await confirmWarnings([...(await successorWarnings({ plan, dir, now }, chain)), ...(newKeys ? [leak] : [])]);
  return async () => {
    await moveWithinDir(dir, requestedPkiFolder, nextPkiFolder);
    return describeCa(chain);
  };
}

const describeCa = (chain: AuthorityChain): readonly string[] => [
  `the new CA is ${chain.certificate.commonName}, with the root ${rootOf(chain).commonName}`,
  ...authorityNotes(chain).map((note) => `note: ${note}`),
];

/** Whether a folder of DIR has exactly this CA, as when a command is repeated. */
export async function hasCa(dir: string, folder: string, { certificates }: SuppliedCa): Promise<boolean> {
  const found = await authorityState(join(dir, folder));
  return found.state === 'whole' && found.certificate.fingerprint === certificates[0].fingerprint;
}

/**
 * Creates the new CA, with the passphrase of the current CA.
 * @returns The new CA's common name.
 */
async function createNextAuthority(
  options: NewAuthorityOptions,
  wanted: AuthorityArtifact,
  wantedRoot: Exclude<AuthorityArtifact['root'], 'elsewhere'>,
): Promise<string> {
  const { dir, now, passphrases } = options;
  const existing = await readSigningCa(dir);
  const [above] = existing.issuers;
  const commonName = nextCaName(existing.certificate.commonName);
  const root = wantedRoot && { ...wantedRoot, commonName: nextCaName(above?.commonName ?? wantedRoot.commonName) };
  const { organization, keyType, days, permitted, key } = wanted;
  const next = {
    folder: join(dir, nextPkiFolder),
    commonName,
    organization,
    keyType,
    days,
    root,
    permitted,
    now: now(),
  };
  const created = await (key === undefined
    ? createAuthority({ ...next, passphrase: await inheritedPassphrase(options) })
    : passphrases.open((pin) => createAuthority({ ...next, token: { uri: key, pin } })));
  await created.close();
  return commonName;
}

function pendingRequest(dir: string): WizardError {
  const hint = `omit --self-signed to use that CA, or delete ${join(dir, requestedPkiFolder)} to withdraw the request`;
  return new WizardError('rotation', 'the next CA was requested with cert ca-request, so it is not self-signed', {
    hint,
  });
}

function offlineRoot(): WizardError {
  const hint = `create a new one with ${command('cert ca-request')}, have it signed, and install it with ${command('cert ca-install')}`;
  return new WizardError('rotation', "the CA is signed by an offline root CA, so it can't be replaced automatically", {
    hint,
  });
}

async function successorWarnings(
  { plan, dir, now }: Pick<Workspace, 'plan' | 'dir' | 'now'>,
  next: AuthorityChain,
): Promise<readonly string[]> {
  const present = await readSigningCa(dir);
  return [...(await otherRootWarnings(dir, present, next)), ...earlyExpiryWarnings(plan, present, next, now())];
}
